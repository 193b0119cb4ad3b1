import { randomUUID } from 'node:crypto';
import type { UnknownObject } from '../../../api/objects.ts';
import { isKnownReason, StatusError } from '../../../api/status.ts';
import { beyondLimits } from '../../../api/json-limits.ts';
import type { ServedKind } from '../../registry/served-kind.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { parseJson } from '../../../api/exact-json.ts';

/** The question to a webhook (admission.k8s.io/v1 AdmissionReview). */
export interface Review {
  readonly apiVersion: string;
  readonly kind: 'AdmissionReview';
  readonly request: { readonly uid: string };
}

/** What a webhook has answered, checked. */
export interface Verdict {
  readonly isAllowed: boolean;
  /** A Status; its `code` and `message` say why not. */
  readonly result: Record<string, unknown>;
  readonly warnings: readonly string[];
  /** For the audit log. */
  readonly notes: readonly (readonly [key: string, value: string])[];
  /** JSON patch operations, not checked; undefined: none. */
  readonly patch: unknown;
}

const VERSIONS = ['v1', 'v1beta1'];

/** @param versions that the webhook takes, in its order. @throws Error */
export function reviewOf(request: AdmissionRequest, kind: ServedKind, versions: readonly string[]): Review {
  const version = versions.find((one) => VERSIONS.includes(one));
  if (version === undefined)
    throw new Error(
      'could not create admission objects: webhook does not accept known AdmissionReview versions (v1, v1beta1)',
    );
  const objects = { object: request.object(kind), oldObject: request.oldObject(kind) };
  return {
    kind: 'AdmissionReview',
    apiVersion: `admission.k8s.io/${version}`,
    request: { uid: randomUUID(), ...request.toJson(kind), ...objects },
  };
}

/** Reads the answer to a review. @throws Error what is wrong with it, in upstream's words */
export function verdictOf(review: Review, answer: Record<string, unknown>, isMutating: boolean): Verdict {
  const { response } = answer;
  const invalid = (why: string): Error => new Error(`received invalid webhook response: ${why}`);
  if (!isRecord(response)) throw invalid('webhook response was absent');
  const { uid = '', allowed, status, warnings, auditAnnotations, patch = '', patchType } = response;
  const isV1 = review.apiVersion === 'admission.k8s.io/v1';
  if (isV1 && uid !== review.request.uid)
    throw invalid(`expected response.uid=${JSON.stringify(review.request.uid)}, got ${JSON.stringify(uid)}`);
  if (isV1 && (answer['apiVersion'] !== review.apiVersion || answer['kind'] !== review.kind))
    throw invalid(
      `expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ${textOf(answer['apiVersion'])}, Kind=${textOf(answer['kind'])}`,
    );
  const hasPatch = typeof patch === 'string' && patch !== '';
  if (!isMutating && isV1 && hasPatch) throw invalid('validating webhook may not return response.patch');
  if (!isMutating && isV1 && patchType !== undefined)
    throw invalid('validating webhook may not return response.patchType');
  if (isMutating && isV1 && hasPatch && patchType === undefined)
    throw invalid('webhook returned response.patch but not response.patchType');
  if (isMutating && isV1 && !hasPatch && patchType !== undefined)
    throw invalid('webhook returned response.patchType but not response.patch');
  if (hasPatch && patchType !== undefined && patchType !== 'JSONPatch')
    throw new Error(`unsupported patch type ${JSON.stringify(patchType)}`);
  return {
    isAllowed: allowed === true,
    result: isRecord(status) ? status : {},
    warnings: Array.isArray(warnings) ? warnings.filter((one) => typeof one === 'string') : [],
    notes: Object.entries(isRecord(auditAnnotations) ? auditAnnotations : {}).map(([key, value]) => [
      key,
      textOf(value),
    ]),
    patch: isMutating && hasPatch ? decodePatch(patch) : undefined,
  };
}

function decodePatch(patch: string): unknown {
  const text = Buffer.from(patch, 'base64').toString('utf8');
  const beyond = beyondLimits(text);
  if (beyond !== null) throw new Error(`received undecodable patch in webhook response: ${beyond}`);
  try {
    return parseJson(text);
  } catch (error) {
    throw new Error('received undecodable patch in webhook response: it is no JSON', { cause: error });
  }
}

/** A webhook's own refusal as the client gets it (apiserver pkg/admission/plugin/webhook/errors). */
export function refusal(webhook: string, { result }: Verdict): StatusError {
  const { message, reason, details } = result;
  const code = Number(result['code'] ?? 0);
  const said = textOf(message) || textOf(reason);
  const denied = `admission webhook ${JSON.stringify(webhook)} denied the request`;
  return new StatusError(
    isKnownReason(reason) ? reason : 'Unknown',
    said === '' ? `${denied} without explanation` : `${denied}: ${said}`,
    { code: Math.max(code, 400), ...(isRecord(details) ? { details } : {}) },
  );
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

function isRecord(value: unknown): value is UnknownObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
