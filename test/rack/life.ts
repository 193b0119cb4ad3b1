/**
 * A cluster's life, each event by the command that an owner types, with a claim's bytes compared. Minutes each. `grow` leaves a rack
 * with other roles: `npm run down` afterwards.
 *
 *   node test/rack/life.ts [remove] [replace] [recover] [total-loss] [move-house] [system] [rotate] [grow]
 */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { LOSSES } from './life/losses.ts';
import { moveHouse } from './life/move-house.ts';
import { folder, rack, say, type Scenes, startApp } from './life/stage.ts';
import { UPKEEP } from './life/upkeep.ts';

const SCENES: Scenes = { ...LOSSES, 'move-house': moveHouse, ...UPKEEP };

try {
  await startApp();
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(SCENES)) {
    const scene = SCENES[name];
    assert.ok(scene, `the scenes are ${Object.keys(SCENES).join(', ')}`);
    await scene();
    say(`${name}: ok`);
  }
} finally {
  await rack.tryKubectl(['delete', 'namespace', 'life', '--wait=false', '--request-timeout=10s']);
  await rm(folder, { recursive: true });
}
