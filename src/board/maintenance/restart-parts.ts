import { exec } from '../../host/exec.ts';

/** The units of a board, without `bramble-`. */
export const PARTS = { worker: ['join', 'agent'], control: ['join', 'store', 'server', 'agent'] } as const;

/** Restarts them a moment later, so that the answer gets out. Pods run on. */
export async function restartParts(role: keyof typeof PARTS): Promise<void> {
  const restart = ['systemctl', 'restart', '--no-block', ...PARTS[role].map((part) => `bramble-${part}`)];
  await exec(['systemd-run', '--quiet', '--collect', '--on-active=2', '--timer-property=AccuracySec=1s', ...restart]);
}
