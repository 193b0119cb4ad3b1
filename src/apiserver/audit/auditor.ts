import type { UserInfo } from '../authentication/authenticator.ts';
import type { AuthorizationAttributes } from '../authorization/authorizer.ts';
import type { Exchange } from '../exchange.ts';
import type { AuditLog } from './audit-log.ts';
import { type AuditConfig, auditConfig, type AuditPolicy, type Stage } from './policy.ts';
import { parseJson } from '../../api/exact-json.ts';

/** A body that is bigger is left out, as upstream's truncating backend does. */
const BODY_BYTES_MAX = 100 * 1024;

/** One request on its way, as the log tells of it. */
export interface AuditRecord {
  /** Notes something that is not in the request: who decided, what a policy found. */
  annotate(key: string, value: string): void;
  /** The request goes on as somebody else. */
  impersonate(user: UserInfo): void;
  /** The answer has begun; written of watches, which take long. */
  started(): void;
  /** The answer is over. */
  complete(): void;
}

/** Writes down what the policy asks for about each request (audit.k8s.io/v1). */
export class Auditor {
  readonly #policy: AuditPolicy;
  readonly #log: Pick<AuditLog, 'write'>;
  readonly #nowMs: () => number;

  constructor(policy: AuditPolicy, log: Pick<AuditLog, 'write'>, nowMs: () => number) {
    this.#policy = policy;
    this.#log = log;
    this.#nowMs = nowMs;
  }

  /** Notes a request that was refused because nobody knows its user. */
  refuse(
    exchange: Exchange,
    request: AuthorizationAttributes,
    { address, certificate }: { readonly address: string; readonly certificate: unknown },
  ): void {
    const { level, omitStages } = auditConfig(this.#policy, request);
    if (level === 'None' || omitStages.includes('ResponseStarted')) return;
    const now = micros(this.#nowMs());
    const message = shownBy(exchange, certificate !== undefined);
    this.#log.write({
      ...eventOf(exchange, request, address),
      user: {},
      level,
      stage: 'ResponseStarted',
      responseStatus: { metadata: {}, message, code: 401 },
      requestReceivedTimestamp: now,
      stageTimestamp: now,
    });
  }

  /** Undefined: nothing is written of this request. */
  begin(exchange: Exchange, request: AuthorizationAttributes, address: string): AuditRecord | undefined {
    const config = auditConfig(this.#policy, request);
    if (config.level === 'None') return undefined;
    const event = eventOf(exchange, request, address);
    const annotations: Record<string, string> = {};
    const received = micros(this.#nowMs());
    const write = (stage: Stage, more: object = {}): void => {
      if (config.omitStages.includes(stage)) return;
      const notes = Object.keys(annotations).length === 0 ? {} : { annotations: { ...annotations } };
      const times = { requestReceivedTimestamp: received, stageTimestamp: micros(this.#nowMs()) };
      this.#log.write({ ...event, level: config.level, stage, ...more, ...times, ...notes });
    };
    exchange.bodies = { hasResponse: config.level === 'RequestResponse' };
    write('RequestReceived');
    return {
      annotate: (key, value) => {
        annotations[key] = value;
      },
      impersonate: (user) => Object.assign(event, { impersonatedUser: userOf(user) }),
      started: () => {
        if (request.verb === 'watch')
          write('ResponseStarted', { responseStatus: { metadata: {}, code: exchange.response.statusCode } });
      },
      complete: () => write('ResponseComplete', answerOf(exchange, config, event)),
    };
  }
}

/** Which credential a refused request has shown. */
function shownBy({ headers, query }: Exchange, hasCertificate: boolean): string {
  const [scheme = '', ...rest] = (headers.authorization ?? '').trim().split(' ');
  const shown = [
    ...(['basic', 'bearer'].includes(scheme.toLowerCase()) && rest.length > 0 ? [scheme.toLowerCase()] : []),
    ...(query.get('access_token') ? ['access_token'] : []),
    ...(hasCertificate ? ['x509'] : []),
  ];
  return shown.length === 0
    ? 'Authentication failed, no credentials provided'
    : `Authentication failed, attempted: ${shown.join(', ')}`;
}

function eventOf(exchange: Exchange, request: AuthorizationAttributes, address: string): Record<string, unknown> {
  const { isResourceRequest, verb, group, version, resource, subresource, namespace, name, user } = request;
  const forwarded = String(exchange.headers['x-forwarded-for'] ?? '').split(',');
  const objectRef = { resource, namespace, name, apiGroup: group, apiVersion: version, subresource };
  return {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    auditID: exchange.response.getHeader('audit-id'),
    requestURI: exchange.request.url,
    verb,
    user: userOf(user),
    sourceIPs: [...forwarded.map((one) => one.trim()), address].filter((one) => one !== ''),
    userAgent: exchange.headers['user-agent'] ?? '',
    ...(isResourceRequest
      ? { objectRef: Object.fromEntries(Object.entries(objectRef).filter(([, value]) => value !== '')) }
      : {}),
  };
}

function userOf({ name, uid, groups, extra }: UserInfo): object {
  return { username: name, ...(uid ? { uid } : {}), groups, ...(extra === undefined ? {} : { extra }) };
}

function answerOf(
  exchange: Exchange,
  { level, omitManagedFields }: AuditConfig,
  event: Record<string, unknown>,
): object {
  const { request, response } = exchange.bodies ?? {};
  const [asked, answered] = [objectOf(request, omitManagedFields), objectOf(response, omitManagedFields)];
  const code = exchange.response.statusCode;
  const { status, message, reason, details } = answered?.['kind'] === 'Status' ? answered : {};
  const responseStatus = JSON.parse(JSON.stringify({ metadata: {}, status, message, reason, details, code })) as object;
  // Only the body says the name of a new object.
  const reference = event['objectRef'] as { name?: string } | undefined;
  const { name } = (asked?.['metadata'] ?? {}) as { name?: unknown };
  if (reference !== undefined && reference.name === undefined && typeof name === 'string') reference.name = name;
  return {
    responseStatus,
    ...(level === 'Metadata' || asked === undefined ? {} : { requestObject: asked }),
    ...(level !== 'RequestResponse' || answered === undefined ? {} : { responseObject: answered }),
  };
}

function objectOf(body: Buffer | undefined, omitManagedFields: boolean): Record<string, unknown> | undefined {
  if (body === undefined || body.length > BODY_BYTES_MAX) return undefined;
  try {
    const object: unknown = parseJson(body.toString());
    if (typeof object !== 'object' || object === null) return undefined;
    const { metadata } = object as { metadata?: Record<string, unknown> };
    if (omitManagedFields && metadata !== undefined) delete metadata['managedFields'];
    return object as Record<string, unknown>;
  } catch {
    return undefined; // protobuf, YAML
  }
}

/** RFC 3339 with six decimals (MicroTime). */
function micros(nowMs: number): string {
  return new Date(nowMs).toISOString().replace('Z', '000Z');
}
