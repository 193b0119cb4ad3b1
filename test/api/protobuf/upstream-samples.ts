/**
 * Compares our protobuf with upstream's, byte by byte. Kubernetes' Go modules hold a sample of each kind with every field
 * set, as JSON and as protobuf:
 *
 *     go mod download -json k8s.io/api@v0.36.3      # prints a "Dir"
 *     node test/api/protobuf/upstream-samples.ts DIR/testdata/HEAD
 */
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isReason } from '../../../src/api/status.ts';
import { inProtobuf } from '../../../src/apiserver/negotiation/in-protobuf.ts';

const counts = { equal: 0, different: 0, notServed: 0 };
for (const file of globSync(`${process.argv[2]}/*.json`).filter((one) => !one.includes('after_roundtrip'))) {
  try {
    const ours = inProtobuf(JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>);
    const isEqual = ours.equals(readFileSync(file.replace(/json$/, 'pb')));
    counts[isEqual ? 'equal' : 'different'] += 1;
    if (!isEqual) console.log(`${basename(file)} differs`);
  } catch (error) {
    if (!isReason(error, 'NotAcceptable')) throw error;
    counts.notServed += 1;
  }
}
console.log(counts);
process.exitCode = counts.different === 0 && counts.equal > 0 ? 0 : 1;
