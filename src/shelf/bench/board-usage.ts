/** A board's counters at one moment. Nothing in it names the board or its home. */
export interface BoardUsage {
  /** Such as `Raspberry Pi 4 Model B Rev 1.4`; on other machines the processor. */
  readonly model: string;
  readonly memoryBytes: number;
  readonly kernel: string;
  readonly release: string;
  /** Since its boot. */
  readonly seconds: number;
  /** The running ones of store, server, agent and containerd. */
  readonly parts: Readonly<Record<string, { readonly cpuSeconds: number; readonly residentBytes: number }>>;
  /** To the disk or partition that holds Bramble's data, by all programs. Absent when that is no block device. */
  readonly writtenBytes?: number | undefined;
}

/** A board that tells its usage. */
export interface UsageLink {
  readonly isControl: boolean;
  usage(): Promise<BoardUsage>;
}
