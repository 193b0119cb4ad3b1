import { errorText } from '../../api/error-text.ts';
import { NETWORK_SETTINGS } from '../../api/load-balancer.ts';
import { isReason } from '../../api/status.ts';
import { parseYaml } from '../../api/yaml.ts';
import { checkBoardConfig } from '../../bootstrap/board-config.ts';
import { createClusterSettings } from '../../bootstrap/publish-settings.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { configMaps, nodes } from '../../client/resources.ts';
import { boardConfigText, readBoardSettings, withBoardDefaults } from '../../settings/board-settings.ts';
import { changedData, type ClusterData, clusterData } from '../../settings/cluster-settings.ts';
import { isMap } from '../../settings/schema.ts';
import type { Setting } from '../../settings/setting.ts';
import { type Settings, settingRows } from '../../settings/settings-table.ts';
import { settingsOfBoard, type ShelfFile } from '../../settings/shelf-file.ts';
import { applySystem, planSystem, type SystemChange } from './apply-system.ts';
import type { BoardLink } from './board-link.ts';
import { type KnownBoard, obstacles, rollOut, type RolloutOptions, type Step } from './rollout.ts';

/** One setting that differs between bramble.yaml and the cluster. An empty text stands for "not set". */
export interface Difference {
  /** A board's name; undefined for the whole cluster. */
  readonly board: string | undefined;
  readonly setting: string;
  readonly from: string;
  readonly to: string;
}

/** The changes that `applySettings` would make. */
export interface SettingsPlan {
  readonly differences: readonly Difference[];
  /** Boards that were not compared, each with its reason. */
  readonly unknown: readonly string[];
  /** Why the plan cannot be carried out. */
  readonly refusals: readonly string[];
  readonly patch: Readonly<Record<string, string | null>>;
  readonly steps: readonly Step[];
  readonly systems: readonly SystemChange[];
}

const NEVER = new AbortController().signal;

/** Compares the file with the cluster and its boards. It changes nothing. */
export async function planSettings(
  client: ApiClient,
  links: readonly BoardLink[],
  shelf: ShelfFile,
): Promise<SettingsPlan> {
  const [before, after] = [await readClusterData(client), clusterData(shelf)];
  const patch = changedData(before, after);
  const differences = settingRows('cluster')
    .filter(([name, { key = name }]) => key in patch)
    .map(([name, row]) => differenceOf(undefined, [name, row], [before[row.key ?? name], after[row.key ?? name]]));
  const { boards, unknown } = await askBoards(links, shelf);
  const plans = boards.map((board) => planBoard(board, shelf));
  const steps = plans
    .filter((plan) => plan.differences.length > 0 || plan.step.state.trial !== undefined)
    .map(({ step }) => step);
  const refusals = plans.flatMap((plan) => plan.refusals);
  if (links.length > 0 && !links.some(({ name }) => Object.hasOwn(shelf.boards, name)))
    refusals.push('none of its boards is in this cluster: is it the right kubeconfig?');
  if (steps.length > 0) {
    const silent = links.filter((link) => link.isControl && !boards.some((board) => board.link === link));
    refusals.push(
      ...obstacles(boards, steps),
      ...silent.map(({ name }) => `the control board ${name} was not compared`),
    );
  }
  const compared = await Promise.all(boards.map(async ({ link }) => planSystem(link, shelf)));
  const systems = compared.filter((one) => typeof one !== 'string').filter((one) => one.differences.length > 0);
  return {
    differences: [...differences, ...[...plans, ...systems].flatMap((plan) => plan.differences)],
    unknown: [...unknown, ...compared.filter((one) => typeof one === 'string')],
    systems,
    refusals,
    patch,
    steps,
  };
}

/** Changes the boards one after the other, each on trial, then the cluster's settings, and the boards' systems last. @throws Error as `rollOut` */
export async function applySettings(client: ApiClient, plan: SettingsPlan, options: RolloutOptions): Promise<void> {
  if (plan.refusals.length > 0) throw new Error(`nothing was changed: ${plan.refusals.join('; ')}`);
  const onConfirmed = async ({ link, state, change }: Step): Promise<void> =>
    updateNode(client, link.name, [state.config, change.config ?? state.config]);
  await rollOut(plan.steps, {
    ...options,
    keepsPrevious: false,
    needed: plan.steps.map(({ link }) => link),
    onConfirmed,
  });
  if (Object.keys(plan.patch).length > 0) {
    await createClusterSettings(client, {}, NEVER);
    await client.patch(configMaps, NETWORK_SETTINGS, { type: 'merge', body: { data: plan.patch } });
  }
  await applySystem(plan.systems, options);
}

/** Only the keys of the table: others, such as named pools, are the owner's own. */
async function readClusterData(client: ApiClient): Promise<ClusterData> {
  const found = await client
    .get(configMaps, NETWORK_SETTINGS.namespace, NETWORK_SETTINGS.name)
    .catch((error: unknown) => {
      if (isReason(error, 'NotFound')) return undefined;
      throw error;
    });
  return Object.fromEntries(settingRows('cluster').map(([name, { key = name }]) => [key, found?.data?.[key] ?? '']));
}

async function askBoards(
  links: readonly BoardLink[],
  shelf: ShelfFile,
): Promise<{ boards: readonly KnownBoard[]; unknown: readonly string[] }> {
  const answers = await Promise.all(
    links.map(async (link) =>
      Object.hasOwn(shelf.boards, link.name)
        ? link.state().then((state) => ({ link, state }), errorText)
        : `${link.name} is in the cluster, but not in the file`,
    ),
  );
  const absent = Object.keys(shelf.boards).filter((name) => !links.some((link) => link.name === name));
  return {
    boards: answers.filter((answer) => typeof answer !== 'string'),
    unknown: [
      ...answers.filter((answer) => typeof answer === 'string'),
      ...absent.map((name) => `${name} has not joined yet`),
    ],
  };
}

function planBoard(
  { link, state }: KnownBoard,
  shelf: ShelfFile,
): { step: Step; differences: readonly Difference[]; refusals: readonly string[] } {
  const [file, wrong] = [parseYaml(state.config), [] as string[]];
  const present = readBoardSettings(isMap(file) ? file : {}, { wrong, isStrict: false });
  // The playbook has worked `restartSeconds` out from the board's watchdog.
  const kept = present.restartSeconds === undefined ? {} : { restartSeconds: present.restartSeconds };
  const wanted: Settings = { ...kept, ...settingsOfBoard(shelf, link.name) };
  const [from, to]: readonly Readonly<Record<string, unknown>>[] = [
    withBoardDefaults(present),
    withBoardDefaults(wanted),
  ];
  const changed = settingRows('board').filter(([name]) => JSON.stringify(from?.[name]) !== JSON.stringify(to?.[name]));
  const refusals = [
    ...wrong.map((one) => `${link.name} runs a newer release than this command: ${one}`),
    ...changed.filter(([, row]) => row.isFixed).map(([name]) => `${name} cannot change once the cluster is founded`),
    ...(shelf.boards[link.name]?.role === state.role ? [] : [roleAdvice(link.name, state.role)]),
  ];
  return {
    step: { link, state, change: { config: boardConfigText(link.name, state.role, wanted) } },
    differences: changed.map(([name, row]) => differenceOf(link.name, [name, row], [from?.[name], to?.[name]])),
    refusals,
  };
}

function roleAdvice(name: string, role: string): string {
  return role === 'worker'
    ? `${name} is a worker: bramble board promote ${name}`
    : `${name} needs a new card to change its role`;
}

function differenceOf(
  board: string | undefined,
  [setting, { type }]: readonly [string, Setting],
  values: readonly [from: unknown, to: unknown],
): Difference {
  const [from = '', to = ''] = values.map((value) => {
    const text = typeof value === 'string' ? value.trim().replaceAll('\n', ', ') : (JSON.stringify(value) ?? '');
    return type.writeOnly === true && text !== '' ? '(hidden)' : text;
  });
  return { board, setting, from, to };
}

/** A kubelet sets taints only when it registers, and never removes a label. Labels and taints of others stay. */
async function updateNode(
  client: ApiClient,
  name: string,
  configs: readonly [before: string, after: string],
): Promise<void> {
  const [before, after] = configs.map((text) => checkBoardConfig(parseYaml(text), name).config);
  if (before === undefined || after === undefined) return;
  const gone = Object.keys(before.labels).filter((key) => !Object.hasOwn(after.labels, key));
  if (gone.length === 0 && JSON.stringify(before.taints) === JSON.stringify(after.taints)) return;
  const { metadata, spec } = await client.get(nodes, '', name);
  const ours = [...before.taints, ...after.taints];
  const others = (spec?.taints ?? []).filter(
    (one) => !ours.some(({ key, effect }) => one.key === key && one.effect === effect),
  );
  const body = {
    metadata: {
      resourceVersion: metadata?.resourceVersion,
      labels: Object.fromEntries(gone.map((key) => [key, null])),
    },
    spec: { taints: [...others, ...after.taints] },
  };
  try {
    await client.patch(nodes, { namespace: '', name }, { type: 'merge', body });
  } catch (error) {
    if (!isReason(error, 'Conflict')) throw error;
    await updateNode(client, name, configs);
  }
}
