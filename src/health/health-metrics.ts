import { Gauge, MetricRegistry } from '../process/metrics.ts';
import type { BoardSignals } from './board-signals.ts';

interface Written {
  readonly atMs: number;
  readonly bytes: number;
}

interface Rate {
  readonly since: Written;
  readonly perDay: number | undefined;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** A board's heat, power, fan, clock and cards for Prometheus, under node-exporter's names where it has them. */
export class HealthMetrics {
  readonly registry = new MetricRegistry();
  readonly #gauges = new Map<string, Gauge>();
  readonly #rates = new Map<string, Rate>();

  set(signals: BoardSignals, nowMs: number): void {
    const chip = { chip: 'rpi_volt', sensor: 'in0' };
    this.#tell('node_thermal_zone_temp', 'Zone temperature in Celsius', signals.temperatureCelsius, { zone: '0' });
    this.#tell('node_cpu_scaling_frequency_hertz', 'Current CPU clock', signals.clockHertz, { cpu: '0' });
    this.#tell('node_cpu_frequency_max_hertz', 'Highest CPU clock', signals.clockHertzMax, { cpu: '0' });
    this.#tell(
      'node_hwmon_in_lcrit_alarm_volts',
      '1 while the 5 V supply is too weak',
      numeric(signals.isSupplyWeak),
      chip,
    );
    this.#tell('node_hwmon_fan_rpm', 'Turns per minute of the fan', signals.fanRpm, { chip: 'pwmfan', sensor: 'fan1' });
    this.#tell('node_filesystem_readonly', '1 when it is read-only', Number(signals.isRootReadOnly), {
      mountpoint: '/',
    });
    this.#tell('node_timex_sync_status', '1 when a time server sets the clock', numeric(signals.isClockSet), {});
    this.#tell('bramble_board_slowed', '1 while heat or a weak supply slows it', numeric(isSlowed(signals)), {});
    for (const { device, writtenBytes, errors } of signals.fileSystems) {
      const labels = { device };
      this.#tell('bramble_disk_lifetime_written_bytes', 'Written since the file system was made', writtenBytes, labels);
      this.#tell('bramble_disk_errors', 'Errors found in the file system', errors, labels);
      const daily = this.#perDay(device, { atMs: nowMs, bytes: writtenBytes });
      this.#tell('bramble_disk_written_bytes_per_day', 'Written per day, by the last hours', daily, labels);
    }
  }

  #tell(name: string, help: string, value: number | undefined, labels: Readonly<Record<string, string>>): void {
    if (value === undefined) return;
    const registers = [this.registry];
    const gauge = this.#gauges.get(name) ?? new Gauge({ name, help, labelNames: Object.keys(labels), registers });
    this.#gauges.set(name, gauge);
    gauge.set(labels, value);
  }

  /** Measured over up to a day. Undefined in the first hour: a start writes more than its share. */
  #perDay(device: string, now: Written): number | undefined {
    const before = this.#rates.get(device) ?? { since: now, perDay: undefined };
    const spanMs = now.atMs - before.since.atMs;
    const perDay = spanMs < HOUR_MS ? before.perDay : ((now.bytes - before.since.bytes) * DAY_MS) / spanMs;
    // A clock that was set back begins anew, too.
    this.#rates.set(device, { since: spanMs < 0 || spanMs >= DAY_MS ? now : before.since, perDay });
    return perDay;
  }
}

function isSlowed({ slowedBy }: BoardSignals): boolean | undefined {
  return slowedBy === undefined ? undefined : slowedBy.length > 0;
}

function numeric(value: boolean | undefined): number | undefined {
  return value === undefined ? undefined : Number(value);
}
