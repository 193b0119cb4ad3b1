import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import about from '../../package.json' with { type: 'json' };
import { GATEWAY_CONTROLLER, GATEWAY_VERSION } from '../../src/ingress/gateway/gateway-objects.ts';

/** The class under test. The suite reads from its status which features to try. */
export const GATEWAY_CLASS = {
  apiVersion: GATEWAY_VERSION,
  kind: 'GatewayClass',
  metadata: { name: 'gateway-conformance' },
  spec: { controllerName: GATEWAY_CONTROLLER },
};

interface SuiteOptions {
  /** The folder that build.sh has filled. The report goes there too. */
  readonly folder: string;
  readonly kubeconfig: string;
  /** An address of the pool that nothing else takes. */
  readonly spareAddress: string;
  /** More flags of the suite, such as `-run-test=HTTPRouteCORS`. */
  readonly flags: readonly string[];
}

/** Runs all five Gateway profiles, and gives the suite's exit code. */
export async function runSuite({ folder, kubeconfig, spareAddress, flags }: SuiteOptions): Promise<number> {
  const own = {
    'test.run': '^TestConformance$',
    'test.v': true,
    'test.timeout': '1h',
    // ListenerSetReferenceGrant grants what two other tests expect to be refused, so they cannot run side by side.
    'disable-parallel-tests': true,
    'gateway-class': GATEWAY_CLASS.metadata.name,
    'conformance-profiles': ['HTTP', 'GRPC', 'TLS', 'TCP', 'UDP'].map((name) => `GATEWAY-${name}`).join(),
    'usable-address': spareAddress,
    'unusable-address': '203.0.113.1',
    'report-output': join(folder, 'report.yaml'),
    organization: 'bramble',
    project: 'bramble',
    version: about.version,
    url: 'https://bramble.example',
    contact: 'none',
  };
  const argv = [...Object.entries(own).map(([name, value]) => `-${name}=${value}`), ...flags];
  const suite = spawn(join(folder, 'bin/conformance.test'), argv, {
    stdio: 'inherit',
    env: { ...process.env, KUBECONFIG: kubeconfig },
  });
  const [code] = (await once(suite, 'exit')) as [number | null];
  return code ?? 1;
}
