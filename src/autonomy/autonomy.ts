import { join } from 'node:path';
import { conditionOf } from '../api/condition.ts';
import type { EndpointSlice, Node, Pod, Service } from '../api/objects.ts';
import type { Witnesses } from '../api/sole-pod.ts';
import { AdjustedInformer } from '../client/adjusted-informer.ts';
import type { ApiClient } from '../client/api-client.ts';
import type { Informer } from '../client/informer.ts';
import { createInformerSet, type InformerSet } from '../client/informer-set.ts';
import { endpointSlices, nodes, services } from '../client/resources.ts';
import { readFileIfThere, writeFileAtomic } from '../host/file.ts';
import type { Clock } from '../process/clock.ts';
import type { Log } from '../process/log.ts';
import { runTogether } from '../process/run-together.ts';
import type { BoardLink } from '../wire/board-link.ts';
import { ApiContact } from './api-contact.ts';
import { type Neighbour, NeighbourLink, type NeighbourLinkOptions } from './neighbour-link.ts';
import { NeighbourReports } from './neighbour-reports.ts';
import { correctPod, correctSlice, makeReport, type PodReport } from './pod-report.ts';
import { SavedState } from './saved-state.ts';
import { SealedFolder } from './sealed-folder.ts';
import { Witness } from './witness.ts';

export interface AutonomyOptions extends Pick<NeighbourLinkOptions, 'address' | 'port' | 'files'> {
  readonly client: ApiClient;
  readonly nodeName: string;
  /** Holds the folder `saved`, its key and the witness's file. */
  readonly dataDir: string;
  /** See SealedFolderOptions. */
  readonly boundTo: string;
  /** False keeps Secrets and tokens off the disk. */
  readonly savesSecrets: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/** Witnesses of one pod: more would only make more boards to ask. */
const WITNESSES_MAX = 8;
const CONTROL_LABEL = 'node-role.kubernetes.io/control-plane';

/** Lets a board's agent work without the API: from its disk, and with what other boards tell it. */
export class Autonomy {
  /** The API, with the disk to fall back on. Not for parts that delete by what they read. */
  readonly client: ApiClient;
  /** Caches on that client. Run by the caller. */
  readonly informers: InformerSet;
  /** With the addresses and readiness that the boards report. */
  readonly endpointSlices: Informer<EndpointSlice>;
  readonly witnesses: Witnesses;
  readonly boardLink: BoardLink;
  readonly #options: AutonomyOptions;
  readonly #contact: ApiContact;
  readonly #saved: SavedState;
  readonly #nodes: Informer<Node>;
  readonly #link: NeighbourLink;
  readonly #reports: NeighbourReports;
  readonly #witness: Witness;
  readonly #corrected: { readjust(): void }[] = [];
  #ownPods: () => readonly Pod[] = () => [];

  constructor(options: AutonomyOptions) {
    const { dataDir, boundTo, clock, log } = options;
    this.#options = options;
    const contact = (this.#contact = new ApiContact(clock));
    const folder = new SealedFolder({ folder: join(dataDir, 'saved'), keyFile: join(dataDir, 'saved.key'), boundTo });
    const nobodyHasApi = async (signal: AbortSignal): Promise<void> => this.#reports.nobodyHasApi(signal);
    this.#saved = new SavedState({ ...options, folder, contact, nobodyHasApi });
    this.client = this.#saved.client;
    this.informers = createInformerSet(this.client, { clock, log });
    this.#nodes = this.informers.of(nodes);
    this.#link = new NeighbourLink(options);
    this.#reports = new NeighbourReports({
      nodes: this.#nodes,
      contact,
      ask: async (node) => this.#ask(node, {}),
      onChange: () => this.#corrected.forEach((informer) => informer.readjust()),
      clock,
      log,
    });
    this.#witness = new Witness({ nodes: () => this.#nodes.lister.list(), disk: witnessFile(dataDir), clock, log });
    this.endpointSlices = this.#correctSlices(this.informers.of(services));
    this.witnesses = {
      isApiAway: () => contact.isAway,
      names: () => this.#witnessNames(),
      ask: async (name, uids, isStart) => textsIn(await this.#ask(this.#nodes.lister.get('', name), { uids, isStart })),
      givenUp: () => this.#witness.givenUp(),
    };
    this.boardLink = {
      boards: () =>
        this.#others()
          .filter((node) => conditionOf(node, 'Ready')?.status === 'True')
          .map(({ metadata }) => metadata?.name ?? ''),
      get: async (name, path, signal) => this.#link.get(neighbourOf(this.#nodes.lister.get('', name)), path, signal),
      handle: (handler) => void (this.#link.handler = handler),
    };
  }

  /** Tells where the kubelet has its pods with their statuses. */
  reportFrom(pods: () => readonly Pod[]): void {
    this.#ownPods = pods;
  }

  /** The pods with the addresses that their boards report. */
  correctPods(source: Informer<Pod>): Informer<Pod> {
    const corrected = new AdjustedInformer(source, (pod) => correctPod(pod, (board) => this.#reports.of(board)));
    this.#corrected.push(corrected);
    return corrected;
  }

  async run(signal: AbortSignal): Promise<void> {
    const serve = async (stop: AbortSignal): Promise<void> =>
      this.#link.serve((...asked) => this.#answer(...asked), stop);
    await runTogether([this.#saved, this.#reports, this.#witness, { run: serve }], signal);
  }

  #correctSlices(known: Informer<Service>): Informer<EndpointSlice> {
    const corrected = new AdjustedInformer(this.informers.of(endpointSlices), (slice) => {
      const { namespace = '', labels } = slice.metadata ?? {};
      const service = known.lister.get(namespace, labels?.['kubernetes.io/service-name'] ?? '');
      return correctSlice(slice, (board) => this.#reports.of(board), service?.spec?.publishNotReadyAddresses === true);
    });
    this.#corrected.push(corrected);
    return corrected;
  }

  /** A question with `uids` asks for vouches, any other for the report. */
  #answer(board: string, question: unknown): PodReport | readonly string[] {
    const { uids, isStart } = question as { uids?: unknown; isStart?: unknown };
    if (uids !== undefined) return this.#witness.vouch(board, textsIn(uids), isStart !== false);
    return makeReport(this.#ownPods(), !this.#contact.isAway);
  }

  async #ask(node: Node | undefined, question: object): Promise<unknown> {
    const name = node?.metadata?.name ?? '';
    if (name === this.#options.nodeName) return this.#answer(name, question);
    return this.#link.ask(neighbourOf(node), question);
  }

  #others(): readonly Node[] {
    return this.#nodes.lister.list().filter(({ metadata }) => metadata?.name !== this.#options.nodeName);
  }

  /** Control boards first, since they are the ones that a release needs anyway. */
  #witnessNames(): readonly string[] {
    const others = this.#others();
    const named = (isControl: boolean): string[] =>
      others
        .filter(({ metadata }) => (metadata?.labels?.[CONTROL_LABEL] !== undefined) === isControl)
        .map(({ metadata }) => metadata?.name ?? '')
        .toSorted();
    return [...named(true), ...named(false)].slice(0, WITNESSES_MAX).toSorted();
  }
}

function neighbourOf(node: Node | undefined): Neighbour {
  const name = node?.metadata?.name ?? '';
  const address = node?.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
  if (address === undefined) throw new Error(`the address of board "${name}" is not known`);
  return { name, address };
}

function witnessFile(dataDir: string): { read(): Promise<string[]>; write(keys: readonly string[]): Promise<void> } {
  const path = join(dataDir, 'given-up-pods');
  return {
    read: async () => ((await readFileIfThere(path)) ?? '').split('\n').filter((line) => line !== ''),
    write: async (keys) => writeFileAtomic(path, `${keys.join('\n')}\n`),
  };
}

/** The short texts of a list that another board has sent. */
function textsIn(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((one): one is string => typeof one === 'string' && one.length <= 64) : [];
}
