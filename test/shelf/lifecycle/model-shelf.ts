import type { NextKeys } from '../../../src/bootstrap/next-keys.ts';
import { nodes } from '../../../src/client/resources.ts';
import { certificatesIn, publicKeyHash } from '../../../src/pki/pki.ts';
import type { Clock } from '../../../src/process/clock.ts';
import type {
  BoardLink,
  BoardState,
  InstalledRelease,
  KeyState,
  SystemOrder,
  SystemState,
  Trial,
} from '../../../src/shelf/lifecycle/board-link.ts';
import { releaseFolder } from '../../../src/shelf/lifecycle/release.ts';
import type { UpgradeOptions } from '../../../src/shelf/lifecycle/upgrade.ts';
import { createFakeApiClient, type FakeApiClient } from '../../fake/api-client.ts';

export const OLD = 'bramble-old';
export const FORMATS = { writes: 3, reads: [2, 3] };
const START_MS = 10_000;

/** Boards that follow the rules of trial.sh, on a clock that jumps whenever the rollout sleeps. */
export class ModelShelf {
  /** Each order that changed something, as `begin c1`. */
  readonly orders: string[] = [];
  readonly boards: readonly ModelBoard[];
  readonly options: UpgradeOptions;
  nowMs = 0;
  /** The command is interrupted at this time. */
  endsAtMs = Infinity;
  /** The most boards that were down at one time. */
  downMax = 0;

  constructor(names: readonly string[]) {
    this.boards = names.map((name) => new ModelBoard(name, this));
    const clock: Clock = {
      nowMs: () => this.nowMs,
      monotonicMs: () => this.nowMs,
      sleepMs: async (ms) => {
        this.nowMs += ms;
        this.onTime(this.nowMs);
        this.downMax = Math.max(this.downMax, this.boards.filter((board) => board.isDown()).length);
        if (this.nowMs >= this.endsAtMs) await new Promise(() => this.onInterrupted());
      },
    };
    const progress = {
      stage: async <T>(_: string, run: (note: () => void) => Promise<T>) => run(() => undefined),
      say: () => undefined,
    };
    this.options = { clock, progress, holdSeconds: 60, trialSeconds: 300, without: [], isDryRun: false };
  }

  onInterrupted = (): void => undefined;
  onTime = (_nowMs: number): unknown => undefined;

  board(name: string): ModelBoard {
    return this.boards.find((board) => board.name === name) as ModelBoard;
  }

  /** The folder that each board runs. */
  folders(): string[] {
    return this.boards.map((board) => board.runs.folder);
  }
}

/** An API with a Ready Node for each board, and control boards that answer for the store's members. */
export function modelCluster(names: readonly string[]): { client: FakeApiClient; members: Set<string> } {
  const [client, members] = [createFakeApiClient(), new Set(names.filter((name) => name.startsWith('c')))];
  for (const name of names) {
    const labels: Record<string, string> = members.has(name) ? { 'node-role.kubernetes.io/control-plane': '' } : {};
    const status = { conditions: [{ type: 'Ready', status: 'True' }] };
    client.seed(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status });
  }
  client.onRequest = (_method, path, body) => {
    if (path.endsWith('/remove-member')) members.delete((body as { board: string }).board);
    return { value: Array.from(members, (name) => ({ name, isLearner: false, isAlive: true })) };
  };
  return { client, members };
}

class ModelBoard implements BoardLink {
  readonly name: string;
  readonly isControl: boolean;
  runs: { folder: string; config: string };
  /** How anything on trial fails here, unless it is the way back. */
  fault: 'never starts' | 'ends after 30 s' | 'dies for good' | 'does not boot' | undefined;
  /** Overrides parts of its state. */
  says: Partial<BoardState> = {};
  os: Omit<SystemState, 'isRunning'> = {
    outcome: 'ok',
    pending: [],
    needsRestart: false,
    settings: {
      swapOff: true,
      projectQuotas: true,
      packages: ['runc'],
      registryMirrors: {},
      pauseImage: 'registry.k8s.io/pause:3.10',
    },
  };
  given: NextKeys = { caPem: '' };
  #busyUntilMs = 0;
  readonly #shelf: ModelShelf;
  readonly #folders = [OLD];
  #startMs = -Infinity;
  #previous: string | undefined;
  #trial: { id: string; endMs: number; before: ModelBoard['runs'] } | undefined;
  #undone: BoardState['undone'];

  constructor(name: string, shelf: ModelShelf) {
    [this.name, this.isControl, this.#shelf] = [name, name.startsWith('c'), shelf];
    this.runs = {
      folder: OLD,
      config: `name: ${name}\nrole: ${this.isControl ? 'control' : 'worker'}\nwatchdogSeconds: 60\n`,
    };
  }

  isDown(): boolean {
    const { nowMs } = this.#shelf;
    if (this.#trial !== undefined && this.fault === 'dies for good') return true;
    if (this.#trial !== undefined && nowMs >= this.#trial.endMs) this.#goBack('time is up', this.#trial.endMs);
    return nowMs < this.#startMs + START_MS || (this.#trial !== undefined && this.fault === 'never starts');
  }

  async state(): Promise<BoardState> {
    if (this.isDown()) throw new Error(`${this.name} does not answer`);
    const installed = (folder: string): InstalledRelease => ({ folder, version: folder, formats: FORMATS });
    const hasEnded =
      this.#trial !== undefined && this.fault === 'ends after 30 s' && this.#shelf.nowMs > this.#startMs + 40_000;
    return {
      role: this.isControl ? 'control' : 'worker',
      architecture: 'arm64',
      release: installed(this.runs.folder),
      folders: this.#folders,
      freeBytes: 1e9,
      config: this.runs.config,
      problems: [],
      starts: `${this.#startMs}-${hasEnded}`,
      isStoreLeader: this.name === 'c1',
      ...(this.#previous === undefined ? {} : { previous: installed(this.#previous) }),
      ...(this.#trial === undefined ? {} : { trial: { id: this.#trial.id, hasSwitched: true } }),
      ...(this.#undone === undefined ? {} : { undone: this.#undone }),
      ...this.says,
    };
  }

  async upload({ sha256 }: { sha256: string }): Promise<void> {
    this.#shelf.orders.push(`upload ${this.name}`);
    this.#folders.push(releaseFolder(sha256));
  }

  async snapshot(): Promise<string> {
    return String(this.#shelf.orders.push('snapshot'));
  }

  async begin({ id, seconds, folder = this.runs.folder, config = this.runs.config }: Trial): Promise<void> {
    this.#shelf.orders.push(`begin ${this.name}`);
    this.#startMs = this.#shelf.nowMs;
    this.#trial = { id, endMs: this.#startMs + seconds * 1000, before: this.runs };
    this.runs = { folder, config };
  }

  async confirm(id: string, keepsPrevious: boolean): Promise<void> {
    if (this.#trial?.id !== id) throw new Error('the trial has ended');
    if (this.#trial.before.folder !== this.runs.folder)
      this.#previous = keepsPrevious ? this.#trial.before.folder : undefined;
    this.#trial = undefined;
  }

  async undo(why: string): Promise<void> {
    this.#goBack(why, this.#shelf.nowMs);
  }

  async power(action: string): Promise<void> {
    this.#shelf.orders.push(`${action} ${this.name}`);
    this.#startMs = action === 'poweroff' || this.fault === 'does not boot' ? Infinity : this.#shelf.nowMs;
    this.os = { ...this.os, needsRestart: false };
  }

  async system(): Promise<SystemState> {
    if (this.isDown()) throw new Error(`${this.name} does not answer`);
    return { ...this.os, isRunning: this.#shelf.nowMs < this.#busyUntilMs };
  }

  async beginSystem({ step, settings }: SystemOrder): Promise<void> {
    this.#busyUntilMs = this.#shelf.nowMs + START_MS;
    this.os = { ...this.os, outcome: this.os.outcome.startsWith('E:') ? this.os.outcome : 'ok' };
    if (step === 'fetch') return;
    this.#shelf.orders.push(`${step} ${this.name}`);
    if (step === 'settings') this.os = { ...this.os, settings: { ...settings } };
    else
      this.os = {
        ...this.os,
        pending: [],
        needsRestart: this.os.needsRestart || this.os.pending.includes('linux-image'),
      };
  }

  /** The power goes and comes back. */
  pullPlug(): void {
    if (this.#shelf.nowMs < this.#busyUntilMs) this.os = { ...this.os, outcome: 'it was interrupted' };
    this.os = { ...this.os, needsRestart: false };
    [this.#startMs, this.#busyUntilMs] = [this.#shelf.nowMs, 0];
    this.#goBack('the board lost power', this.#shelf.nowMs);
  }

  async keys(): Promise<KeyState> {
    if (this.isDown()) throw new Error(`${this.name} does not answer`);
    return { trusts: certificatesIn(this.given.caPem).map(publicKeyHash), isWaiting: false, isRenewed: true };
  }

  async takeKeys(next: NextKeys): Promise<void> {
    this.#shelf.orders.push(`keys ${this.name}`);
    [this.given, this.#startMs] = [next, this.#shelf.nowMs];
  }

  promote = async (): Promise<void> => void this.#shelf.orders.push(`promote ${this.name}`);
  logs = async (): Promise<string> => 'joining with bramble1.abc.def.ghi at https://ann:hunter22@nas.home\n';
  renew = async (): Promise<string> => Promise.reject(new Error('a model signs nothing'));
  doctor = async (): Promise<string> => '[]';

  #goBack(why: string, atMs: number): void {
    if (this.#trial === undefined) return;
    [this.runs, this.#undone] = [this.#trial.before, { id: this.#trial.id, why, errors: [] }];
    [this.#trial, this.#startMs] = [undefined, atMs];
  }
}
