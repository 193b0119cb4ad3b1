import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import t from 'tap';
import { HealthMetrics } from '../../src/health/health-metrics.ts';
import { readBoardSignals } from '../../src/health/board-signals.ts';

/** What a Raspberry Pi 5 with a weak supply has below `/`, as its kernel and firmware write it. */
const PI: Readonly<Record<string, string>> = {
  'sys/class/thermal/thermal_zone0/temp': '61250\n',
  'sys/devices/system/cpu/cpu0/cpufreq/scaling_cur_freq': '1500000\n',
  'sys/devices/system/cpu/cpu0/cpufreq/cpuinfo_max_freq': '2400000\n',
  'sys/class/hwmon/hwmon0/name': 'cpu_thermal\n',
  'sys/class/hwmon/hwmon1/name': 'rpi_volt\n',
  'sys/class/hwmon/hwmon1/in0_lcrit_alarm': '1\n',
  'sys/class/hwmon/hwmon2/name': 'pwmfan\n',
  'sys/class/hwmon/hwmon2/pwm1': '125\n',
  'sys/class/hwmon/hwmon2/fan1_input': '4021\n',
  'sys/fs/ext4/mmcblk0p2/lifetime_write_kbytes': '2048\n',
  'sys/fs/ext4/mmcblk0p2/errors_count': '0\n',
  'sys/fs/ext4/features/lazy_itable_init': 'supported\n',
  'sys/block/mmcblk0/device/pre_eol_info': '0x02\n',
  'proc/1/mounts': 'proc /proc proc rw 0 0\n/dev/mmcblk0p2 / ext4 rw,noatime 0 0\n/dev/mmcblk0p1 /boot vfat ro 0 0\n',
  'run/systemd/timesync/synchronized': '',
  'usr/bin/vcgencmd': '#!/bin/sh\necho throttled=0x50005\n',
};

async function board(root: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
    if (path.startsWith('usr/bin/')) await chmod(join(root, path), 0o755);
  }
}

void t.test('readBoardSignals() reads what a Raspberry Pi says of itself', async (t) => {
  const root = t.testdir({});
  await board(root, PI);
  const signals = await readBoardSignals(root);
  t.same(signals, {
    temperatureCelsius: 61.25,
    clockHertz: 1.5e9,
    clockHertzMax: 2.4e9,
    isSupplyWeak: true,
    slowedBy: ['supply'],
    fanRpm: 4021,
    isRootReadOnly: false,
    isClockSet: true,
    fileSystems: [{ device: 'mmcblk0p2', writtenBytes: 2 * 2 ** 20, errors: 0 }],
    wornDisks: ['mmcblk0'],
  });
});

void t.test('a card that the kernel has made read-only is seen', async (t) => {
  const root = t.testdir({});
  await board(root, { ...PI, 'proc/1/mounts': '/dev/mmcblk0p2 / ext4 ro,noatime 0 0\n' });
  t.equal((await readBoardSignals(root)).isRootReadOnly, true);
});

void t.test('metrics tell heat, and what is written to the card in a day', async (t) => {
  const root = t.testdir({});
  await board(root, PI);
  const signals = await readBoardSignals(root);
  const metrics = new HealthMetrics();
  metrics.set(signals, 0);
  t.notMatch(await metrics.registry.metrics(), /per_day\{/, 'not known at first');
  const fileSystems = [{ device: 'mmcblk0p2', writtenBytes: 5 * 2 ** 20, errors: 0 }];
  metrics.set({ ...signals, fileSystems }, 6 * 3_600_000);
  const text = await metrics.registry.metrics();
  t.match(text, 'node_thermal_zone_temp{zone="0"} 61.25');
  t.match(text, 'node_hwmon_in_lcrit_alarm_volts{chip="rpi_volt",sensor="in0"} 1');
  t.match(text, `bramble_disk_written_bytes_per_day{device="mmcblk0p2"} ${12 * 2 ** 20}`);
});

void t.test('a root that ext4 has closed after an error counts as read-only', async (t) => {
  const root = t.testdir({});
  for (const options of ['ro,noatime', 'rw,noatime,emergency_ro', 'rw,shutdown,noatime', 'rw,errors=remount-ro']) {
    await board(root, { ...PI, 'proc/1/mounts': `/dev/mmcblk0p2 / ext4 ${options} 0 0\n` });
    t.equal((await readBoardSignals(root)).isRootReadOnly, !options.includes('errors='), options);
  }
});
