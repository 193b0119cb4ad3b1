/** The annotations of ingress-nginx that Bramble knows. The readers and `docs/annotations.md` both come from these tables. */

export const NGINX_PREFIX = 'nginx.ingress.kubernetes.io/';

export interface AnnotationRow {
  readonly example: string;
  readonly effect: string;
  /** A value that cannot be followed closes the Ingress's paths. Any other annotation is then ignored, with an Event. */
  readonly isGuard?: boolean;
}

const guard = (example: string, effect: string): AnnotationRow => ({ example, effect, isGuard: true });
const plain = (example: string, effect: string): AnnotationRow => ({ example, effect });

/** Annotations that take effect, by name without the prefix. */
export const FOLLOWED = {
  'allowlist-source-range': guard('192.168.1.0/24, 10.8.0.2', 'Only these clients are served.'),
  'whitelist-source-range': guard('192.168.1.0/24', 'The older name of `allowlist-source-range`.'),
  'denylist-source-range': guard('192.168.9.0/24', 'These clients get 403.'),
  'auth-type': guard('basic', 'Asks for a password. `digest` is not supported.'),
  'auth-secret': guard('photos-users', "The Secret with the users, in the Ingress's own namespace."),
  'auth-secret-type': guard(
    'auth-map',
    '`auth-file` (default): the key `auth` holds an htpasswd file. `auth-map`: one key for each user.',
  ),
  'auth-realm': plain('Family only', "The text of the browser's prompt."),
  'auth-url': guard(
    'http://authelia.auth.svc.cluster.local/api/authz/auth-request',
    'Asks this service about each request: 2xx admits it, 401 and 403 refuse it, and anything else gives 503.',
  ),
  'auth-method': guard('GET', 'The method of that question.'),
  'auth-signin': plain(
    'https://auth.example.org?rm=$request_method',
    "Where a 401 sends the browser. The page's own URL is added as `rd`.",
  ),
  'auth-signin-redirect-param': plain('next', 'Another name for `rd`.'),
  'auth-response-headers': guard(
    'Remote-User, Remote-Groups',
    "Headers of the service's answer that the app gets. A client's own are dropped.",
  ),
  satisfy: guard('any', 'One of allowed source, password and login is enough. The default is `all`.'),
  'enable-global-auth': guard('false', 'There is no global login, so `true` closes the paths.'),
  'ssl-redirect': plain('false', 'Serves plain HTTP although the host has a certificate.'),
  'force-ssl-redirect': guard('true', 'Sends plain HTTP to HTTPS although the host has no certificate.'),
  'permanent-redirect': guard('https://example.org$request_uri', 'Answers 301 with this location.'),
  'permanent-redirect-code': plain('308', 'Another status for it.'),
  'temporal-redirect': guard('https://example.org/away', 'Answers 302 with this location.'),
  'temporal-redirect-code': plain('307', 'Another status for it.'),
  'from-to-www-redirect': plain(
    'true',
    'Redirects `www.HOST` to `HOST`, or the reverse when the rule names `www.HOST`.',
  ),
  'app-root': plain('/web', 'Redirects `/` to this path.'),
  'server-alias': plain('pictures.local, fotos.local', 'More hosts for the same rules.'),
  'use-regex': guard(
    'true',
    'Paths, except `Exact` ones, are PCRE expressions that match from the start and ignore case.',
  ),
  'rewrite-target': guard(
    '/$2',
    'Replaces the path, and implies `use-regex`. A target with `?` adds to the query; a URL answers 302.',
  ),
  'x-forwarded-prefix': plain('/photos', 'Sends this `X-Forwarded-Prefix`.'),
  'upstream-vhost': plain('nas.lan', 'Sends this `Host`.'),
  'backend-protocol': plain(
    'HTTPS',
    "`HTTP`, `HTTPS`, `GRPC` or `GRPCS`; by default the Service's `appProtocol` decides. The backend's certificate is not verified.",
  ),
  'ssl-passthrough': plain('true', 'TLS is not passed through: the engine ends it, and speaks HTTPS to the backend.'),
  'proxy-ssl-name': plain(
    'nas.example.org',
    'The name (SNI) sent to an HTTPS backend. The default is `upstream-vhost`, else the ExternalName, else the host of the request.',
  ),
  'proxy-ssl-server-name': plain('off', 'Sends no such name.'),
  'proxy-read-timeout': plain('7200', 'Seconds for which the backend may be silent: 3600 by default, 86400 at most.'),
  'proxy-send-timeout': plain('7200', 'Raises the same limit.'),
  'proxy-buffer-size': plain(
    '128k',
    'Room for the headers of an answer: 32k by default, 128k at most. The largest value holds for all Ingresses.',
  ),
  'enable-cors': plain('true', 'Answers preflight requests and adds the CORS headers.'),
  'cors-allow-origin': plain('https://a.example.org, https://*.example.net', 'The default is `*`.'),
  'cors-allow-methods': plain('GET, PUT', 'The default is `GET, PUT, POST, DELETE, PATCH, OPTIONS`.'),
  'cors-allow-headers': plain(
    'X-Token',
    "The default is ingress-nginx's list, with `Content-Type` and `Authorization`.",
  ),
  'cors-expose-headers': plain('X-Total', 'Headers that scripts may read.'),
  'cors-allow-credentials': plain('false', 'The default is `true`.'),
  'cors-max-age': plain('600', 'Seconds for which a browser keeps the answer; 1728000 by default.'),
  affinity: plain(
    'cookie',
    "Keeps a browser with one pod. The engine then reloads whenever the Service's pods change.",
  ),
  'session-cookie-name': plain('route', 'The default is `INGRESSCOOKIE`.'),
  'session-cookie-max-age': plain('86400', 'Seconds for which the cookie lives; by default until the browser closes.'),
  'session-cookie-expires': plain('86400', 'The same.'),
  'session-cookie-samesite': plain('Lax', '`None`, `Lax` or `Strict`.'),
  'session-cookie-secure': plain('true', 'Marks the cookie `Secure`.'),
  canary: plain('true', 'Not supported: the Ingress is left out, so that it cannot take all requests.'),
} as const;

export type FollowedName = keyof typeof FOLLOWED;

/** Annotations that ask for what every route has, or for tuning that changes no answer. They cause no Event. */
export const ALWAYS_MET: readonly string[] = [
  'auth-always-set-cookie',
  'auth-cache-duration',
  'auth-cache-key',
  'auth-keepalive',
  'auth-keepalive-requests',
  'auth-keepalive-share-vars',
  'auth-keepalive-timeout',
  'client-body-buffer-size',
  'preserve-trailing-slash',
  'proxy-body-size',
  'proxy-buffering',
  'proxy-buffers-number',
  'proxy-busy-buffers-size',
  'proxy-connect-timeout',
  'proxy-http-version',
  'proxy-max-temp-file-size',
  'proxy-request-buffering',
  'service-upstream',
  'websocket-services',
];

/** nginx directives that refuse nobody. A snippet made of these alone is ignored; any other snippet closes. */
export const HARMLESS_DIRECTIVES: readonly string[] = [
  'access_log',
  'add_header',
  'charset',
  'chunked_transfer_encoding',
  'client_*',
  'expires',
  'fastcgi_buffers',
  'fastcgi_hide_header',
  'gzip*',
  'keepalive_timeout',
  'large_client_header_buffers',
  'location',
  'log_not_found',
  'more_clear_headers',
  'more_set_headers',
  'proxy_*_timeout',
  'proxy_buffer*',
  'proxy_busy_buffers_size',
  'proxy_cache*',
  'proxy_cookie_*',
  'proxy_hide_header',
  'proxy_http_version',
  'proxy_max_temp_file_size',
  'proxy_redirect',
  'proxy_request_buffering',
  'proxy_set_header',
  'proxy_ssl_name',
  'proxy_ssl_server_name',
  'send_timeout',
  'server_tokens',
  'sub_filter*',
];
