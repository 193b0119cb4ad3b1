/** Values of Prometheus' text by name; of several with one name, the highest. */
export type Metrics = ReadonlyMap<string, number>;

export function parseMetrics(text: string): Metrics {
  const values = new Map<string, number>();
  for (const line of text.split('\n')) {
    const [, name = '', number = ''] = /^([a-zA-Z_:][\w:]*)(?:\{.*\})? (\S+)/.exec(line) ?? [];
    const value = Number(number);
    if (name !== '' && !Number.isNaN(value)) values.set(name, Math.max(value, values.get(name) ?? -Infinity));
  }
  return values;
}

/** Null: it was not told. */
export function valueOf(metrics: Metrics | undefined, name: string): number | null {
  return metrics?.get(name) ?? null;
}
