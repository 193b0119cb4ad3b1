import t from 'tap';
import { BUSYBOX_IMAGE } from '../../src/rack/rack-images.ts';
import { openRack, stopwatch, until } from './harness.ts';
import { Ledger, mirroredApp, NUMBERED_WRITER, PATIENT, untilMirrored } from './mirrored-apps.ts';

/** One takeover of a mirrored volume. Many, with PostgreSQL and cut cables: test/mirror/proof.ts. */

const LONG = { timeout: 590_000 };
t.setTimeout(LONG.timeout);
const rack = await openRack('cluster', PATIENT.signal);

void t.test(
  'a pod with a mirrored claim goes on from another board with all that was acknowledged',
  LONG,
  async (t) => {
    const name = `numbers-${Date.now().toString(36)}`;
    const ledger = new Ledger();
    const address = `${rack.layout.hostAddress} ${await ledger.listen(rack.layout.hostAddress)}`;
    t.teardown(async () => {
      ledger.close();
      await rack.restore();
      await rack.tryKubectl(['delete', 'statefulset', name, '--ignore-not-found', '--wait=false']);
    });
    const boards = rack.layout.boards.filter(({ role }) => role === 'worker').map((board) => board.name);
    const app = { name, image: BUSYBOX_IMAGE, size: '32Mi', script: NUMBERED_WRITER, ledger: address, boards };
    await rack.kubectl(['apply', '-f', '-'], mirroredApp(app));
    await ledger.goesOn();
    const { writer, peer } = await untilMirrored(rack, name);

    const elapsed = stopwatch();
    await rack.pull(writer);
    await ledger.goesOn(1);
    t.comment(`writes went on ${elapsed()} ms after the plug`);

    t.same(ledger.losses, []);
    t.equal(await rack.kubectl(['get', 'pod', `${name}-0`, '-o', 'jsonpath={.spec.nodeName}']), peer);
    const warned = async (): Promise<boolean> =>
      (
        await rack.kubectl([
          'get',
          'events',
          '--field-selector',
          `involvedObject.name=data-${name}-0,reason=NotMirrored`,
        ])
      ).includes('only one running board');
    t.ok(await until('the claim says that it has one copy', warned, PATIENT));
  },
);
