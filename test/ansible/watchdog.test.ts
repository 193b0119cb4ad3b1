import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import t from 'tap';

const SCRIPT = join(import.meta.dirname, '../../ansible/roles/board/files/watchdog.sh');

void t.test("the watchdog's longest time is known on kernels that do not tell it", (t) => {
  const root = t.testdir({
    tells: { identity: 'iTCO_wdt\n', max_timeout: '613\n' },
    pi: { device: { driver: t.fixture('symlink', '../../bcm2835-wdt') } },
    none: {},
    'bcm2835-wdt': {},
  });
  const ask = (folder: string, kernel: string): string =>
    execFileSync('sh', [SCRIPT, join(root, folder), kernel], { encoding: 'utf8' });
  t.equal(ask('tells', '6.1.0'), 'iTCO_wdt\n613\n');
  t.equal(ask('pi', '6.12.25+rpt-rpi-v8'), 'Broadcom BCM2835 Watchdog timer\n0\n');
  t.equal(ask('pi', '6.1.0-rpi7-rpi-v8'), 'Broadcom BCM2835 Watchdog timer\n15\n');
  t.equal(ask('none', '6.12.25'), '');
  t.end();
});
