import { LOCAL_NAMES, SHARE_WITH } from '../../src/api/load-balancer.ts';
import { NETWORKS } from '../../src/api/network-attachment.ts';
import { COPY_AFTER, COPY_ASKED, COPY_BEFORE, COPY_FROM, COPY_SCHEDULE } from '../../src/api/volume-copies.ts';
import {
  ALWAYS_MET,
  FOLLOWED,
  HARMLESS_DIRECTIVES,
  NGINX_PREFIX,
} from '../../src/ingress/annotations/annotation-table.ts';
import { markdownTable } from './markdown-table.ts';

type Row = readonly [name: string, on: string, example: string, effect: string];

/** The annotations that owners write. Those that Bramble's parts write for each other are left out. */
const OWN: readonly Row[] = [
  [COPY_SCHEDULE, 'claim', 'nightly', 'Backs the volume up each night, or by a cron schedule.'],
  [COPY_ASKED, 'claim', '2026-12-24', 'Each new value asks for one backup now. `bramble claim copy` sets it.'],
  [
    COPY_FROM,
    'new claim',
    'photos@3f2a91bc',
    'Begins with a backup of this claim of the same namespace: the latest, or the one behind `@`.',
  ],
  [COPY_BEFORE, 'pod', 'pg_dumpall >/data/dump.sql', "A command for the pod's shell before its volumes are backed up."],
  [COPY_AFTER, 'pod', 'rm /data/dump.sql', 'A command for afterwards.'],
  [
    LOCAL_NAMES,
    'LoadBalancer Service',
    'tv.local, films.local',
    'Names that are announced to the home. The default is `NAME.local`.',
  ],
  [NETWORKS, 'pod', 'home', "Asks for [an interface on the home's link](network.md#a-pod-on-the-homes-link)."],
  [SHARE_WITH, 'Ingress', 'auth, blog', 'These namespaces may add paths and certificates to its hosts. `*` is all.'],
  [SHARE_WITH, 'Service', 'blog', 'Routes of these namespaces may reach it through an ExternalName Service.'],
  [
    'metallb.io/loadBalancerIPs',
    'LoadBalancer Service',
    '192.168.1.53',
    'Asks for this address, as `spec.loadBalancerIP` and `kube-vip.io/loadbalancerIPs` do.',
  ],
  ['metallb.io/allow-shared-ip', 'LoadBalancer Service', 'dns', 'Services with the same value may share an address.'],
  ['metallb.io/address-pool', 'LoadBalancer Service', 'guests', 'Takes the address from the pool of this name.'],
];

const code = (text: string): string => `\`${text}\``;
const codes = (all: readonly string[]): string => all.map(code).join(', ');

/** docs/annotations.md. */
export function annotationsPage(): string {
  const own = OWN.map(([name, on, example, effect]) => [code(name), on, code(example), effect]);
  const followed = Object.entries(FOLLOWED).map(([name, { example, effect, isGuard }]) => [
    code(name),
    code(example),
    effect,
    isGuard === true ? 'closes' : 'ignored',
  ]);
  return `# Annotations

<!-- Written by \`npm run reference\` from src/ingress/annotations/annotation-table.ts and scripts/reference/annotations-page.ts. -->

## Claims, pods and Services

${markdownTable(['annotation', 'on', 'example', 'effect'], own)}
MetalLB's older prefix \`metallb.universe.tf/\` works too.

## Ingresses

Bramble reads these annotations of ingress-nginx, each with the prefix \`${NGINX_PREFIX}\`. The last column says what comes of a value
that cannot be followed: the Ingress's paths answer 503 (**closes**), or the annotation is **ignored**. An Event says so either way.
An HTTPRoute or GRPCRoute takes the guards among them: source ranges, \`auth-*\` and \`satisfy\`. [Ingress](ingress.md) has examples.

${markdownTable(['annotation', 'example', 'effect', 'bad value'], followed)}
URLs and headers may hold the variables \`$scheme\`, \`$host\`, \`$http_host\`, \`$request_uri\`, \`$escaped_request_uri\`, \`$uri\`, \`$args\`,
\`$request_method\` and \`$remote_addr\`.

### Not needed

Bodies of any size are streamed, WebSockets pass, and a login service is asked each time. So these change nothing and cause no Event:
${codes(ALWAYS_MET)}.

### Snippets

A snippet is never run. One that holds only the following directives is ignored, with an Event:
${codes(HARMLESS_DIRECTIVES)}.

Any other snippet might refuse clients, so it closes the Ingress's paths. A \`server-snippet\` closes all paths that its namespace has on
the Ingress's hosts. An \`auth-snippet\` that only sets \`X-Forwarded-*\` or \`X-Original-*\` headers is fine, since those are always sent.

### All others

An annotation that may be a guard closes the Ingress's paths, whichever controller it is for: \`auth-tls-*\`, ModSecurity, Traefik's
\`router.middlewares\`, Kong's \`plugins\`, HAProxy's \`allow-list\` and the like. Replace it with one of the table, or remove it. Every other
annotation of an Ingress controller is ignored, with an Event.
`;
}
