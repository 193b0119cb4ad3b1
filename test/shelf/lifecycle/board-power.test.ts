import t from 'tap';
import { nodes } from '../../../src/client/resources.ts';
import { restartBoard, shutDownBoard, shutDownShelf } from '../../../src/shelf/lifecycle/board-power.ts';
import { reportFiles } from '../../../src/shelf/lifecycle/report.ts';
import { createFakeApiClient } from '../../fake/api-client.ts';
import { ModelShelf } from './model-shelf.ts';

const NAMES = ['c1', 'c2', 'c3', 'w1'];

void t.test('a control board goes only while the others are a majority; the shelf goes workers first', async (t) => {
  const [shelf, client] = [new ModelShelf(NAMES), createFakeApiClient()];
  for (const name of NAMES) await client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name } });
  const options = { ...shelf.options, client, boards: shelf.boards, isForced: false };
  const isCordoned = async (name: string): Promise<boolean> =>
    (await client.get(nodes, '', name)).spec?.unschedulable === true;
  await restartBoard('c1', options);
  await shutDownBoard('c2', options);
  await t.rejects(restartBoard('c3', options), /without c3 the control boards have no majority/);
  t.same(await Promise.all(NAMES.map(isCordoned)), [false, true, false, false]);
  t.same(shelf.orders.splice(0), ['reboot c1', 'poweroff c2']);
  t.same(await shutDownShelf(options), []);
  t.same(shelf.orders, ['poweroff w1', 'poweroff c1', 'poweroff c2', 'poweroff c3']);
});

void t.test('a report hides tokens, passwords and the values of flags, and says what it could not get', async (t) => {
  const shelf = new ModelShelf(['c1', 'w1']);
  shelf.board('c1').runs.config += 'apiServerFlags: ["--oidc-client-id=hunter22"]\n';
  await shelf.board('w1').power('poweroff');
  const files = await reportFiles(createFakeApiClient(), shelf.boards);
  t.equal(files['c1-journal.txt'], 'joining with bramble1.(hidden) at https://(hidden)@nas.home\n');
  t.match(files['c1-state.json'], '--oidc-client-id=(hidden)');
  t.equal(files['w1-state.json'], 'w1 does not answer\n');
});
