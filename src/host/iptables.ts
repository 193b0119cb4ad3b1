import { exec, execAny } from './exec.ts';

/** The packet filter that other programs use, as far as pods' packets meet it. */
export interface Iptables {
  isThere(): Promise<boolean>;
  /**
   * Lets through what is forwarded from and to these addresses, on a board that drops all that nobody has allowed, as Docker
   * and ufw leave it. True when it had to.
   */
  allowForwarding(cidr: string, signal: AbortSignal): Promise<boolean>;
}

/**
 * Iptables by the program of that name.
 *
 * @param prefix put before the command, as `ip netns exec <name>` to work in another network namespace
 */
export function createIptables(
  prefix: readonly string[] = [],
  program: 'iptables' | 'ip6tables' = 'iptables',
): Iptables {
  const iptables = [...prefix, program, '-w']; // waits its turn
  return {
    isThere: async () => (await execAny([...iptables, '--version'])).code === 0,
    async allowForwarding(cidr, signal) {
      const { stdout } = await execAny([...iptables, '-S', 'FORWARD'], { signal });
      if (!stdout.includes('-P FORWARD DROP')) return false;
      const missing = ['-s', '-d'].filter((end) => !stdout.includes(`-A FORWARD ${end} ${cidr} -j ACCEPT`));
      for (const end of missing) await exec([...iptables, '-I', 'FORWARD', end, cidr, '-j', 'ACCEPT'], { signal });
      return missing.length > 0;
    },
  };
}
