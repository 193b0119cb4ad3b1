import t from 'tap';
import type { KubeObject } from '../../src/api/objects.ts';
import { type Tile, tilesOf } from '../../src/dashboard/tiles.ts';
import { appsOf } from '../../src/shelf/status/apps.ts';
import { app, shelfOf } from './household.ts';

function tiles(...objects: KubeObject[]): Tile[] {
  const shelf = shelfOf(objects);
  return tilesOf(shelf, appsOf(shelf));
}

function tileWith(tile: Record<string, string>): Tile | undefined {
  return tiles(...app({ name: 'web', on: ['w1'], tile }))[0];
}

void t.test('an Ingress or an address makes one tile, ordered by group, weight and name', (t) => {
  const all = tiles(
    ...app({ name: 'a', on: ['w1'], tile: { name: 'Films', group: 'Media', weight: '2' } }),
    ...app({ name: 'b', on: ['w1'], tile: { name: 'Music', group: 'Media', weight: '1' }, address: '10.0.0.2' }),
    ...app({ name: 'c', on: ['w1'], address: '10.0.0.3' }),
    ...app({ name: 'hidden', on: ['w1'], tile: { enabled: 'false' } }),
    ...app({ name: 'inner', on: ['w1'] }),
  );
  t.same(
    all.map((tile) => [tile.title, tile.href, tile.app?.id]),
    [
      ['c', 'http://10.0.0.3/', 'home/Deployment/c'],
      ['Music', 'http://b.local/', 'home/Deployment/b'],
      ['Films', 'http://a.local/', 'home/Deployment/a'],
    ],
  );
  t.end();
});

void t.test('links are web addresses, and icons come from one host', (t) => {
  t.equal(tileWith({ href: 'https://nas.test/a' })?.href, 'https://nas.test/a');
  for (const href of ['javascript:alert(1)', ' javascript://https://a', 'data:text/html,a', 'https://', '//a.test'])
    t.equal(tileWith({ href })?.href, 'http://web.local/', href);
  t.match(tileWith({ icon: 'jellyfin.svg' })?.icon, /^https:\/\/cdn\.jsdelivr\.net\/gh\/.*\/svg\/jellyfin\.svg$/);
  t.match(tileWith({ icon: 'mdi-flask-outline-#f0d453' })?.icon, /@mdi\/.*\/flask-outline\.svg$/);
  for (const icon of ['https://tracker.test/a.png', 'https://cdn.jsdelivr.net.test/a', '../../a', ''])
    t.equal(tileWith({ icon })?.icon, undefined, icon);
  t.end();
});
