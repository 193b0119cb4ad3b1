/**
 * A cluster's life, each event by the command that an owner types, with a claim's bytes compared. Minutes each. Without a name, it plays
 * the first two lines; `upgrade-plugs` and `refusals` need `npm run release -- x64`. A scene of the last line spends the rack: `npm run down` afterwards.
 *
 *   node test/rack/life.ts [move-house] [remove] [replace] [recover] [total-loss] [system] [weekly] [shutdown] [rotate]
 *                          [upgrade-plugs] [removal-plugs] [restore-plugs] [refusals] [notify]
 *                          [grow | five | box]
 */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { LOSSES } from './life/losses.ts';
import { moveHouse } from './life/move-house.ts';
import { folder, rack, say, type Scenes, startApp } from './life/stage.ts';
import { PLUGS } from './life/plugs.ts';
import { box } from './life/box.ts';
import { TROUBLE } from './life/trouble.ts';
import { GROWTH, UPKEEP } from './life/upkeep.ts';

/** `move-house` dates certificates back, which a board that was once removed is refused for: it comes first. */
const USUAL: Scenes = { 'move-house': moveHouse, ...LOSSES, ...UPKEEP, ...PLUGS, ...TROUBLE };
const SCENES: Scenes = { ...USUAL, ...GROWTH, box };

try {
  await startApp();
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(USUAL)) {
    const scene = SCENES[name];
    assert.ok(scene, `the scenes are ${Object.keys(SCENES).join(', ')}`);
    await scene();
    say(`${name}: ok`);
  }
} finally {
  await rack.tryKubectl(['delete', 'namespace', 'life', '--wait=false', '--request-timeout=10s']);
  await rm(folder, { recursive: true });
}
