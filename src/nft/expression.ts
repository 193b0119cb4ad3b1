/** Expressions of an nftables rule, shaped as libnftables-json(5) writes them. Only those that we use. */
export type Expression =
  | string
  | number
  | {
      readonly payload: {
        readonly protocol: 'ip' | 'ip6' | 'th' | 'icmpv6';
        readonly field: 'saddr' | 'daddr' | 'sport' | 'dport' | 'type';
      };
    }
  | { readonly meta: { readonly key: 'l4proto' | 'mark' | 'iifname' | 'oifname' | 'pkttype' } }
  | { readonly ct: { readonly key: 'state' | 'status' | 'direction' } }
  | { readonly ct: { readonly key: 'saddr'; readonly family: 'ip'; readonly dir: 'reply' } }
  | { readonly ct: { readonly key: 'proto-src'; readonly dir: 'reply' } }
  | { readonly fib: { readonly result: 'type'; readonly flags: readonly ('saddr' | 'daddr')[] } }
  | { readonly numgen: { readonly mode: 'random'; readonly mod: number; readonly offset: 0 } }
  | { readonly concat: readonly Expression[] }
  | { readonly prefix: { readonly addr: string; readonly len: number } }
  | { readonly range: readonly [number, number] }
  | { readonly set: readonly Expression[] }
  | { readonly '&': readonly [Expression, Expression] }
  | { readonly '|': readonly [Expression, Expression] }
  | { readonly '^': readonly [Expression, Expression] };

/** The families of tables that we make. */
export type Family = 'ip' | 'ip6';

/** The family of the tables that handle this address or network. */
export const tableFamily = (text: string): Family => (text.includes(':') ? 'ip6' : 'ip');

/** Source address of the packet. */
export const sourceAddress = (family: Family): Expression => ({ payload: { protocol: family, field: 'saddr' } });
/** Destination address of the packet. */
export const destinationAddress = (family: Family): Expression => ({ payload: { protocol: family, field: 'daddr' } });
/** `tcp`, `udp` or `sctp`. */
export const transportProtocol: Expression = { meta: { key: 'l4proto' } };
/** Destination port, whatever the transport. */
export const destinationPort: Expression = { payload: { protocol: 'th', field: 'dport' } };
/** The type of an ICMPv6 message, such as `nd-neighbor-solicit`. */
export const icmpv6Type: Expression = { payload: { protocol: 'icmpv6', field: 'type' } };
export const inputInterface: Expression = { meta: { key: 'iifname' } };
/** `host`, `broadcast` or `multicast`, by the frame's destination. */
export const packetType: Expression = { meta: { key: 'pkttype' } };
export const packetMark: Expression = { meta: { key: 'mark' } };
export const connectionState: Expression = { ct: { key: 'state' } };
/** `original` for packets from whoever made the connection, `reply` for the others. */
export const connectionDirection: Expression = { ct: { key: 'direction' } };
/** What has been done to the connection: `dnat` once its destination was translated. */
export const connectionStatus: Expression = { ct: { key: 'status' } };
/** Address and port that answer the connection, after all translation. */
export const answeringAddress: Expression = { ct: { key: 'saddr', family: 'ip', dir: 'reply' } };
export const answeringPort: Expression = { ct: { key: 'proto-src', dir: 'reply' } };
/** Kind of the source address as this host's routes see it: `local` is one of its own. */
export const sourceType: Expression = { fib: { result: 'type', flags: ['saddr'] } };
/** A random number from 0 to `below` - 1, drawn per packet. */
export const randomBelow = (below: number): Expression => ({ numgen: { mode: 'random', mod: below, offset: 0 } });
export const concat = (...parts: readonly Expression[]): Expression => ({ concat: parts });

/** An address, or a prefix written `10.0.0.0/8`. */
export function addressOrPrefix(text: string): Expression {
  const [addr = text, len] = text.split('/');
  return len === undefined ? addr : { prefix: { addr, len: Number(len) } };
}
