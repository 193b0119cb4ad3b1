import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Random } from '../../sim/raft/random.ts';
import { ask } from '../rig/ask.ts';
import { EngineRig } from '../rig/engine-rig.ts';
import { basic } from '../rig/htpasswd.ts';
import { ingress, secret } from '../rig/objects.ts';
import { NGINX, startServer, type Version } from '../rig/programs.ts';
import { ALLOWED_SOURCE, drawRequest, drawWishes, type Request, type Wish } from './generate.ts';
import { routeFor, statusFor } from './model.ts';

export interface Verdict {
  /** Each difference between the engine and the model, with its seed. */
  readonly faults: string[];
  /** How many answers had each status. */
  readonly statuses: Record<number, number>;
}

const INGRESSES = 24;
const NGINX_PORT = 10_081;
const USERS = ['home', 'other'].map((namespace) => secret('users', { auth: 'ada:{PLAIN}example' }, namespace));

/** For each seed, serves generated Ingresses by real HAProxy and holds its answers to generated requests against the model. */
export async function runOracle(version: Version, seeds: readonly number[], requests: number): Promise<Verdict> {
  const rig = await EngineRig.open(version);
  const verdict: Verdict = { faults: [], statuses: {} };
  const stopNginx = await startNginx(rig);
  try {
    for (const seed of seeds) {
      const random = new Random(seed);
      const wishes = drawWishes(random, INGRESSES);
      const problems = await rig.serve(
        wishes.map(({ sketch }) => ingress(sketch)),
        USERS,
      );
      const faults = wishes.flatMap(({ name, form, guard }) => {
        const reasons = problems.filter(({ owner }) => owner.name === name).map(({ reason }) => reason);
        if (form !== 'refused' && reasons.includes('RouteRefused')) return `${name} is refused`;
        return (form === 'refused' || guard === 'closed') && reasons.length === 0 ? `${name} gets no Event` : [];
      });
      for (let i = 0; i < requests; i += 1) {
        const request = drawRequest(random, wishes);
        const { status, fault } = await judge(rig, wishes, request);
        verdict.statuses[status] = (verdict.statuses[status] ?? 0) + 1;
        if (fault !== undefined) faults.push(`${JSON.stringify(request)}: ${fault}`);
      }
      verdict.faults.push(...faults.map((fault) => `HAProxy ${version}, seed ${seed}: ${fault}`));
    }
  } finally {
    await stopNginx();
    await rig.close();
  }
  return verdict;
}

async function judge(
  rig: EngineRig,
  wishes: readonly Wish[],
  request: Request,
): Promise<{ status: number; fault?: string }> {
  const question = {
    from: request.isAllowedSource ? ALLOWED_SOURCE : '127.0.0.1',
    headers: request.hasPassword ? basic('ada', 'example') : {},
  };
  const [{ status, echo }, read] = await Promise.all([
    rig.get(request.host, request.path, question),
    readByNginx(rig, request.host, request.path),
  ]);
  if (read === undefined)
    return status === 400 ? { status } : { status, fault: `nginx refuses it, and the engine says ${status}` };
  // HAProxy keeps to RFC 3986, and refuses bytes beyond ASCII that are not encoded.
  if (status === 400 && /[^!-~]/.test(request.path)) return { status };
  // The engine may be stricter than nginx where some app would read the path in yet another way.
  const generous = read.path
    .replaceAll('\\', '/')
    .replaceAll(/;[^/]*/g, '')
    .replaceAll(/\/+/g, '/')
    .replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());
  if (generous !== read.path && (status === 400 || status === 403)) return { status };
  const route = routeFor(wishes, read.host, read.path);
  const wanted = statusFor(route, request);
  const show = (wish: Wish | undefined): string => JSON.stringify(wish?.sketch).slice(0, 200);
  if (status !== wanted)
    return { status, fault: `${status}, not ${wanted} by ${route === undefined ? 'no route' : show(route)}` };
  if (echo === undefined) return { status };
  const server = wishes.find(({ name }) => name === echo.headers['x-forwarded-prefix']);
  if (server !== route) return { status, fault: `served by ${show(server)}, not by ${show(route)}` };
  if ((await readByNginx(rig, request.host, echo.url))?.path !== read.path)
    return { status, fault: `the app is asked for ${echo.url}` };
  const other = routeFor(wishes, read.host, generous);
  const isPassed = other !== undefined && other !== route && other.guard !== 'none';
  return isPassed ? { status, fault: `an app that reads ${generous} is reached past ${show(other)}` } : { status };
}

/** The host and path by which nginx would choose a location; undefined when it refuses the request. */
async function readByNginx(
  { address }: EngineRig,
  host: string,
  path: string,
): Promise<{ host: string; path: string } | undefined> {
  const { status, text } = await ask({ address, port: NGINX_PORT }, host, path);
  const space = text.indexOf(' ');
  return status === 200 ? { host: text.slice(0, space), path: text.slice(space + 1) } : undefined;
}

async function startNginx({ folder, address }: EngineRig): Promise<() => Promise<void>> {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (use) => `${use}_temp_path ${join(folder, use)};`,
  );
  const text = `daemon off; master_process off; pid ${join(folder, 'nginx.pid')}; events {}
    http { access_log off; ${temporary.join(' ')} server { listen ${address}:${NGINX_PORT}; return 200 "$host $uri"; } }`;
  await writeFile(join(folder, 'nginx.conf'), text);
  return startServer([...NGINX, '-e', '/dev/null', '-c', join(folder, 'nginx.conf')], address, NGINX_PORT);
}
