import {
  type Check,
  checked,
  choice,
  distinctSections,
  DOMAIN_NAME,
  HOSTNAME,
  integer,
  keyedBy,
  list,
  LOCAL_REFERENCE,
  NOT_EMPTY,
  object,
  PARENT,
  PORT,
  reference,
  type Schema,
  SET,
  statusByParent,
  STRING,
  text,
  union,
  withDefault,
} from './schema-parts.ts';

const RULES_MAX = 16;
const MATCHES_MAX = 128;
const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH'];
const ROOT = { type: 'PathPrefix', value: '/' };

const HEADER_NAME = text(1, 256, String.raw`^[A-Za-z0-9!#$%&'*+\-.^_\x60|~]+$`);
const MATCH_TYPE = withDefault(choice('Exact', 'RegularExpression'), 'Exact');
const HEADERS = list(object({ 'name!': HEADER_NAME, 'value!': text(1, 4096) }), 16, keyedBy('name'));
const HEADER_CHANGES = object({ set: HEADERS, add: HEADERS, remove: list(STRING, 16, SET) });
const DURATION: Schema = { ...STRING, pattern: '^([0-9]{1,5}(h|m|s|ms)){1,4}$' };
const WEIGHT = integer({ default: 1, minimum: 0, maximum: 1_000_000 });

const PARENTS = checked(
  list(PARENT, 32),
  distinctSections(
    'a.group == b.group && a.kind == b.kind && a.name == b.name && has(a.__namespace__) == has(b.__namespace__) && (!has(a.__namespace__) || a.__namespace__ == b.__namespace__)',
  ),
);

function backend(more: Readonly<Record<string, Schema>> = {}): Schema {
  return object({ ...reference('', 'Service'), port: PORT, ...more }, [
    "self.group != '' || self.kind != 'Service' || has(self.port)",
    'a Service needs a port',
  ]);
}

function valueMatches(maxLength: number): Schema {
  return list(object({ type: MATCH_TYPE, 'name!': HEADER_NAME, 'value!': text(1, maxLength) }), 16, keyedBy('name'));
}

/** A list in which `*` stands alone. */
function allowed(items: Schema, maxItems: number): Schema {
  return checked(list(items, maxItems, SET), ["size(self) == 1 || !('*' in self)", "'*' must stand alone"]);
}

const PATH_CHANGE = object(
  {
    'type!': choice('ReplaceFullPath', 'ReplacePrefixMatch'),
    replaceFullPath: text(undefined, 1024),
    replacePrefixMatch: text(undefined, 1024),
  },
  ...union({ ReplaceFullPath: 'replaceFullPath', ReplacePrefixMatch: 'replacePrefixMatch' }),
);

/** Each type of filter, with the name and the schema of its field. */
const FILTERS = {
  RequestHeaderModifier: ['requestHeaderModifier', HEADER_CHANGES],
  ResponseHeaderModifier: ['responseHeaderModifier', HEADER_CHANGES],
  RequestMirror: [
    'requestMirror',
    object(
      {
        'backendRef!': backend(),
        percent: integer({ minimum: 0, maximum: 100 }),
        fraction: object(
          { 'numerator!': integer({ minimum: 0 }), denominator: integer({ default: 100, minimum: 1 }) },
          ['self.numerator <= self.denominator', 'the numerator may not exceed the denominator'],
        ),
      },
      ['!has(self.percent) || !has(self.fraction)', 'percent and fraction exclude each other'],
    ),
  ],
  RequestRedirect: [
    'requestRedirect',
    object({
      scheme: choice('http', 'https'),
      hostname: DOMAIN_NAME,
      path: PATH_CHANGE,
      port: PORT,
      statusCode: { type: 'integer', default: 302, enum: [301, 302, 303, 307, 308] },
    }),
  ],
  URLRewrite: ['urlRewrite', object({ hostname: DOMAIN_NAME, path: PATH_CHANGE })],
  ExtensionRef: ['extensionRef', object(LOCAL_REFERENCE)],
  CORS: [
    'cors',
    object({
      allowOrigins: allowed(
        text(
          1,
          253,
          String.raw`(^\*$)|(^(http(s)?):\/\/(((\*\.)?([a-zA-Z0-9\-]+\.)*[a-zA-Z0-9-]+|\*)(:([0-9]{1,5}))?)$)`,
        ),
        64,
      ),
      allowMethods: allowed(choice(...METHODS, '*'), 9),
      allowHeaders: allowed(HEADER_NAME, 64),
      exposeHeaders: list(HEADER_NAME, 64, SET),
      allowCredentials: { type: 'boolean' },
      maxAge: integer({ default: 5, minimum: 1 }),
    }),
  ],
} as const;

function filters(types: readonly (keyof typeof FILTERS)[], ...checks: Check[]): Schema {
  const fields = Object.fromEntries(types.map((type): readonly [string, Schema] => FILTERS[type]));
  const one = object(
    { 'type!': choice(...types), ...fields },
    ...union(Object.fromEntries(types.map((type) => [type, FILTERS[type][0]]))),
  );
  const once = types
    .filter((type) => type !== 'RequestMirror' && type !== 'ExtensionRef')
    .map((type): Check => [`size(self.filter(f, f.type == '${type}')) < 2`, `the filter ${type} may appear once`]);
  return checked(list(one, 16), ...once, ...checks);
}

/** The rules of a route with matches. CEL's cost estimate allows no loop for their sum. */
function rules(rule: Schema, more: Schema = {}): Schema {
  const counts = Array.from(
    { length: RULES_MAX },
    (_, i) => `(size(self) > ${i} && has(self[${i}].matches) ? size(self[${i}].matches) : 0)`,
  );
  return checked(list(rule, RULES_MAX, more), [
    `${counts.join(' + ')} <= ${MATCHES_MAX}`,
    `a route may have ${MATCHES_MAX} matches in all`,
  ]);
}

function route(spec: Readonly<Record<string, Schema>>): Record<string, Schema> {
  return { 'spec!': object({ parentRefs: PARENTS, ...spec }), status: statusByParent('parents', 'parentRef', 32) };
}

const HTTP_FILTERS = filters(Object.keys(FILTERS) as (keyof typeof FILTERS)[], [
  '!self.exists(f, has(f.requestRedirect)) || !self.exists(f, has(f.urlRewrite))',
  'RequestRedirect and URLRewrite exclude each other',
]);

const IS_REGEX = "self.type == 'RegularExpression'";
const HTTP_PATH = object(
  {
    type: withDefault(choice('Exact', 'PathPrefix', 'RegularExpression'), ROOT.type),
    value: withDefault(text(undefined, 1024), ROOT.value),
  },
  [
    `${IS_REGEX} || self.value.matches(r"""^/([-A-Za-z0-9/._~!$&'()*+,;=:@]|%[0-9a-fA-F]{2})*$""")`,
    "a path must begin with '/' and hold only the characters of a URL's path",
  ],
  [
    `${IS_REGEX} || !self.value.matches('//|%2[fF]|/[.][.]?(/|$)')`,
    "a path may not hold '//', '%2F', or the segments '.' and '..'",
  ],
);

function prefixChecks(field: string): Check[] {
  const replaces = (owner: string): string =>
    `has(${owner}.filters) && ${owner}.filters.exists(f, has(f.${field}) && has(f.${field}.path) && has(f.${field}.path.replacePrefixMatch))`;
  const isPrefix = "size(self.matches) == 1 && has(self.matches[0].path) && self.matches[0].path.type == 'PathPrefix'";
  const message = `${field} with replacePrefixMatch needs exactly one match, of type PathPrefix`;
  return [
    [`!(${replaces('self')}) || ${isPrefix}`, message],
    [`!has(self.backendRefs) || !self.backendRefs.exists_one(b, ${replaces('b')}) || ${isPrefix}`, message],
  ];
}

const HTTP_RULE = object(
  {
    name: DOMAIN_NAME,
    matches: list(
      object({
        path: withDefault(HTTP_PATH, ROOT),
        method: choice(...METHODS),
        headers: valueMatches(4096),
        queryParams: valueMatches(1024),
      }),
      64,
      { default: [{ path: ROOT }] },
    ),
    filters: HTTP_FILTERS,
    backendRefs: list(backend({ weight: WEIGHT, filters: HTTP_FILTERS }), 16),
    timeouts: object({ request: DURATION, backendRequest: DURATION }, [
      "!has(self.request) || !has(self.backendRequest) || duration(self.request) == duration('0s') || duration(self.backendRequest) <= duration(self.request)",
      'backendRequest may not be longer than request',
    ]),
  },
  [
    '!has(self.backendRefs) || size(self.backendRefs) == 0 || !has(self.filters) || !self.filters.exists(f, has(f.requestRedirect))',
    'a rule with a RequestRedirect may have no backendRefs',
  ],
  ...['requestRedirect', 'urlRewrite'].flatMap(prefixChecks),
);

const GRPC_FILTERS = filters(['ResponseHeaderModifier', 'RequestHeaderModifier', 'RequestMirror', 'ExtensionRef']);
const GRPC_METHOD = object(
  { type: MATCH_TYPE, service: text(undefined, 1024), method: text(undefined, 1024) },
  ['has(self.service) || has(self.method)', 'service or method must be set'],
  [
    `${IS_REGEX} || !has(self.service) || self.service.matches('^(?i)[.]?[a-z_][a-z_0-9]*([.][a-z_][a-z_0-9]*)*$')`,
    'service must be names joined by dots',
  ],
  [`${IS_REGEX} || !has(self.method) || self.method.matches('^(?i)[a-z_][a-z_0-9]*$')`, 'method must be one name'],
);
const GRPC_RULE = object({
  name: DOMAIN_NAME,
  matches: list(object({ method: GRPC_METHOD, headers: valueMatches(4096) }), 64),
  filters: GRPC_FILTERS,
  backendRefs: list(backend({ weight: WEIGHT, filters: GRPC_FILTERS }), 16),
});

const STREAM_RULES = list(
  object({ name: DOMAIN_NAME, 'backendRefs!': list(backend({ weight: WEIGHT }), 16, NOT_EMPTY) }),
  1,
  NOT_EMPTY,
);

/** The fields `spec` and `status` of each kind of route. */
export const ROUTE_SCHEMAS = {
  HTTPRoute: route({
    hostnames: list(HOSTNAME, 16),
    rules: rules(HTTP_RULE, { ...NOT_EMPTY, default: [{ matches: [{ path: ROOT }] }] }),
  }),
  GRPCRoute: route({ hostnames: list(HOSTNAME, 16), rules: rules(GRPC_RULE) }),
  TLSRoute: route({
    'hostnames!': checked(list(HOSTNAME, 1024, NOT_EMPTY), ['!self.exists(h, isIP(h))', 'an address is no hostname']),
    'rules!': STREAM_RULES,
  }),
  TCPRoute: route({ 'rules!': STREAM_RULES }),
  UDPRoute: route({ 'rules!': STREAM_RULES }),
};
