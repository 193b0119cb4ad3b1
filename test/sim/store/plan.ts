import type { MemberSizes } from '../../../src/store/member-sizes.ts';
import type { Random } from '../raft/random.ts';
import type { DiskManners } from './sim-disk.ts';
import type { NetworkManners } from './sim-network.ts';

/** What can go wrong, as events of a run. */
export type Fault =
  | 'cutPower'
  | 'cutPowerOfLeader'
  | 'cutAllPower'
  | 'cutPowerOfMajority'
  | 'outliveOthers'
  | 'kill'
  | 'stop'
  | 'freeze'
  | 'freezeLeader'
  | 'partition'
  | 'isolateLeader'
  | 'cutOneWay'
  | 'heal'
  | 'moveLeader'
  | 'badNetwork'
  | 'slowDisk'
  | 'changeMembers';

const FAULTS: readonly Fault[] = [
  'cutPower',
  'cutPowerOfLeader',
  'cutAllPower',
  'cutPowerOfMajority',
  'kill',
  'stop',
  'freeze',
  'freezeLeader',
  'partition',
  'isolateLeader',
  'cutOneWay',
  'moveLeader',
  'badNetwork',
  'slowDisk',
  'changeMembers',
  'changeMembers',
];

/** One run's size and faults; drawn from its seed. */
export interface Plan {
  readonly voters: number;
  readonly clients: number;
  /** A client asks again up to so long after an answer. */
  readonly thinkMsMax: number;
  /** One value in so many is large. */
  readonly largeOneIn: number;
  readonly sizes: MemberSizes;
  /** Faults come up to so long after each other. */
  readonly faultMsMax: number;
  /** Those that come in this run, some of them often; `heal` is always among them. */
  readonly faults: readonly Fault[];
  /** In one of so many cases, the plug of a member is pulled when it has just promised something to another. */
  readonly cutAfterPromiseOneIn: number;
  /** In one of so many cases, all plugs are pulled when a client has just been answered. */
  readonly cutAfterAnswerOneIn: number;
  /** A process that is down comes back within this. */
  readonly downMsMax: number;
  /** Clients that each renew a Lease, up to `renewMsMax` after the last time. */
  readonly renewers: number;
  readonly renewMsMax: number;
  /** One member in so many runs an older release; one that starts after `upgradeAtMs` runs this one. */
  readonly oldOneIn: number;
  readonly upgradeAtMs: number;
  readonly network: NetworkManners;
  readonly disk: DiskManners;
}

/** A run's plan: some kinds of fault not at all, so that others are seen alone. */
export function drawPlan(random: Random): Plan {
  const faults: Fault[] = ['heal'];
  for (const fault of FAULTS) {
    const weight = random.pick([0, 0, 1, 2, 4]) ?? 0;
    for (let i = 0; i < weight; i += 1) faults.push(fault);
  }
  for (let i = Math.floor(faults.length / 4); i > 0; i -= 1) faults.push('heal');
  const segmentBytes = random.pick([64 << 10, 128 << 10]) ?? 64 << 10;
  const keptBytes = random.pick([200, 3000, 50_000]) ?? 200;
  return {
    voters: random.oneIn(3) ? 5 : 3,
    clients: 2 + random.below(6),
    thinkMsMax: random.pick([30, 100, 300]) ?? 100,
    largeOneIn: random.pick([50, 10, 3]) ?? 10,
    sizes: {
      segmentBytes,
      checkpointLogBytes: random.pick([20 << 10, 100 << 10, 400 << 10]) ?? 20 << 10,
      keptBytes,
      trimBytes: keptBytes * 2,
    },
    faultMsMax: random.pick([300, 1000, 3000]) ?? 1000,
    faults,
    cutAfterPromiseOneIn: random.pick([Infinity, 50, 500]) ?? 500,
    cutAfterAnswerOneIn: random.pick([Infinity, 20, 100]) ?? 100,
    downMsMax: random.pick([200, 1500, 6000]) ?? 1500,
    renewers: 0,
    renewMsMax: 0,
    oldOneIn: Infinity,
    upgradeAtMs: 0,
    network: drawNetwork(random),
    disk: {
      latencyMsMax: random.pick([1, 8, 40]) ?? 1,
      stallOneIn: random.pick([Infinity, 300, 50]) ?? 300,
      lieOneIn: Infinity,
    },
  };
}

/** A plan with calm stretches, in which renewals pile up in memory before the next fault. */
export function drawRenewalsPlan(random: Random): Plan {
  const plan = drawPlan(random);
  const isCalm = !random.oneIn(4);
  return {
    ...plan,
    voters: random.oneIn(8) ? 1 : plan.voters,
    clients: 1 + random.below(2),
    thinkMsMax: random.pick([300, 3000, 10_000]) ?? 3000,
    faultMsMax: random.pick([2000, 6000]) ?? 2000,
    faults: [...plan.faults, 'heal', 'heal', 'cutAllPower', 'cutPowerOfMajority', 'outliveOthers', 'outliveOthers'],
    cutAfterAnswerOneIn: random.pick([Infinity, 300]) ?? 300,
    downMsMax: random.pick([200, 1500]) ?? 200,
    renewers: 1 + random.below(4),
    renewMsMax: random.pick([20, 200]) ?? 200,
    oldOneIn: random.pick([Infinity, Infinity, 3]) ?? 3,
    upgradeAtMs: random.below(8000),
    network: isCalm ? { lossOneIn: Infinity, repeatOneIn: 50, delayMsMax: 5 } : plan.network,
  };
}

/** A network as it is for a while. */
export function drawNetwork(random: Random): NetworkManners {
  return {
    lossOneIn: random.pick([Infinity, 100, 20, 5]) ?? 100,
    repeatOneIn: random.pick([Infinity, 50, 8]) ?? 50,
    delayMsMax: random.pick([1, 5, 30, 150]) ?? 5,
  };
}
