import { CARD_DAYS } from './card-days.ts';
import { CLOCK_DAYS } from './clock-days.ts';
import type { Day } from './day.ts';
import { NETWORK_DAYS } from './network-days.ts';
import { NO_INTERNET } from './no-internet.ts';
import { POWER_DAYS } from './power-days.ts';
import { PROGRAM_DAYS } from './program-days.ts';

export const DAYS: readonly Day[] = [
  ...NETWORK_DAYS,
  ...POWER_DAYS,
  ...PROGRAM_DAYS,
  ...CARD_DAYS,
  ...CLOCK_DAYS,
  NO_INTERNET,
];
