import t from 'tap';
import { openRack, type Rack, stopwatch, until } from './harness.ts';
import { aliveSince } from './heartbeats.ts';

/**
 * A StatefulSet's pods leave a board whose plug is pulled and one whose cable is cut, and no two of one name run at once
 * (src/controller/README.md, "Never twice"). It takes 100 s, most of them waiting for the fence.
 */
const { signal } = new AbortController();
/** tap gives a test 30 s unless told otherwise. */
const LONG = { timeout: 590_000 };
t.setTimeout(LONG.timeout);
const rack: Rack = await openRack('cluster', signal);
const BEATS = '/var/tmp/beats';
const SELECTED = ['-l', 'app=lone'];
const metadata = { labels: { app: 'lone' } };

const SET = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'lone' },
  spec: {
    replicas: 2,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: metadata.labels },
    template: {
      metadata,
      spec: {
        terminationGracePeriodSeconds: 1,
        tolerations: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'Exists' }],
        // First on a worker each.
        topologySpreadConstraints: [
          {
            maxSkew: 1,
            topologyKey: 'kubernetes.io/hostname',
            whenUnsatisfiable: 'ScheduleAnyway',
            labelSelector: { matchLabels: metadata.labels },
          },
        ],
        affinity: {
          nodeAffinity: {
            preferredDuringSchedulingIgnoredDuringExecution: [
              {
                weight: 100,
                preference: {
                  matchExpressions: [{ key: 'node-role.kubernetes.io/control-plane', operator: 'DoesNotExist' }],
                },
              },
            ],
          },
        },
        containers: [
          {
            name: 'lone',
            image: 'docker.io/library/busybox:1',
            // All boards have the clock of the machine that they are on.
            command: [
              'sh',
              '-c',
              'while read now rest </proc/uptime; do echo $now >>/beats/$HOSTNAME; sleep 0.2; done',
            ],
            volumeMounts: [{ name: 'beats', mountPath: '/beats' }],
          },
        ],
        volumes: [{ name: 'beats', hostPath: { path: BEATS, type: 'DirectoryOrCreate' } }],
      },
    },
  },
};

/** Board by pod, of pods that run and are ready. */
async function places(): Promise<Map<string, string>> {
  const lines = await rack.kubectl(['get', 'pods', ...SELECTED, '-o', 'wide', '--no-headers']);
  const found = lines.split('\n').map((line) => line.split(/\s+/));
  return new Map(
    found.flatMap(([pod, ready, phase, , , , board]) =>
      ready === '1/1' && phase === 'Running' ? [[pod ?? '', board ?? '']] : [],
    ),
  );
}

async function beats(board: string, pod: string): Promise<number[]> {
  return (await rack.exec(board, ['cat', `${BEATS}/${pod}`])).trim().split('\n').map(Number);
}

t.teardown(async () => {
  await rack.restore();
  await rack.tryKubectl(['delete', 'statefulset', 'lone', '--ignore-not-found', '--wait=false']);
  for (const { name } of rack.layout.boards) await rack.tryExec(name, ['rm', '-rf', BEATS]);
});

void t.test("a StatefulSet's pods leave a dead board and a lonely one, and never run twice", LONG, async (t) => {
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify(SET));
  const before = await until('both pods run', async () => ((await places()).size === 2 ? places() : undefined), {
    timeoutMs: 60_000,
    signal,
  });
  const [dead = '', lonely = ''] = before.values();
  t.not(dead, lonely);
  const cutMs = Date.now();
  const elapsed = stopwatch();
  await rack.pull(dead);
  await rack.setCable(lonely, 'down');
  const after = await until(
    'both pods run on other boards',
    async () => {
      const now = await places();
      return now.size === 2 && [...now.values()].every((board) => board !== dead && board !== lonely) ? now : undefined;
    },
    { timeoutMs: 300_000, everyMs: 1_000, signal },
  );
  t.comment(`both pods ran elsewhere after ${elapsed()} ms`);
  const [[, pod = ''] = []] = [...before].map(([name, board]) => [board, name]).filter(([board]) => board === lonely);
  const ended = (await beats(lonely, pod)).at(-1) ?? Infinity;
  const [began = 0] = await beats(after.get(pod) ?? '', pod);
  t.ok(ended < began, `it ended on ${lonely} ${(began - ended).toFixed(1)} s before it began elsewhere`);

  await rack.restore();
  await aliveSince(rack, cutMs, 90_000, signal);
  t.same(await places(), after, 'boards that are back leave them where they are');
});
