import { setFlagsFromString } from 'node:v8';
import { runPart } from './run-part.ts';

/** What systemd starts on a board: a process each. */
interface Part {
  readonly name: string;
  readonly description: string;
  readonly run: () => Promise<void>;
}

/** The parts of a board. Each loads its own code and nothing of the others' when it runs. */
export const PARTS: readonly Part[] = [
  {
    name: 'join',
    description: 'found or join the cluster, and see that the keys and certificates are there',
    run: async () =>
      runPart('join', async (log, signal) => {
        const { runJoinPart } = await import('./run-join-part.ts');
        await runJoinPart(log, signal);
      }),
  },
  {
    name: 'store',
    description: 'run the store: a Raft member that serves the etcd v3 API',
    run: async () =>
      runPart('store', async (log, signal) => {
        const [{ openBoard }, { runStorePart }] = await Promise.all([
          import('./board.ts'),
          import('./run-store-part.ts'),
        ]);
        await runStorePart(await openBoard(log, signal), signal);
      }),
  },
  {
    name: 'server',
    description: 'run API server, scheduler, controllers and the floating address',
    run: async () =>
      runPart('server', async (log, signal) => {
        const [{ openBoard }, { runServerPart }] = await Promise.all([
          import('./board.ts'),
          import('./run-server-part.ts'),
        ]);
        await runServerPart(await openBoard(log, signal), signal);
      }),
  },
  {
    name: 'agent',
    description: 'run kubelet, proxy, pod network and DNS',
    run: async () =>
      runPart('agent', async (log, signal) => {
        // Without V8's last compiler, which is for code that is busy for long, 5 MB less of Node's code come into memory. An
        // agent has no such code. The server keeps it: its answers would take a quarter more time.
        setFlagsFromString('--no-opt');
        const [{ openBoard }, { runAgentPart }] = await Promise.all([
          import('./board.ts'),
          import('./run-agent-part.ts'),
        ]);
        await runAgentPart(await openBoard(log, signal), signal);
      }),
  },
  {
    name: 'mirror',
    description: "serve this board's copies of mirrored volumes",
    run: async () =>
      runPart('mirror', async (log, signal) => {
        // As for the agent: this part's time goes to TLS and system calls.
        setFlagsFromString('--no-opt');
        const [{ openBoard }, { runMirrorPart }] = await Promise.all([
          import('./board.ts'),
          import('./run-mirror-part.ts'),
        ]);
        await runMirrorPart(await openBoard(log, signal), signal);
      }),
  },
];
