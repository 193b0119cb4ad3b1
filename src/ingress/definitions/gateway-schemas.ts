import { GATEWAY_GROUP } from '../gateway/gateway-objects.ts';
import {
  checked,
  choice,
  CONDITIONS,
  CONTROLLER,
  distinctSections,
  DOMAIN,
  DOMAIN_NAME,
  DOMAIN_PATH,
  GROUP,
  HOSTNAME,
  HOSTNAME_PATTERN,
  integer,
  keyedBy,
  KIND,
  list,
  LOCAL_REFERENCE,
  NAME,
  NAMESPACE,
  NOT_EMPTY,
  object,
  OPTIONS,
  PORT,
  QUALIFIED_NAME,
  reference,
  type Schema,
  statusByParent,
  STRING,
  text,
  union,
  withDefault,
} from './schema-parts.ts';

const SECRET = object(reference('', 'Secret'));
const ANY_REFERENCE = object({ ...LOCAL_REFERENCE, namespace: NAMESPACE });
const ROUTE_KINDS = list(object({ group: withDefault(GROUP, GATEWAY_GROUP), 'kind!': KIND }), 8);
const SELECTOR: Schema = {
  ...object({
    matchLabels: { type: 'object', additionalProperties: STRING },
    matchExpressions: list(object({ 'key!': STRING, 'operator!': STRING, values: list(STRING) })),
  }),
  'x-kubernetes-map-type': 'atomic',
};

/** A choice of namespaces. The last way to choose is the default. */
function namespaces(...ways: string[]): Schema {
  const from = ways.at(-1);
  return withDefault(object({ from: withDefault(choice(...ways), from), selector: SELECTOR }), { from });
}

/** A status whose conditions of these types wait for a controller. */
function status(types: readonly string[], fields: Readonly<Record<string, Schema>>): Schema {
  const waiting = {
    status: 'Unknown',
    reason: 'Pending',
    message: 'Waiting for controller',
    lastTransitionTime: '1970-01-01T00:00:00Z',
  };
  const conditions = types.map((type) => ({ type, ...waiting }));
  return withDefault(object({ conditions: withDefault(CONDITIONS, conditions), ...fields }), { conditions });
}

function address(value: Readonly<Record<string, Schema>>): Schema {
  const type = withDefault(text(1, 253, `^Hostname|IPAddress|NamedAddress|${DOMAIN_PATH}$`), 'IPAddress');
  const isIp = { enum: ['IPAddress'] };
  return {
    ...object({ type, ...value }, [
      `self.type != 'Hostname' || !has(self.value) || self.value.matches(r'${HOSTNAME_PATTERN}')`,
      'the value must be a hostname',
    ]),
    oneOf: [
      { properties: { type: isIp, value: { anyOf: [{ format: 'ipv4' }, { format: 'ipv6' }] } } },
      { properties: { type: { not: isIp } } },
    ],
  };
}

function labelled(map: Schema): Schema {
  return checked(map, [
    `self.all(key, key.matches(r'^(${DOMAIN}/)?${QUALIFIED_NAME}$') && size(key.split('/')[0]) < 253)`,
    'each key must be a name of up to 63 characters, with or without a domain and a slash before it',
  ]);
}

const LISTENER = object(
  {
    'name!': DOMAIN_NAME,
    hostname: HOSTNAME,
    'port!': PORT,
    'protocol!': text(1, 255, String.raw`^[a-zA-Z0-9]([-a-zA-Z0-9]*[a-zA-Z0-9])?$|${DOMAIN}\/[A-Za-z0-9]+$`),
    tls: object(
      {
        mode: withDefault(choice('Terminate', 'Passthrough'), 'Terminate'),
        certificateRefs: list(SECRET, 64),
        options: OPTIONS,
      },
      [
        "self.mode != 'Terminate' || has(self.certificateRefs) && size(self.certificateRefs) > 0 || has(self.options) && size(self.options) > 0",
        'the mode Terminate needs certificateRefs or options',
      ],
    ),
    allowedRoutes: withDefault(object({ namespaces: namespaces('All', 'Selector', 'Same'), kinds: ROUTE_KINDS }), {
      namespaces: { from: 'Same' },
    }),
  },
  ["!has(self.tls) || !(self.protocol in ['HTTP', 'TCP', 'UDP'])", 'HTTP, TCP and UDP take no tls'],
  ["!has(self.tls) || self.protocol != 'HTTPS' || self.tls.mode == 'Terminate'", 'HTTPS needs the mode Terminate'],
  ["has(self.tls) || self.protocol != 'TLS'", 'the protocol TLS needs tls with a mode'],
  ["!has(self.hostname) || !(self.protocol in ['TCP', 'UDP'])", 'TCP and UDP take no hostname'],
);
const LISTENERS = checked(list(LISTENER, 64, { ...NOT_EMPTY, ...keyedBy('name') }), [
  'self.all(a, self.exists_one(b, a.port == b.port && a.protocol == b.protocol && has(a.hostname) == has(b.hostname) && (!has(a.hostname) || a.hostname == b.hostname)))',
  'listeners must differ in port, protocol or hostname',
]);
const LISTENER_STATUSES = list(
  object({
    'name!': DOMAIN_NAME,
    supportedKinds: ROUTE_KINDS,
    'attachedRoutes!': integer(),
    'conditions!': CONDITIONS,
  }),
  64,
  keyedBy('name'),
);
const CLIENT_CHECK = object({
  validation: object({
    'caCertificateRefs!': list(ANY_REFERENCE, 16, NOT_EMPTY),
    mode: withDefault(choice('AllowValidOnly', 'AllowInsecureFallback'), 'AllowValidOnly'),
  }),
});

const GATEWAY = object({
  'gatewayClassName!': NAME,
  'listeners!': LISTENERS,
  addresses: checked(list(address({ value: text(undefined, 253) }), 16), [
    "self.all(a, !(a.type in ['IPAddress', 'Hostname']) || !has(a.value) || self.exists_one(b, a.type == b.type && has(b.value) && a.value == b.value))",
    'an address may appear once',
  ]),
  allowedListeners: object({ namespaces: namespaces('All', 'Selector', 'Same', 'None') }),
  infrastructure: object({
    labels: labelled({
      type: 'object',
      maxProperties: 8,
      additionalProperties: text(0, 63, '^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$'),
    }),
    annotations: labelled(OPTIONS),
    parametersRef: object(LOCAL_REFERENCE),
  }),
  tls: object({
    backend: object({ clientCertificateRef: SECRET }),
    frontend: object({
      'default!': CLIENT_CHECK,
      perPort: list(object({ 'port!': PORT, 'tls!': CLIENT_CHECK }), 64, keyedBy('port')),
    }),
  }),
});

const BACKEND_CHECK = object(
  {
    'hostname!': DOMAIN_NAME,
    caCertificateRefs: list(object(LOCAL_REFERENCE), 8),
    wellKnownCACertificates: text(1, 253, `^(System|(${DOMAIN}/${QUALIFIED_NAME}))$`),
    subjectAltNames: list(
      object(
        {
          'type!': choice('Hostname', 'URI'),
          hostname: HOSTNAME,
          uri: text(1, 253, String.raw`^(([^:/?#]+):)(//([^/?#]*))([^?#]*)(\?([^#]*))?(#(.*))?`),
        },
        ...union({ Hostname: 'hostname', URI: 'uri' }),
      ),
      5,
    ),
  },
  [
    '(has(self.caCertificateRefs) && size(self.caCertificateRefs) > 0) != has(self.wellKnownCACertificates)',
    'exactly one of caCertificateRefs and wellKnownCACertificates must be set',
  ],
);

/** The fields `spec` and `status` of each kind that is no route. */
export const GATEWAY_SCHEMAS = {
  GatewayClass: {
    'spec!': object({
      'controllerName!': checked(CONTROLLER, ['self == oldSelf', 'the controller cannot be changed']),
      description: text(undefined, 64),
      parametersRef: ANY_REFERENCE,
    }),
    status: status(['Accepted'], { supportedFeatures: list(object({ 'name!': STRING }), 64, keyedBy('name')) }),
  },
  Gateway: {
    'spec!': GATEWAY,
    status: status(['Accepted', 'Programmed'], {
      addresses: list(address({ 'value!': NAME }), 16),
      attachedListenerSets: integer(),
      listeners: LISTENER_STATUSES,
    }),
  },
  ListenerSet: {
    'spec!': object({ 'parentRef!': object(reference(GATEWAY_GROUP, 'Gateway')), 'listeners!': LISTENERS }),
    status: status(['Accepted', 'Programmed'], { listeners: LISTENER_STATUSES }),
  },
  ReferenceGrant: {
    'spec!': object({
      'from!': list(object({ 'group!': GROUP, 'kind!': KIND, 'namespace!': NAMESPACE }), 16, NOT_EMPTY),
      'to!': list(object({ 'group!': GROUP, 'kind!': KIND, name: NAME }), 16, NOT_EMPTY),
    }),
  },
  BackendTLSPolicy: {
    'spec!': object({
      'targetRefs!': checked(
        list(object({ ...LOCAL_REFERENCE, sectionName: DOMAIN_NAME }), 16, NOT_EMPTY),
        distinctSections('a.group == b.group && a.kind == b.kind && a.name == b.name'),
      ),
      'validation!': BACKEND_CHECK,
      options: OPTIONS,
    }),
    status: statusByParent('ancestors', 'ancestorRef', 16),
  },
};
