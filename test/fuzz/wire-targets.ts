import assert from 'node:assert/strict';
import { builtInDecoder, builtInEncoder } from '../../src/api/schema/load.ts';
import {
  answersIn,
  askedNames,
  encodeNames,
  encodeQuery,
  encodeReply,
  parseQuery,
} from '../../src/network/dns/packet.ts';
import { aged, cacheSeconds, fitted, layoutOf } from '../../src/network/dns/wire.ts';
import { ProtobufError } from '../../src/protobuf/protobuf-reader.ts';
import { command } from '../../src/store/command.ts';
import { SpdyFrameReader } from '../../src/wire/spdy/spdy-frame-reader.ts';
import { dataFrame, pingFrame, synStream } from '../../src/wire/spdy/spdy-frame.ts';
import type { Target } from './target.ts';

const texts = (...all: Buffer[]): string[] => all.map((bytes) => bytes.toString('latin1'));

const metadata = { name: 'a', labels: { b: 'c' }, creationTimestamp: '2026-01-01T00:00:00Z' };
const field = { type: 'number', default: { a: [1] }, maximum: 1.5 };
const schema = { properties: { a: { items: field }, b: { additionalProperties: field, anyOf: [{ not: field }] } } };
const container = { name: 'c', resources: { limits: { cpu: '1' } }, livenessProbe: { tcpSocket: { port: 'web' } } };

/** Decodes bytes as one kind; whatever is taken must be written and read again as the same. */
function objectTarget(definition: string, sample: Record<string, unknown>): Target {
  return {
    samples: texts(builtInEncoder().encode(definition, sample)),
    words: [],
    lengthMax: 3 << 20,
    run(input) {
      const object = builtInDecoder().decode(definition, input);
      const again = builtInDecoder().decode(definition, builtInEncoder().encode(definition, object));
      assert.equal(builtInEncoder().encode(definition, again).compare(builtInEncoder().encode(definition, object)), 0);
    },
    isRefusal: (error) => error instanceof ProtobufError,
  };
}

const put = {
  key: Buffer.from('k'),
  value: Buffer.from('v'),
  lease: 7n,
  prevKv: true,
  ignoreValue: false,
  ignoreLease: false,
};
const op = { requestPut: put, requestRange: undefined, requestDeleteRange: undefined, requestTxn: undefined };
const inner = { ...op, requestPut: undefined, requestTxn: { compare: [], success: [op], failure: [] } };

const storeProtobuf: Target = {
  samples: texts(
    command.encode({ id: 1, session: 2 ** 40, txn: { compare: [], success: [op, inner], failure: [inner] } }),
  ),
  words: [],
  lengthMax: 200_000,
  run: (input) => void command.encode(command.decode(input)),
  isRefusal: (error) => error instanceof ProtobufError,
};

const QUERY = encodeQuery(7, 'web.default.svc.cluster.local', 'A');
const SOA = { mname: 'ns.a', rname: 'root.a', serial: 1, refresh: 2, retry: 3, expire: 4, minimum: 5 };
const DNS_SAMPLES = texts(
  QUERY,
  encodeReply(
    { ...(parseQuery(QUERY) ?? assert.fail()), hasEdns: true },
    {
      rcode: 'NOERROR',
      isAuthoritative: true,
      answers: [
        { type: 'CNAME', name: 'a.b', ttl: 5, data: 'c.d' },
        { type: 'A', name: 'c.d', ttl: 9, data: '10.0.0.1' },
      ],
      authorities: [{ type: 'SOA', name: 'a', ttl: 30, data: SOA }],
    },
  ),
);

const dns: Target = {
  samples: DNS_SAMPLES,
  words: [],
  lengthMax: 65_535,
  run(input) {
    const query = parseQuery(input);
    if (query !== undefined) encodeReply(query, { rcode: 'NXDOMAIN', isAuthoritative: true, answers: [] });
    answersIn(input);
    const layout = layoutOf(input);
    if (layout === undefined) return;
    assert.ok(cacheSeconds(input, layout) >= 0);
    assert.equal(aged(input, layout, 3).length, input.length);
    assert.ok(fitted(input, 512).length <= 512, 'an answer is cut to what the client takes');
  },
};

const mdns: Target = {
  samples: texts(encodeQuery(0, 'photos.local', 'A'), encodeNames([['photos.local', '192.168.1.200']], 120)),
  words: [],
  lengthMax: 9000,
  run: (input) =>
    void encodeNames(
      askedNames(input).map((name) => [name, '192.168.1.200']),
      120,
    ),
};

const spdy: Target = {
  samples: texts(
    Buffer.concat([
      synStream(1, { a: 'b' }, true),
      dataFrame(1, Buffer.from('hello'), false),
      pingFrame(2),
      dataFrame(1, Buffer.alloc(0), true),
    ]),
  ),
  words: [],
  lengthMax: 100_000,
  /** The events are the same however the bytes are cut into packets. */
  run(input) {
    const heard = (parts: readonly Buffer[]): string => {
      const reader = new SpdyFrameReader();
      const events = parts.flatMap((part) => reader.read(part));
      return events
        .map((event) => (event.type === 'data' ? event.bytes.toString('hex') : JSON.stringify(event)))
        .join('');
    };
    const cut = (input[input.length >> 1] ?? 0) % (input.length + 1);
    assert.equal(heard([input.subarray(0, cut), input.subarray(cut)]), heard([input]));
  },
  isRefusal: (error) => error instanceof Error && /^(?:not a frame of SPDY|a control frame of)/.test(error.message),
};

/** Parsers of binary formats. */
export const WIRE_TARGETS = {
  'protobuf-pod': objectTarget('io.k8s.api.core.v1.Pod', {
    metadata,
    spec: { containers: [container, {}], volumes: [{ name: 'v', emptyDir: {} }], priority: -1 },
  }),
  'protobuf-definition': objectTarget(
    'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition',
    {
      spec: { versions: [{ name: 'v1', subresources: { status: {} }, schema: { openAPIV3Schema: schema } }] },
    },
  ),
  'protobuf-store': storeProtobuf,
  dns,
  mdns,
  spdy,
};
