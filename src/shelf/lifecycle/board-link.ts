import type { NextKeys } from '../../bootstrap/next-keys.ts';
import type { ReleaseFacts, ReleaseFile } from './release.ts';

/** Where each board's agent takes orders from the owner's machine (board/maintenance/). */
export const MAINTENANCE_PORT = 10_270;
/** Carries a release's signature, in base64. */
export const SIGNATURE_HEADER = 'bramble-signature';
/** The parts whose journal `bramble logs` shows. */
export const LOGGED_PARTS = ['join', 'store', 'server', 'agent', 'ingress', 'containerd', 'kernel'] as const;

/** A release that is unpacked on a board. */
export interface InstalledRelease extends ReleaseFacts {
  /** Its folder below /opt. */
  readonly folder: string;
}

/** A board as it describes itself. */
export interface BoardState {
  readonly role: 'control' | 'worker';
  readonly architecture: string;
  /** The release that /opt/bramble points to. */
  readonly release: InstalledRelease;
  /** The release before the last upgrade, while it is still on the board. */
  readonly previous?: InstalledRelease;
  readonly folders: readonly string[];
  readonly freeBytes: number;
  /** config.yaml without its token. */
  readonly config: string;
  /** Empty when the board is healthy. */
  readonly problems: readonly string[];
  /** Changes whenever a part starts. */
  readonly starts: string;
  readonly isStoreLeader: boolean;
  /** The running trial; `hasSwitched` once the parts were restarted for it. */
  readonly trial?: { readonly id: string; readonly hasSwitched: boolean };
  /** The last trial that failed, with the parts' last errors. */
  readonly undone?: { readonly id: string; readonly why: string; readonly errors: readonly string[] };
}

/** Another release, other settings, or both. */
export interface Change {
  readonly folder?: string;
  /** config.yaml without its token. */
  readonly config?: string;
}

/** The order to try a change: the board undoes it after `seconds`, unless it is confirmed. */
export interface Trial extends Change {
  readonly id: string;
  readonly seconds: number;
}

/** The steps of board/maintenance/system.sh. */
export const SYSTEM_STEPS = ['fetch', 'install', 'settings'] as const;
/** The settings of the scope `system` that `bramble apply` carries. The others need files of the owner's machine, or bear on fencing. */
export const CARRIED_SETTINGS = ['swapOff', 'projectQuotas', 'packages', 'registryMirrors', 'pauseImage'] as const;

/** A step, with the settings for `settings`. */
export interface SystemOrder {
  readonly step: (typeof SYSTEM_STEPS)[number];
  readonly settings?: Readonly<Record<string, unknown>>;
}

/** A board's operating system. */
export interface SystemState {
  /** Whether a step is at work. */
  readonly isRunning: boolean;
  /** `ok`, or why the last step failed. */
  readonly outcome: string;
  /** Packages with an update, as of the last `fetch`. */
  readonly pending: readonly string[];
  readonly needsRestart: boolean;
  /** As the playbook has set them last. */
  readonly settings?: Readonly<Record<string, unknown>>;
}

/** Where a board stands in a rotation of keys. */
export interface KeyState {
  /** Hashes of the cluster's authorities that it trusts, the one that signs first. */
  readonly trusts: readonly string[];
  /** Whether other keys wait for its parts to start again. */
  readonly isWaiting: boolean;
  /** Whether the first authority has signed its kubelet's certificates. */
  readonly isRenewed: boolean;
}

/** The orders that a board takes. Each throws an Error that names the board. */
export interface BoardLink {
  readonly name: string;
  /** By its Node's label, so known of a board that is off too. */
  readonly isControl: boolean;
  state(): Promise<BoardState>;
  /** Brings the release to the board and unpacks it beside the one that runs. */
  upload(release: ReleaseFile): Promise<void>;
  /** Saves the store on a control board. @returns the file's path there */
  snapshot(): Promise<string>;
  begin(trial: Trial): Promise<void>;
  /** @param keepsPrevious whether `bramble upgrade --back` may return to the release before */
  confirm(id: string, keepsPrevious: boolean): Promise<void>;
  undo(why: string): Promise<void>;
  logs(part: string | undefined, lines: number): Promise<string>;
  /** The output of `bramble doctor --json` on the board. */
  doctor(isToFix: boolean): Promise<string>;
  /** Has a control board sign a request for the caller's own user. @returns the certificate */
  renew(requestPem: string): Promise<string>;
  system(): Promise<SystemState>;
  /** Returns when the step has begun. */
  beginSystem(order: SystemOrder): Promise<void>;
  /** Makes a worker a control board. @param token one for control boards */
  promote(token: string): Promise<void>;
  keys(): Promise<KeyState>;
  /** Restarts the board's parts with these keys. */
  takeKeys(next: NextKeys): Promise<void>;
  power(action: 'reboot' | 'poweroff'): Promise<void>;
}
