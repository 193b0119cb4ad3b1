import { execAny } from './exec.ts';

/** Whether systemd is taking the whole machine down, as against stopping or restarting one unit. */
export async function isShuttingDown(): Promise<boolean> {
  const answer = await execAny(['systemctl', 'is-system-running'], { timeoutMs: 5000 }).catch(() => undefined);
  return answer?.stdout.trim() === 'stopping';
}
