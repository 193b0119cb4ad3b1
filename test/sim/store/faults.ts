import { EtcdError } from '../../../src/store/etcd-api/etcd-error.ts';
import { drawNetwork } from './plan.ts';
import type { Fault } from './plan.ts';
import type { SimStoreMember } from './sim-store-member.ts';
import type { Simulation } from './simulation.ts';

const FREEZE_MS_MAX = 4000;

/** Has the next fault of a run's plan happen. */
export function breakSomething(simulation: Simulation): void {
  const { random, plan, stations } = simulation;
  const fault = random.pick(plan.faults);
  const all = [...stations.values()];
  const one = random.pick(all);
  if (fault === undefined || one === undefined) return;
  const leader = simulation.leader() ?? one;
  if (breakPower(simulation, fault, all, one) || breakNetwork(simulation, fault, all, leader)) return;
  if (fault === 'stop') one.stop();
  else if (fault === 'freeze') one.freeze(random.below(FREEZE_MS_MAX));
  else if (fault === 'freezeLeader') leader.freeze(random.below(FREEZE_MS_MAX));
  else if (fault === 'changeMembers') simulation.changeMembers();
  else if (fault === 'moveLeader') {
    const heir = random.pick(all)?.member?.status.memberId ?? 0n;
    leader.member?.moveLeader(heir).catch((error: unknown) => {
      if (!(error instanceof EtcdError)) simulation.fail(error);
    });
  } else if (fault === 'slowDisk') {
    const latencyMsMax = random.pick([1, 20, 200]) ?? 1;
    one.disk.manners = { ...one.disk.manners, latencyMsMax };
  }
}

function breakPower(
  simulation: Simulation,
  fault: Fault,
  all: readonly SimStoreMember[],
  one: SimStoreMember,
): boolean {
  const { random } = simulation;
  if (fault === 'cutPower') simulation.cutPower([one]);
  else if (fault === 'cutPowerOfLeader') simulation.cutPower([simulation.leader() ?? one]);
  else if (fault === 'cutAllPower') simulation.cutPower(all);
  else if (fault === 'cutPowerOfMajority') {
    const spared = new Set(Array.from({ length: Math.floor((all.length - 1) / 2) }, () => random.pick(all)));
    simulation.cutPower(all.filter((station) => !spared.has(station)));
  } else if (fault === 'outliveOthers') {
    // One keeps its memory, and sleeps through the election that the others hold when they are back.
    one.freeze(random.below(FREEZE_MS_MAX));
    simulation.cutPower(all.filter((station) => station !== one));
  } else if (fault === 'kill') {
    simulation.crashes += 1;
    one.kill();
  } else return false;
  return true;
}

function breakNetwork(
  { random, network }: Simulation,
  fault: Fault,
  all: readonly SimStoreMember[],
  leader: SimStoreMember,
): boolean {
  const side = new Set<SimStoreMember>();
  if (fault === 'isolateLeader') side.add(leader);
  else for (const station of all) if (random.oneIn(2)) side.add(station);
  const ways = (isCut: (from: SimStoreMember, to: SimStoreMember) => boolean): string[] =>
    all.flatMap((from) => all.filter((to) => isCut(from, to)).map((to) => `${from.url} ${to.url}`));
  if (fault === 'partition' || fault === 'isolateLeader')
    network.cut(ways((from, to) => side.has(from) !== side.has(to)));
  else if (fault === 'cutOneWay') network.cut(ways((from, to) => side.has(from) && !side.has(to)));
  else if (fault === 'badNetwork') network.manners = drawNetwork(random);
  else if (fault === 'heal') network.cut([]);
  else return false;
  return true;
}
