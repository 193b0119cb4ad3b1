import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execAny } from '../../src/host/exec.ts';
import { type App, expect } from './apps.ts';
import { DASHBOARD_METRICS } from './dashboard-metrics.ts';
import type { Home } from './home.ts';
import { condaPackage, lacksConda } from './packaged.ts';

/** Where programs and images are kept between runs. */
export const PROGRAMS =
  process.env['BRAMBLE_HOMELAB_DIR'] ?? join(import.meta.dirname, '../../node_modules/.cache/homelab');

/** The labels of each series that a query of the app `prometheus` gives. */
async function query(home: Home, expression: string): Promise<Record<string, string>[]> {
  const path = `/api/v1/namespaces/prometheus/services/prometheus:web/proxy/api/v1/query?query=${encodeURIComponent(expression)}`;
  const { data } = JSON.parse(await home.kubectl(`get --raw ${path}`)) as {
    data: { result: { metric: Record<string, string> }[] };
  };
  return data.result.map(({ metric }) => metric);
}

/** Apps that run a program from Debian or conda-forge. They take the place of those of the same name in `apps.ts`. */
export const REAL_APPS: readonly App[] = [
  {
    name: 'postgres',
    packaged: ['postgres'],
    check: async (home) => {
      await home.isUp('postgres');
      const sql = async (pod: string, text: string): Promise<string> =>
        home.until(text, () => home.run(`exec ${pod} -n postgres`, `psql -Atc "${text}"`));
      await sql('postgres-0', "create table if not exists born as select 'born as ' || now()");
      await home.keeps('postgres-0 -n postgres', async () => {
        const [primary, standby] = [await sql('postgres-0', 'table born'), await sql('postgres-1', 'table born')];
        expect(primary === standby, `the standby has ${standby}`);
        await sql('postgres-0', "select state from pg_stat_replication where state = 'streaming'");
        return primary;
      });
    },
  },
  {
    name: 'redis',
    packaged: ['redis'],
    check: async (home) => {
      await home.isUp('redis');
      const ask = async (from: string, words: string): Promise<string> =>
        home.run(`exec deploy/${from} -n redis`, `timeout 3 redis-cli -e -h redis-master ${words}`);
      await home.until('the client that the policy names gets in', () => ask('friend', 'setnx born "born as $(date)"'));
      expect(
        (await ask('stranger', 'ping').catch(() => 'kept out')) === 'kept out',
        'a pod that the policy does not name got in',
      );
      await home.keeps('redis-master-0 -n redis', () => home.until('redis', () => ask('friend', 'get born')));
    },
  },
  {
    name: 'mosquitto',
    packaged: ['mosquitto'],
    check: async (home) => {
      await home.isUp('mosquitto');
      const address = await home.addressOf('service mosquitto -n mosquitto');
      const read = `mosquitto_sub -h ${address} -t born -C 1 -W 2`;
      const sensor = async (script: string): Promise<string> =>
        home.until('the broker', () => home.run('exec deploy/sensor -n mosquitto', script));
      await sensor(`${read} || { mosquitto_pub -h ${address} -t born -q 1 -r -m "born as $(date)" && ${read}; }`);
      await home.keeps('-n mosquitto -l app=mosquitto', async () => sensor(read));
    },
  },
  {
    name: 'traefik',
    packaged: ['traefik'],
    lacks: lacksConda,
    check: async (home) => {
      await home.isUp('traefik');
      // The address is in the Ingress because Traefik has copied it there from its Service.
      const page = await home.site('whoami -n traefik', 'whoami.home.test');
      expect(page.startsWith('whoami-'), page);
      const log = await home.kubectl('logs deploy/traefik -n traefik');
      expect(!/forbidden|Failed to watch/.test(log), log);
    },
  },
  {
    name: 'prometheus',
    packaged: ['prometheus', 'node-exporter'],
    check: async (home) => {
      await home.isUp('prometheus');
      await home.until('Prometheus has the metrics of the dashboards', async () => {
        const series = await query(home, 'count by (job, __name__) ({job!=""})');
        const found = new Set(series.map((labels) => `${labels['job']} ${labels['__name__']}`));
        const wanted = Object.entries(DASHBOARD_METRICS).flatMap(([job, names]) =>
          names.map((name) => `${job} ${name}`),
        );
        const down = (await query(home, 'up == 0')).map(({ job, instance }) => `${job} ${instance} is down`);
        const faults = [...down, ...wanted.filter((one) => !found.has(one))];
        expect(faults.length === 0, faults.join(', '));
        return true;
      });
    },
  },
  {
    name: 'k9s',
    packaged: [],
    lacks: lacksConda,
    check: async (home) => {
      await home.isUp('k9s');
      const program = join(await condaPackage('k9s', PROGRAMS), 'bin/k9s');
      const folder = join(PROGRAMS, 'k9s-settings');
      await mkdir(folder, { recursive: true });
      await writeFile(join(folder, 'config.yaml'), 'k9s:\n  skipLatestRevCheck: true\n');
      const flags = `--kubeconfig ${home.rack.paths.kubeconfig} --logFile ${folder}/log --splashless --readonly -n k9s -c pods`;
      const command = `stty rows 40 cols 160; TERM=xterm K9S_CONFIG_DIR=${folder} timeout --foreground 8 ${program} ${flags}`;
      await home.until('k9s shows the pod', async () => {
        const { stdout } = await execAny(['sh', '-c', 'sleep 9 | script -qc "$0" /dev/null', command], {
          timeoutMs: 60_000,
        });
        return stdout.includes('looked-at') && stdout.includes('Running');
      });
    },
  },
];
