import t from 'tap';
import { skip, VERSIONS } from '../rig/programs.ts';
import { runOracle } from './oracle.ts';

for (const [index, version] of VERSIONS.entries())
  void t.test(`HAProxy ${version} routes and guards generated requests as the model does`, { skip }, async (t) => {
    const { faults, statuses } = await runOracle(version, [1 + index, 3 + index], 120);
    t.same(faults, []);
    t.same(Object.keys(statuses), ['200', '400', '401', '403', '404', '503'], 'the seeds reach every outcome');
  });
