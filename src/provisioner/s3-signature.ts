import { createHash, createHmac } from 'node:crypto';

/** The keys of an S3 account. */
export interface S3Keys {
  readonly id: string;
  readonly secret: string;
  readonly sessionToken: string | undefined;
  readonly region: string;
}

/** A request whose URL is escaped by escapePart(), with the query's keys in order. */
interface S3Request {
  readonly method: string;
  readonly url: URL;
  /** SHA-256 of the body in hex; of an empty body unless set. */
  readonly bodyHash?: string | undefined;
  readonly nowMs: number;
}

/** The headers that sign a request (AWS Signature Version 4). */
export function signS3({ method, url, bodyHash = sha256(''), nowMs }: S3Request, keys: S3Keys): Record<string, string> {
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const headers: Record<string, string> = {
    host: url.host,
    'x-amz-content-sha256': bodyHash,
    'x-amz-date': time,
    ...(keys.sessionToken === undefined ? {} : { 'x-amz-security-token': keys.sessionToken }),
  };
  const names = Object.keys(headers).join(';');
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}`);
  const canonical = [method, url.pathname, url.search.slice(1), ...lines, '', names, bodyHash].join('\n');
  const scope = [time.slice(0, 8), keys.region, 's3', 'aws4_request'];
  const signed = ['AWS4-HMAC-SHA256', time, scope.join('/'), sha256(canonical)].join('\n');
  let key = Buffer.from(`AWS4${keys.secret}`);
  for (const part of [...scope, signed]) key = createHmac('sha256', key).update(part).digest();
  const fields = `Credential=${keys.id}/${scope.join('/')}, SignedHeaders=${names}, Signature=${key.toString('hex')}`;
  return { ...headers, authorization: `AWS4-HMAC-SHA256 ${fields}` };
}

/** Escapes a segment of a path or a value of a query as the signature wants it: all but RFC 3986's unreserved characters. */
export function escapePart(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (one) => `%${one.codePointAt(0)?.toString(16).toUpperCase()}`);
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
