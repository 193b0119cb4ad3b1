import { type App, expect } from './apps.ts';
import { commit } from './gitea.ts';
import type { Home } from './home.ts';
import { lacksConda } from './packaged.ts';

const service = (name: string, check: App['check']): App => ({
  name,
  packaged: [name],
  lacks: lacksConda,
  check: async (home) => {
    await home.isUp(name);
    await check(home);
  },
});

/** Tells each of the two Syncthings of the other and of their folder. */
async function pair(home: Home): Promise<void> {
  const run = async (index: number, script: string): Promise<string> =>
    home.run(`exec syncthing-${index} -n syncthing`, script);
  for (const index of [0, 1]) {
    const id = (await run(1 - index, 'syncthing device-id')).trim();
    const script = `c='syncthing cli config'
      $c devices list | grep ${id} || $c devices add --device-id ${id} --addresses tcp://syncthing-${1 - index}.syncthing:22000
      $c folders list | grep notes || $c folders add --id notes --path /data/notes --rescan-intervals 5
      $c folders notes devices list | grep ${id} || $c folders notes devices add --device-id ${id}`;
    await home.until('it takes its settings', () => run(index, `${script} && echo set`));
  }
}

/** Real programs of `environments.ts` that serve a household. They take the place of those of the same name in `apps.ts`. */
export const REAL_SERVICES: readonly App[] = [
  service('gitea', async (home) => {
    await commit(home, 'gitea', 'born', 'born as gitea');
    const address = await home.addressOf('ingress gitea -n gitea');
    await home.keeps('-n gitea -l app=gitea', () =>
      home.page(`http://${address}/owner/home/raw/branch/main/born`, 'git.home.test'),
    );
  }),
  service('minio', async (home) => {
    const read = 'mc cat home/notes/born';
    const ask = async (script: string): Promise<string> =>
      home.until('the bucket', () => home.run('exec deploy/minio -n minio', script));
    await ask(`${read} || { mc mb -p home/notes && echo "born as $(date)" | mc pipe home/notes/born; }`);
    await home.keeps('-n minio -l app=minio', async () => ask(read));
  }),
  service('syncthing', async (home) => {
    await pair(home);
    const note = `note-${Date.now()}`;
    await home.run('exec syncthing-0 -n syncthing', `echo written >/data/notes/${note}`);
    await home.until('the other has the note', () =>
      home.run('exec syncthing-1 -n syncthing', `cat /data/notes/${note}`),
    );
  }),
  service('caddy', async (home) => {
    const text = `page-${Date.now()}`;
    const data = { Caddyfile: `:8080\nrespond ${text}\n` };
    await home.rack.kubectl([...'patch configmap caddy -n caddy -p'.split(' '), JSON.stringify({ data })]);
    await home.until(
      'it serves by the changed ConfigMap',
      async () => (await home.site('caddy -n caddy', 'www.home.test')) === text,
    );
  }),
  service('home-assistant', async (home) => {
    const owner = { client_id: 'http://home.test/', name: 'o', username: 'o', password: 'only-a-test', language: 'en' };
    const ask = async (words: string): Promise<string> =>
      home.run('exec home-assistant-0 -n home-assistant', `wget -qO- ${words}`);
    const hasOwner = async (): Promise<boolean> =>
      (await ask('127.0.0.1:8123/api/onboarding')).includes('{"step":"user","done":true}');
    await home.until('it has an owner', async () => {
      if (!(await hasOwner())) await ask(`--post-data '${JSON.stringify(owner)}' 127.0.0.1:8123/api/onboarding/users`);
      return hasOwner();
    });
    await home.keeps('home-assistant-0 -n home-assistant', async () => `born as owned: ${await hasOwner()}`);
  }),
  service('zigbee2mqtt', async (home) => {
    const page = await home.site('zigbee2mqtt -n zigbee2mqtt', 'zigbee.home.test');
    expect(/zigbee2mqtt/i.test(page), page);
  }),
];
