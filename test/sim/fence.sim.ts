import { playFaults } from './fence/fenced-shelf.ts';

/** `node test/sim/fence.sim.ts FIRST COUNT`: seeds of "Never twice" (src/controller/README.md). */
const [first = 1, count = 100] = process.argv.slice(2).map(Number);
const total = { starts: 0, withoutApi: 0 };
for (let seed = first; seed < first + count; seed += 1) {
  const { starts, withoutApi } = await playFaults(seed, 40).catch((error: unknown) => {
    throw new Error(`seed ${seed} fails`, { cause: error });
  });
  total.starts += starts;
  total.withoutApi += withoutApi;
}
console.log(`${count} seeds: ${total.starts} starts, ${total.withoutApi} of them without the API, never two at once`);
