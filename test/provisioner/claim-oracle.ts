/**
 * Generated lives of claims against a model that says which bytes must be where, with the real restic.
 *
 *   node test/provisioner/claim-oracle.ts [FIRST_SEED] [SEEDS] [STEPS]
 */
import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { homeOf } from '../../src/api/local-volume-plan.ts';
import { persistentVolumeClaims } from '../../src/client/resources.ts';
import { copyAndWait, listClaimCopies } from '../../src/shelf/claims/claim-copies.ts';
import { listDeleted } from '../../src/shelf/claims/deleted-claims.ts';
import { freeClaim } from '../../src/shelf/claims/free-claim.ts';
import { moveClaim } from '../../src/shelf/claims/move-claim.ts';
import { restoreClaim } from '../../src/shelf/claims/restore-claim.ts';
import type { Progress } from '../../src/shelf/progress.ts';
import { Random } from '../sim/raft/random.ts';
import { claimOn, type LoopbackShelf, startLoopbackShelf, until } from './loopback-shelf.ts';

/** Contents by path. */
type Files = Readonly<Record<string, string>>;

/** A claim in the model. `life` is a label that tells it from others of its name. */
interface Life {
  readonly life: string;
  readonly files: Files;
}

/** All that the model knows under one claim's name. */
interface Name {
  readonly namespace: string;
  readonly name: string;
  live: Life | undefined;
  /** Newest first. */
  readonly deleted: Life[];
  /** Oldest first. */
  readonly copies: { readonly name: string; readonly files: Files; readonly place: string }[];
}

interface World {
  readonly shelf: LoopbackShelf;
  readonly random: Random;
  readonly names: readonly Name[];
  /** Makes lives and contents distinct. */
  serial: number;
}

/** One kind of step: how likely it is, whether it can be taken, and the step itself on shelf and model. */
interface Step {
  readonly weight: number;
  readonly usesRestic?: true;
  fits(one: Name): boolean;
  take(world: World, one: Name): Promise<void>;
}

const BOARDS = ['c1', 'w1', 'w2'];
const PATHS = ['a', 'b', 'deep/er/c', 'ü ber'];
const QUIET: Progress = { stage: async (_title, action) => action(() => undefined), say: () => undefined };

const STEPS: Readonly<Record<string, Step>> = {
  create: { weight: 6, fits: (one) => !one.live, take: async (world, one) => create(world, one, {}) },
  write: {
    weight: 8,
    fits: (one) => one.live !== undefined,
    async take(world, one) {
      const path = pick(world, PATHS);
      const file = join(await folderOf(world, one), path);
      const { [path]: before, ...others } = one.live?.files ?? {};
      const text = before !== undefined && world.random.below(3) === 0 ? undefined : `bytes ${(world.serial += 1)}`;
      await mkdir(dirname(file), { recursive: true });
      await (text === undefined
        ? rm(join(await folderOf(world, one), path.split('/')[0] ?? ''), { recursive: true })
        : writeFile(file, text));
      one.live = { life: one.live?.life ?? '', files: text === undefined ? others : { ...others, [path]: text } };
    },
  },
  delete: {
    weight: 4,
    fits: (one) => one.live !== undefined,
    async take({ shelf }, one) {
      await shelf.client.delete(persistentVolumeClaims, one);
      putAway(one);
    },
  },
  restore: { weight: 5, fits: (one) => one.deleted.length > 0, take: restore },
  copy: {
    weight: 4,
    usesRestic: true,
    fits: (one) => one.live !== undefined,
    async take(world, one) {
      const name = await copyAndWait(world.shelf.client, one.namespace, one.name);
      assert.equal(await noteNewestCopy(world, one), name);
    },
  },
  'create from a copy': {
    weight: 8,
    usesRestic: true,
    fits: (one) => !one.live,
    async take(world, one) {
      const sources = world.names.filter(({ namespace, copies }) => namespace === one.namespace && copies.length > 0);
      if (sources.length === 0) return create(world, one, {});
      const source = pick(world, sources);
      // The last three copies are always kept.
      const copy = pick(world, source.copies.slice(-3));
      const isLatest = copy === source.copies.at(-1) && world.random.below(2) === 0;
      return create(world, one, copy.files, isLatest ? source.name : copy.name);
    },
  },
  move: {
    weight: 1,
    usesRestic: true,
    fits: (one) => one.live !== undefined,
    async take(world, one) {
      const { live } = one;
      await moveClaim(world.shelf.client, one.name, { namespace: one.namespace, progress: QUIET });
      await noteNewestCopy(world, one);
      putAway(one);
      one.live = live;
    },
  },
  'lose the board': { weight: 2, usesRestic: true, fits: (one) => one.live !== undefined, take: loseBoard },
};

/** How a run goes. */
interface Run {
  readonly seed: number;
  readonly steps: number;
  /** Each step with restic takes seconds of the processor. */
  readonly resticStepsMax?: number;
}

/** Takes generated steps, and compares shelf and model after each. @returns the steps @throws Error with the seed and the steps */
export async function runClaimOracle({ seed, steps, resticStepsMax = Infinity }: Run): Promise<readonly string[]> {
  const shelf = await startLoopbackShelf();
  const names = ['home/album', 'home/notes', 'lab/album'].map((key): Name => {
    const [namespace = '', name = ''] = key.split('/');
    return { namespace, name, live: undefined, deleted: [], copies: [] };
  });
  const world = { shelf, random: new Random(seed), names, serial: 0 };
  const taken: string[] = [];
  let resticSteps = 0;
  try {
    while (taken.length < steps) {
      const one = pick(world, names);
      const fitting = Object.entries(STEPS).filter(
        ([, step]) => step.fits(one) && (!step.usesRestic || resticSteps < resticStepsMax),
      );
      const [title, step] = pick(
        world,
        fitting.flatMap((entry) => Array.from({ length: entry[1].weight }, () => entry)),
      );
      taken.push(`${title} ${one.namespace}/${one.name}`);
      await step.take(world, one);
      if (step.usesRestic && names.some(({ copies }) => copies.length > 0)) resticSteps += 1;
      await compare(world);
    }
    return taken;
  } catch (error) {
    throw new Error(`seed ${seed}, after: ${taken.join(', ')}\n${String(error)}`, { cause: error });
  } finally {
    await shelf.close();
  }
}

async function compare(world: World): Promise<void> {
  const { client } = world.shelf;
  for (const one of world.names) {
    if (one.live !== undefined) {
      assert.deepEqual(await readFiles(await folderOf(world, one)), one.live.files, `the files of ${one.name}`);
      const { metadata, spec } = await client.get(persistentVolumeClaims, one.namespace, one.name);
      const marks = [
        metadata?.labels?.['life'],
        metadata?.annotations?.['meta.helm.sh/release-name'],
        spec?.accessModes,
      ];
      assert.deepEqual(marks, [one.live.life, one.live.life, ['ReadWriteMany']], `the claim ${one.name} is as it was`);
    }
    const deleted = await until(async () => {
      const found = await listDeleted(client, one);
      return found.length === one.deleted.length ? found : undefined;
    });
    const lives = deleted.map(({ trash }) => [trash?.claim?.metadata?.labels?.['life'], trash?.isEmpty]);
    assert.deepEqual(
      lives,
      one.deleted.map(({ life, files }) => [life, isEmpty(files)]),
    );
  }
}

async function create(world: World, one: Name, files: Files, from?: string): Promise<void> {
  const { namespace, name } = one;
  const life = `life-${(world.serial += 1)}`;
  const annotations = {
    'meta.helm.sh/release-name': life,
    ...(from === undefined ? {} : { 'bramble/copy-from': from }),
  };
  await world.shelf.client.create(
    persistentVolumeClaims,
    claimOn(pick(world, BOARDS), { namespace, name, labels: { life }, annotations }),
  );
  one.live = { life, files };
}

/** Without a time the command must take the only one that holds data, or refuse and change nothing. */
async function restore(world: World, one: Name): Promise<void> {
  const { client } = world.shelf;
  const options = { namespace: one.namespace, replace: one.live !== undefined };
  const withData = one.deleted.filter(({ files }) => !isEmpty(files));
  let index = world.random.below(one.deleted.length);
  if (world.random.below(2) === 0) {
    await restoreClaim(client, `${one.name}@${(await listDeleted(client, one))[index]?.time}`, options);
  } else if (withData.length > 1) {
    return assert.rejects(restoreClaim(client, one.name, options), /Say which one/);
  } else {
    index = Math.max(
      0,
      one.deleted.findIndex(({ files }) => !isEmpty(files)),
    );
    await restoreClaim(client, one.name, options);
  }
  const [back] = one.deleted.splice(index, 1);
  putAway(one);
  one.live = back;
}

/** The claim goes on with the newest copy that the other boards have; without one, nothing changes. Then the board returns. */
async function loseBoard(world: World, one: Name): Promise<void> {
  const { shelf } = world;
  const home = homeOf(await shelf.volumeOf(one.namespace, one.name)) ?? '';
  // The only control board stays: nothing goes on without it.
  if (home === 'c1') return;
  const copy = one.copies.findLast(({ place }) => place !== `board ${home}`);
  await shelf.setReady(home, false);
  const freeing = freeClaim(shelf.client, one.name, { namespace: one.namespace, fromCopy: true });
  if (copy === undefined) await assert.rejects(freeing, /there is no copy/);
  else {
    await freeing;
    const life = one.live?.life ?? '';
    putAway(one);
    one.live = { life, files: copy.files };
    await folderOf(world, one);
  }
  await shelf.setReady(home, true);
}

/** @returns its name */
async function noteNewestCopy({ shelf }: World, one: Name): Promise<string> {
  const listed = await listClaimCopies(shelf.client, one.namespace, one.name);
  const { name = '', place = '' } = listed.at(-1) ?? {};
  one.copies.push({ name, place, files: one.live?.files ?? {} });
  assert.deepEqual(
    listed.slice(-3).map((copy) => copy.name),
    one.copies.slice(-3).map((copy) => copy.name),
  );
  return name;
}

function putAway(one: Name): void {
  if (one.live !== undefined) one.deleted.unshift(one.live);
  one.live = undefined;
}

function isEmpty(files: Files): boolean {
  return Object.keys(files).length === 0;
}

function pick<T>({ random }: World, among: readonly T[]): T {
  const one = among[random.below(among.length)];
  assert.ok(one !== undefined);
  return one;
}

async function folderOf({ shelf }: World, { namespace, name }: Name): Promise<string> {
  return (await shelf.volumeOf(namespace, name)).spec?.local?.path ?? '';
}

async function readFiles(folder: string): Promise<Files> {
  const files: Record<string, string> = {};
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) files[relative(folder, path)] = await readFile(path, 'utf8');
  }
  return files;
}

if (import.meta.main) {
  const [first = 1, seeds = 5, steps = 60] = process.argv.slice(2).map(Number);
  for (let seed = first; seed < first + seeds; seed += 1) {
    const kinds = Map.groupBy(await runClaimOracle({ seed, steps }), (step) => step.replace(/ \S+$/, ''));
    process.stdout.write(`seed ${seed}: ${[...kinds].map(([kind, { length }]) => `${length} ${kind}`).join(', ')}\n`);
  }
}
