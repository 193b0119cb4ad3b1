import * as dns from 'dns-packet';

/** DNS messages as we make and read them. The one file that knows dns-packet. */
export type DnsRecord =
  | {
      readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR' | 'NS';
      readonly name: string;
      readonly ttl: number;
      readonly data: string;
    }
  | { readonly type: 'TXT'; readonly name: string; readonly ttl: number; readonly data: string }
  | {
      readonly type: 'SRV';
      readonly name: string;
      readonly ttl: number;
      readonly data: {
        readonly priority: number;
        readonly weight: number;
        readonly port: number;
        readonly target: string;
      };
    }
  | {
      readonly type: 'SOA';
      readonly name: string;
      readonly ttl: number;
      readonly data: {
        readonly mname: string;
        readonly rname: string;
        readonly serial: number;
        readonly refresh: number;
        readonly retry: number;
        readonly expire: number;
        readonly minimum: number;
      };
    };

/** RFC 1035 section 4.1.1. */
const RCODES = { NOERROR: 0, FORMERR: 1, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const;
export type Rcode = keyof typeof RCODES;

/** One question of a client. */
export interface Query {
  readonly id: number;
  /** As asked, without the last dot. */
  readonly name: string;
  /** `A`, `SRV`, or `UNKNOWN_65` for what we have no name for. */
  readonly type: string;
  readonly class: string;
  /** 0: a plain query. */
  readonly opcode: number;
  readonly isRecursionDesired: boolean;
  readonly hasEdns: boolean;
  /** The largest UDP answer that the client takes, in bytes. */
  readonly udpBytesMax: number;
}

/** What is answered. */
export interface Reply {
  readonly rcode: Rcode;
  readonly isAuthoritative: boolean;
  readonly answers: readonly DnsRecord[];
  readonly authorities?: readonly DnsRecord[];
  readonly additionals?: readonly DnsRecord[];
}

/** Without EDNS0 (RFC 1035 section 4.2.1). */
const UDP_BYTES_PLAIN = 512;
/** With it, whatever the client says: what passes every network unfragmented (DNS flag day 2020). */
const UDP_BYTES_MAX = 1232;

/** Reads a query; undefined for a response, garbage, or another number of questions than one. */
export function parseQuery(bytes: Buffer): Query | undefined {
  const packet = decode(bytes);
  const [question, second] = packet?.questions ?? [];
  if (packet?.type !== 'query' || question === undefined || second !== undefined) return undefined;
  const edns = packet.additionals?.find((record) => record.type === 'OPT');
  const advertised = edns?.type === 'OPT' ? edns.udpPayloadSize : UDP_BYTES_PLAIN;
  return {
    id: packet.id ?? 0,
    name: question.name === '.' ? '' : question.name,
    type: question.type,
    class: question.class ?? 'IN',
    opcode: (bytes.readUInt16BE(2) >>> 11) & 15,
    isRecursionDesired: packet.flag_rd,
    hasEdns: edns !== undefined,
    udpBytesMax: Math.min(Math.max(UDP_BYTES_PLAIN, advertised), UDP_BYTES_MAX),
  };
}

function decode(bytes: Buffer): dns.DecodedPacket | undefined {
  try {
    return dns.decode(bytes);
  } catch {
    return undefined;
  }
}

/** The whole answer, however long; for UDP it may have to be cut (wire.ts). */
export function encodeReply(query: Query, reply: Reply): Buffer {
  const flags =
    (reply.isAuthoritative ? dns.AUTHORITATIVE_ANSWER : 0) |
    (query.isRecursionDesired ? dns.RECURSION_DESIRED : 0) |
    dns.RECURSION_AVAILABLE |
    RCODES[reply.rcode];
  const edns: dns.OptAnswer[] = query.hasEdns
    ? [
        {
          type: 'OPT',
          name: '.',
          udpPayloadSize: UDP_BYTES_MAX,
          extendedRcode: 0,
          ednsVersion: 0,
          flags: 0,
          flag_do: false,
          options: [],
        },
      ]
    : [];
  return dns.encode({
    type: 'response',
    id: query.id,
    flags,
    questions: [
      {
        name: query.name === '' ? '.' : query.name,
        type: query.type as dns.RecordType,
        class: query.class as dns.RecordClass,
      },
    ],
    answers: reply.answers.map(toAnswer),
    authorities: (reply.authorities ?? []).map(toAnswer),
    additionals: [...(reply.additionals ?? []).map(toAnswer), ...edns],
  });
}

/** A query of ours to an upstream resolver. */
export function encodeQuery(id: number, name: string, type: 'A' | 'AAAA'): Buffer {
  return dns.encode({ type: 'query', id, flags: dns.RECURSION_DESIRED, questions: [{ name, type }] });
}

/** The answer section of a response, as far as it is addresses and aliases. */
export function answersIn(response: Buffer): DnsRecord[] {
  return (decode(response)?.answers ?? []).flatMap((answer) => {
    if (answer.type !== 'A' && answer.type !== 'AAAA' && answer.type !== 'CNAME') return [];
    return [{ type: answer.type, name: answer.name, ttl: answer.ttl ?? 0, data: answer.data }];
  });
}

/** Names whose address a multicast query asks for (RFC 6762 section 6). */
export function askedNames(bytes: Buffer): readonly string[] {
  const packet = decode(bytes);
  if (packet?.type !== 'query') return [];
  return (packet.questions ?? []).flatMap(({ name, type }) =>
    ['A', 'AAAA', 'ANY'].includes(type) ? name.toLowerCase() : [],
  );
}

/** RFC 6762 section 6.7: a plain resolver cannot tell that a name has moved, so it must ask again soon. */
const ONE_SHOT_TTL_SECONDS = 10;

/**
 * The answer to a multicast query from another port than 5353, as Android sends them: a plain DNS answer with the query's id and
 * questions (RFC 6762 section 6.7). A question for an IPv6 address gets one without records, so that the phone does not wait.
 */
export function encodeOneShotAnswer(query: Buffer, names: ReadonlyMap<string, string>): Buffer {
  const { id, questions: all = [] } = dns.decode(query);
  const questions = all.slice(0, 4);
  const answers = questions.flatMap(({ name, type }): dns.Answer[] => {
    const data = names.get(name.toLowerCase());
    return data === undefined || !['A', 'ANY'].includes(type)
      ? []
      : [{ type: 'A', name, ttl: ONE_SHOT_TTL_SECONDS, data }];
  });
  return dns.encode({ type: 'response', id, flags: dns.AUTHORITATIVE_ANSWER, questions, answers });
}

/** Tells all who listen where names are; with a time to live of 0, that they are gone (RFC 6762 sections 10.1 and 10.2). */
export function encodeNames(names: readonly (readonly [name: string, address: string])[], ttl: number): Buffer {
  const answers = names.map(([name, data]): dns.Answer => ({ type: 'A', name, ttl, data, flush: true }));
  // So that nobody waits for an IPv6 address (section 6.1).
  const additionals = names.map(([name]): dns.Answer => ({
    type: 'NSEC',
    name,
    ttl,
    data: { nextDomain: name, rrtypes: ['A'] },
    flush: true,
  }));
  return dns.encode({ type: 'response', id: 0, flags: dns.AUTHORITATIVE_ANSWER, answers, additionals });
}

function toAnswer(record: DnsRecord): dns.Answer {
  const { name, ttl } = record;
  switch (record.type) {
    case 'SRV':
      return { type: 'SRV', name, ttl, data: { ...record.data } };
    case 'SOA':
      return { type: 'SOA', name, ttl, data: { ...record.data } };
    case 'TXT':
      return { type: 'TXT', name, ttl, data: record.data };
    default:
      return { type: record.type, name, ttl, data: record.data };
  }
}
