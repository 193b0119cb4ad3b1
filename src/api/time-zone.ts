/** How far the clocks of a zone are ahead of UTC at a moment. */
export type ZoneOffset = (atMs: number) => number;

/**
 * A zone by its name of the IANA, or the board's own as `Local`. That and UTC do without Node's formats, whose first use takes
 * 8 MB for good.
 * @throws RangeError when there is no such zone
 */
export function zoneOffset(timeZone: string): ZoneOffset {
  if (timeZone === 'UTC' || timeZone === 'Etc/UTC') return () => 0;
  if (timeZone === 'Local') return (atMs) => new Date(atMs).getTimezoneOffset() * -60_000;
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  return (atMs) => {
    const [, sign, hours = 0, minutes = 0, seconds = 0] =
      /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(format.format(atMs)) ?? [];
    return (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * (sign === '-' ? -1000 : 1000);
  };
}
