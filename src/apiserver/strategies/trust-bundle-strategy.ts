import { type FieldError, invalid, tooLong } from '../../api/field-error.ts';
import type { ClusterTrustBundle, UnknownObject } from '../../api/objects.ts';
import { repeatFinder } from '../../api/repeat-finder.ts';
import { validateSignerName } from '../../api/validation/certificate-request.ts';
import { immutable } from '../../api/validation/object-meta.ts';
import { trustBundleName } from '../../api/validation/pod-certificate.ts';
import { decode, within } from '../../pki/der.ts';
import { certificateIn, type PemBlock, pemBlocks } from '../../pki/pem.ts';
import type { Strategy } from '../registry/strategy.ts';

const BUNDLE_BYTES_MAX = 1024 * 1024;
const BASIC_CONSTRAINTS = Buffer.from('551d13', 'hex');

const specOf = (object: UnknownObject): ClusterTrustBundle['spec'] => (object as unknown as ClusterTrustBundle).spec;

/** ClusterTrustBundles (pkg/registry/certificates/clustertrustbundle). */
export const trustBundleStrategy: Strategy = {
  allowUnconditionalUpdate: false,
  // The rule for the name depends on the signer: validate() has it.
  validateName: () => [],
  validate(object) {
    const { signerName } = specOf(object);
    const name = object.metadata?.name ?? '';
    return [
      ...trustBundleName(name, signerName).map((why) => invalid('metadata.name', name, why)),
      ...(signerName === undefined ? [] : validateSignerName(signerName, 'spec.signerName')),
    ];
  },
  validateNew: (object) => validateAnchors(specOf(object).trustBundle),
  validateUpdate: (object, old) => [
    ...immutable('spec.signerName', specOf(object).signerName, specOf(old).signerName),
    ...(specOf(object).trustBundle === specOf(old).trustBundle ? [] : validateAnchors(specOf(object).trustBundle)),
  ],
};

function validateAnchors(text: string): FieldError[] {
  if (text.length > BUNDLE_BYTES_MAX) return [tooLong('spec.trustBundle', BUNDLE_BYTES_MAX)];
  const blocks = pemBlocks(text);
  const wrong = (why: string): FieldError => invalid('spec.trustBundle', '<value omitted>', why);
  if (blocks.length === 0) return [wrong('at least one trust anchor must be provided')];
  const isRepeat = repeatFinder();
  return blocks.flatMap((block, i) => {
    const fault = faultOf(block);
    if (fault !== undefined) return [wrong(`entry ${i} ${fault}`)];
    return isRepeat(block.der.toString('base64')) ? [wrong(`duplicate trust anchor (entry ${i})`)] : [];
  });
}

function faultOf(block: PemBlock): string | undefined {
  if (block.type !== 'CERTIFICATE') return `has bad block type: ${block.type}`;
  if (block.hasHeaders) return 'has PEM block headers';
  if (certificateIn(block) === undefined) return 'does not parse as X.509';
  return hasCaBit(block.der) ? undefined : 'does not have the CA bit set';
}

/** X509Certificate.ca also looks at the key usage, which upstream does not. */
function hasCaBit(der: Buffer): boolean {
  try {
    const wrapper = within(within(decode(der)[0])[0]).find(({ tag }) => tag === 0xa3);
    const extension = within(within(wrapper)[0])
      .map(within)
      .find(([oid]) => oid?.content.equals(BASIC_CONSTRAINTS));
    const [flag] = within(within(extension?.at(-1))[0]);
    return flag?.tag === 0x01 && flag.content[0] !== 0;
  } catch {
    return false;
  }
}
