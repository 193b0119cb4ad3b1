import type { ControlSocket } from './control-socket.ts';
import type { Files } from './engine.ts';
import { isLive, MAIN_FILE, ROUTE_MAP } from './words.ts';

/** Changes that a running HAProxy takes. They spare a reload, which leaves a process behind for as long as it has connections. */

/** A section of these kinds does nothing until the map of routes leads to it. */
const IS_PASSIVE = /^(backend|userlist) /;

/** Whether a process that has started with `loaded` can serve `wanted` once it has its map and certificates. */
export function canServe(loaded: Files, wanted: Files): boolean {
  const sectionsOf = (files: Files): Set<string> => new Set(files.get(MAIN_FILE)?.split(/\n(?! )/));
  const [has, needs] = [sectionsOf(loaded), sectionsOf(wanted)];
  const surplus = [...has.difference(needs)].filter((text) => !text.startsWith('global\n  description '));
  return (
    needs.isSubsetOf(has) &&
    surplus.every((text) => IS_PASSIVE.test(text)) &&
    // Names come from a hash that a user can make collide.
    [...wanted].every(([name, text]) => name === MAIN_FILE || isLive(name) || (loaded.get(name) ?? text) === text)
  );
}

/** Gives the running process the certificates and the map of these files. @throws Error when it takes a reload after all */
export async function changeLive(control: ControlSocket, files: Files, signal: AbortSignal): Promise<void> {
  const lists = [...files.keys()].filter((name) => name.endsWith('.certs'));
  for (const list of lists) await changeCertificates(control, list, files, signal);
  if (files.get(MAIN_FILE)?.includes(ROUTE_MAP) === true)
    await control.replaceRoutes(files.get(ROUTE_MAP) ?? '', signal);
}

/** New certificates come before old ones go, so that a host always has one. The first of a list is its default, and cannot go. */
async function changeCertificates(
  control: ControlSocket,
  list: string,
  files: Files,
  signal: AbortSignal,
): Promise<void> {
  const ask = async (command: string): Promise<string> => control.ask(command, signal);
  const insist = async (command: string): Promise<void> => {
    const answer = await ask(command);
    if (!answer.includes('Success!')) throw new Error(`HAProxy refuses a certificate: ${answer.trim()}`);
  };
  const entries = async (): Promise<{ place: string; pem: string; line: string }[]> =>
    Array.from(
      (await ask(`show ssl crt-list -n ${list}`)).matchAll(/^((\S+):\d+) (.*)/gm),
      ([, place = '', pem = '', host]) => ({
        place,
        pem,
        line: `${pem} ${host}`,
      }),
    );
  const wanted = new Set(files.get(list)?.trimEnd().split('\n'));
  const before = await entries();
  const missing = wanted.difference(new Set(before.map(({ line }) => line)));
  const surplus = before.filter(({ line }) => !wanted.has(line));
  if (missing.size + surplus.length === 0) return;
  if (before[0] === undefined || !wanted.has(before[0].line)) throw new Error('the default certificate has changed');
  for (const line of missing) {
    const [pem = ''] = line.split(' ');
    // An empty line would end the text, and HAProxy would read the rest as commands.
    const text = (files.get(pem) ?? '').replaceAll(/^\s*\n/gm, '').trimEnd();
    if (!(await ask(`new ssl cert ${pem}`)).includes('already exists')) {
      await ask(`set ssl cert ${pem} <<\n${text}\n`);
      await insist(`commit ssl cert ${pem}`);
    }
    await insist(`add ssl crt-list ${list} <<\n${line}\n`);
  }
  for (const { place, pem } of surplus) {
    await ask(`del ssl crt-list ${list} ${place}`);
    // HAProxy refuses this while anything else uses the certificate.
    await ask(`del ssl cert ${pem}`);
  }
  const after = (await entries()).map(({ line }) => line);
  if (after.length !== wanted.size || !after.every((line) => wanted.has(line)))
    throw new Error(`HAProxy has other certificates than those of ${list}`);
}
