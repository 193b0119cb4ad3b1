/**
 * Runs Gateway API's conformance suite against this checkout's rack.
 *
 *   sudo node test/gateway-conformance/rack.ts <folder of build.sh> [flags of the suite]
 */
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { NETWORK_SETTINGS } from '../../src/api/load-balancer.ts';
import { ociArchive } from '../../src/images/oci-archive.ts';
import { exec } from '../../src/host/exec.ts';
import { debianArchitecture } from '../../src/rack/base-tree.ts';
import { openRack } from '../rack/harness.ts';
import { GATEWAY_CLASS, runSuite } from './suite.ts';

const ECHO_TAGS = ['v1.5.1', 'v1.6.0-dev.2', 'v1.6.0-dev.3'];

const [, , given, ...flags] = process.argv;
if (given === undefined) throw new Error('the folder that build.sh has filled must be given');
const folder = resolve(given);
const rack = await openRack('boards', new AbortController().signal);
const { boards, hostAddress, serviceAddresses, prefixLength } = rack.layout;
if (prefixLength > 24) throw new Error('the suite needs a rack with a /24 or more');

const imageOf = async (name: string, program: string) => ({
  name: `registry.k8s.io/${name}`,
  architecture: debianArchitecture(process.arch),
  layer: [{ name: program, kind: 'file', mode: 0o755, content: await readFile(join(folder, 'bin', program)) }] as const,
  entrypoint: [`/${program}`],
});
// Without CoreDNS the echo server keeps its pod running, and its one test is skipped.
const hasCoreDns = existsSync(join(folder, 'bin/coredns'));
const images = await Promise.all([
  ...ECHO_TAGS.map(async (tag) => imageOf(`gateway-api/echo-basic:${tag}`, 'echo-basic')),
  imageOf('coredns/coredns:v1.12.2', hasCoreDns ? 'coredns' : 'echo-basic'),
]);
const archive = join(folder, 'images.tar');
await writeFile(archive, ociArchive(images));
const main = join(import.meta.dirname, '../../src/main.ts');
const importing = [
  'sh',
  '-c',
  '"$0" "$1" rack exec "$3" -- ctr -n k8s.io images import - <"$2"',
  process.execPath,
  main,
  archive,
];
await Promise.all(boards.map(async ({ name }) => exec([...importing, name], { timeoutMs: 300_000 })));

// The suite has more Gateways at once than the rack's pool has addresses.
const addressAt = (index: number): string => hostAddress.replace(/\d+$/, String(index));
const setPool = async (loadBalancerAddresses: string): Promise<string> =>
  rack.kubectl([
    '-n',
    NETWORK_SETTINGS.namespace,
    'patch',
    'configmap',
    NETWORK_SETTINGS.name,
    '-p',
    JSON.stringify({ data: { loadBalancerAddresses } }),
  ]);
await setPool(`${serviceAddresses},${addressAt(130)}-${addressAt(199)}`);
const own = `gatewayclass/${GATEWAY_CLASS.metadata.name}`;
try {
  await rack.kubectl(['apply', '-f', '-'], JSON.stringify(GATEWAY_CLASS));
  await rack.kubectl(['wait', '--for=condition=Accepted', own]);
  process.exitCode = await runSuite({
    folder,
    kubeconfig: rack.paths.kubeconfig,
    spareAddress: addressAt(199),
    flags: hasCoreDns ? flags : ['-skip-tests=UDPRoute', ...flags],
  });
} finally {
  await setPool(serviceAddresses);
  await rack.kubectl(['delete', own]);
}
