import { errorText } from '../../api/error-text.ts';
import { forbiddenField, invalidObject } from '../../api/field-error.ts';
import type {
  CertificateSigningRequest,
  ClusterTrustBundle,
  PodCertificateRequest,
  UnknownObject,
} from '../../api/objects.ts';
import { forbidden } from '../../api/status.ts';
import { sameJson } from '../../api/validation/object-meta.ts';
import { readSigningRequest } from '../../pki/pki.ts';
import type { Authorizer } from '../authorization/authorizer.ts';
import type { AdmissionAttributes, AdmissionPlugin } from './admission.ts';

const GROUP = 'certificates.k8s.io';
const RESOURCE = 'certificatesigningrequests.certificates.k8s.io';
const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';

function isRequest(group: string, plural: string): boolean {
  return group === GROUP && plural === 'certificatesigningrequests';
}

/** Approving or denying a signer's requests takes the right to `approve` for it (plugin/pkg/admission/certificates/approval). */
export function certificateApproval(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'CertificateApproval',
    handles: (operation, { group, plural }, subresource) =>
      operation === 'UPDATE' && subresource === 'approval' && isRequest(group, plural),
    async validate(attributes, signal) {
      const { spec } = attributes.oldObject as unknown as CertificateSigningRequest;
      if (await maySign('approve', spec.signerName, authorizer, attributes, signal)) return;
      throw forbidden(
        RESOURCE,
        attributes.name,
        `user not permitted to approve requests with signerName "${spec.signerName}"`,
      );
    },
  };
}

/** Issuing a signer's certificates takes the right to `sign` for it (plugin/pkg/admission/certificates/signing). */
export function certificateSigning(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'CertificateSigning',
    handles: (operation, { group, plural }, subresource) =>
      operation === 'UPDATE' && subresource === 'status' && isRequest(group, plural),
    async validate(attributes, signal) {
      const now = attributes.object as unknown as CertificateSigningRequest;
      const old = attributes.oldObject as unknown as CertificateSigningRequest;
      const isSame =
        now.status?.certificate === old.status?.certificate && sameJson(now.status?.conditions, old.status?.conditions);
      if (isSame || (await maySign('sign', old.spec.signerName, authorizer, attributes, signal))) return;
      throw forbidden(
        RESOURCE,
        attributes.name,
        `user not permitted to sign requests with signerName "${old.spec.signerName}"`,
      );
    },
  };
}

/** Answering a pod's request takes the right to `sign` for its signer. */
export function podCertificateSigning(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'PodCertificateSigning',
    handles: (operation, { group, plural }, subresource) =>
      operation === 'UPDATE' && subresource === 'status' && group === GROUP && plural === 'podcertificaterequests',
    async validate(attributes, signal) {
      const { spec, status } = attributes.oldObject as unknown as PodCertificateRequest;
      if (sameJson(attributes.object?.['status'] ?? {}, status ?? {})) return;
      if (await maySign('sign', spec.signerName, authorizer, attributes, signal)) return;
      const why = `User "${attributes.user.name}" is not permitted to "sign" for signer "${spec.signerName}"`;
      throw invalidObject(`PodCertificateRequest.${GROUP}`, attributes.name, [forbiddenField('spec.signerName', why)]);
    },
  };
}

/** Writing a signer's trust bundle takes the right to `attest` for it (plugin/pkg/admission/certificates/ctbattest). */
export function trustBundleAttest(authorizer: Authorizer): AdmissionPlugin {
  // Labels count, since volumes select by them. Owners and finalizers are the garbage collector's.
  const content = (bundle: UnknownObject | null): object => ({
    spec: bundle?.['spec'] ?? {},
    labels: bundle?.metadata?.labels ?? {},
    annotations: bundle?.metadata?.annotations ?? {},
  });
  return {
    name: 'ClusterTrustBundleAttest',
    handles: (operation, { group, plural }) =>
      (operation === 'CREATE' || operation === 'UPDATE') && group === GROUP && plural === 'clustertrustbundles',
    async validate(attributes, signal) {
      const { signerName } = (attributes.object as unknown as ClusterTrustBundle).spec;
      if (signerName === undefined || sameJson(content(attributes.object), content(attributes.oldObject))) return;
      if (await maySign('attest', signerName, authorizer, attributes, signal)) return;
      const why = `user not permitted to attest for signerName "${signerName}"`;
      throw forbidden(`clustertrustbundles.${GROUP}`, attributes.name, why);
    },
  };
}

/** Nobody gets a certificate of the group that may do everything (plugin/pkg/admission/certificates/subjectrestriction). */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  handles: (operation, { group, plural }, subresource) =>
    operation === 'CREATE' && subresource === '' && isRequest(group, plural),
  async validate({ object, name }) {
    const { spec } = object as unknown as CertificateSigningRequest;
    if (spec.signerName !== CLIENT_SIGNER) return;
    const pem = Buffer.from(spec.request, 'base64').toString('latin1');
    const request = await readSigningRequest(pem).catch((error: unknown) => {
      throw forbidden(RESOURCE, name, `failed to parse CSR: ${errorText(error)}`);
    });
    if (request.subject.organizations?.includes('system:masters') === true)
      throw forbidden(RESOURCE, name, `use of ${CLIENT_SIGNER} signer with system:masters group is not allowed`);
  },
};

/** A signer's name stands for itself and, as `domain/*`, for all of its domain. */
async function maySign(
  verb: string,
  signerName: string,
  authorizer: Authorizer,
  { user }: AdmissionAttributes,
  signal: AbortSignal,
): Promise<boolean> {
  for (const name of [signerName, `${signerName.split('/')[0]}/*`]) {
    const { result } = await authorizer.authorize(
      {
        user,
        verb,
        isResourceRequest: true,
        group: GROUP,
        version: '*',
        resource: 'signers',
        subresource: '',
        name,
        namespace: '',
        path: '',
      },
      signal,
    );
    if (result === 'allow') return true;
  }
  return false;
}
