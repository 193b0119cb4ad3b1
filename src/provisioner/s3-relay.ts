import type { IncomingMessage, ServerResponse } from 'node:http';
import { readText } from './board-request.ts';
import { passOn, pick, send } from './relay-request.ts';
import { end, FILE_BYTES_MAX, isListing, LIST, placeOf, type RestExchange } from './rest-folder.ts';
import { CopyError } from './restic.ts';
import { escapePart, type S3Keys, signS3 } from './s3-signature.ts';

/** A repository in a bucket. */
interface Bucket {
  /** `https://host/bucket` */
  readonly url: string;
  /** The repository's folder in the bucket. */
  readonly prefix: string;
  readonly keys: S3Keys;
}

const FIRST_REGION = 'us-east-1';
const AMAZON = 's3.amazonaws.com';

/**
 * Answers restic's REST protocol from a repository in an S3 bucket, in the layout that restic's own S3 backend has.
 *
 * @param location `s3:https://host/bucket/folder` or `s3:host/bucket/folder`
 * @throws CopyError without keys
 */
export async function s3Relay(
  location: string,
  environment: Readonly<Record<string, string>>,
): Promise<(exchange: RestExchange) => Promise<void>> {
  const bucket = await openBucket(location, environment);
  return async ({ request, response, path }) => {
    const key = `${bucket.prefix}/${placeOf(path)}`;
    if (isListing(path)) return request.method === 'GET' ? list(bucket, `${key}/`, response) : end(response, 405);
    const url = new URL(`${bucket.url}/${key.split('/').map(escapePart).join('/')}`);
    const { method = '' } = request;
    if (method === 'GET' || method === 'HEAD')
      return passOn(await ask(bucket, { method, url, headers: pick(request.headers, ['range']) }), response);
    if (method === 'DELETE') return confirm(await ask(bucket, { method, url }), response);
    if (method !== 'POST') return end(response, 405);
    if (!(Number(request.headers['content-length']) <= FILE_BYTES_MAX)) return end(response, 413);
    // A file's name is the hash of its bytes, so the bucket proves that it has them whole.
    const headers = pick(request.headers, ['content-length']);
    return confirm(await ask(bucket, { method: 'PUT', url, headers, body: request, bodyHash: path.name }), response);
  };
}

async function openBucket(location: string, environment: Readonly<Record<string, string>>): Promise<Bucket> {
  const [, scheme = 'https', host = '', name = '', prefix = ''] =
    /^s3:(?:(https?):)?(?:\/\/)?([^/]+)\/([^/]+)\/+(.+)$/.exec(location) ?? [];
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: sessionToken } = environment;
  if (host === '') throw new CopyError('an S3 repository is written s3:https://HOST/BUCKET');
  if (id === undefined || secret === undefined)
    throw new CopyError('an S3 repository needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the Secret');
  const first = {
    url: `${scheme}://${host}/${name}`,
    prefix,
    keys: { id, secret, sessionToken, region: FIRST_REGION },
  };
  const region = environment['AWS_DEFAULT_REGION'] ?? (await regionOf(first));
  const url = host === AMAZON ? `${scheme}://s3.${region}.amazonaws.com/${name}` : first.url;
  return { url, prefix, keys: { ...first.keys, region } };
}

/** Asks the bucket, as restic does. One that refuses the question mostly names its region in the refusal. */
async function regionOf(bucket: Bucket): Promise<string> {
  const url = new URL(`${bucket.url}?location=`);
  const ofHost = /^s3[.-](?:dualstack\.)?([a-z0-9-]+)\.(?:amazonaws|backblazeb2|wasabisys)\.com$/.exec(
    url.hostname,
  )?.[1];
  if (ofHost !== undefined) return ofHost;
  const answer = await ask(bucket, { method: 'GET', url });
  const text = await readText(answer);
  const [told = pick(answer.headers, ['x-amz-bucket-region'])['x-amz-bucket-region']] = [
    ...valuesOf(text, 'LocationConstraint'),
    ...valuesOf(text, 'Region'),
  ];
  return told === 'EU' ? 'eu-west-1' : told || FIRST_REGION;
}

interface Question {
  readonly method: string;
  readonly url: URL;
  readonly headers?: Record<string, string>;
  readonly body?: IncomingMessage;
  readonly bodyHash?: string;
}

async function ask({ keys }: Bucket, { method, url, headers, body, bodyHash }: Question): Promise<IncomingMessage> {
  const signature = signS3({ method, url, bodyHash, nowMs: Date.now() }, keys);
  return send(url, { method, headers: { ...headers, ...signature } }, body);
}

/** restic takes 200 alone for success, and S3 answers a delete with 204. */
async function confirm(answer: IncomingMessage, response: ServerResponse): Promise<void> {
  const [status = 502, text] = [answer.statusCode, await readText(answer)];
  return status < 300 ? end(response, 200) : end(response, status, valuesOf(text, 'Message')[0]);
}

/** Writes the listing page by page. A failure breaks the connection: restic must never take a part for the whole. */
async function list(bucket: Bucket, prefix: string, response: ServerResponse): Promise<void> {
  response.setHeader('Content-Type', LIST);
  let [next, separator] = ['', '['];
  do {
    const from = next === '' ? '' : `continuation-token=${escapePart(next)}&`;
    const url = new URL(`${bucket.url}?${from}list-type=2&prefix=${escapePart(prefix)}`);
    const answer = await ask(bucket, { method: 'GET', url });
    const text = await readText(answer);
    if (answer.statusCode !== 200 || !text.includes('</ListBucketResult>'))
      throw new CopyError(`the bucket lists nothing: ${valuesOf(text, 'Message')[0] ?? answer.statusCode}`);
    for (const entry of valuesOf(text, 'Contents')) {
      const name = /[0-9a-f]{64}$/.exec(valuesOf(entry, 'Key')[0] ?? '')?.[0];
      if (name === undefined) continue;
      response.write(separator + JSON.stringify({ name, size: Number(valuesOf(entry, 'Size')[0]) }));
      separator = ',';
    }
    const isCut = valuesOf(text, 'IsTruncated')[0] === 'true';
    next = isCut ? (valuesOf(text, 'NextContinuationToken')[0] ?? '').replaceAll('&amp;', '&') : '';
    if (isCut && next === '') throw new CopyError('the bucket does not know ListObjectsV2');
  } while (next !== '');
  response.end(separator === '[' ? '[]' : ']');
}

/** The contents of the XML elements of this name. */
function valuesOf(xml: string, name: string): readonly string[] {
  return [...xml.matchAll(new RegExp(`<${name}(?: [^>]*)?>(.*?)</${name}>`, 'gs'))].map(([, value = '']) => value);
}
