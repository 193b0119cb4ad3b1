/** Lines made by OpenSSL and by crypt(3), each with its password. */
export const HTPASSWD: readonly (readonly [line: string, password: string])[] = [
  ['apr:$apr1$uTplhN6b$fCYccQsgjwnGxkdIM8WU61', 'correct horse battery staple'],
  ['umlaut:$apr1$yj7tQkeC$hkRy25tsspl7d8FfUQn3/.', 'bär:x'],
  ['bcrypt:$2y$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a', 'secret'],
  [
    'sha512:$6$NimVHbSzc/TgS2hB$TWqtq5Wt.Tl5bP.XXJwCuF8bBX45cZ4iDxJFqeuCU/1N/zJpKKaIrbEWWXQJIIDo10LgVm4nYtIk/n6dt0HTn1',
    'secret',
  ],
  ['sha256:$5$uJECCbATV1Rmwszr$Il9XxloTokHjQhf6KYc0lhwNXo1xlknqsw52J1R2FP7', 'secret'],
  ['md5:$1$yvQdRKW3$OyRPNATIUNGw5N2gGQSM9/', 'secret'],
  ['des:abNANd1rDfiNc', 'secret'],
  ['sha:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=', 'secret'],
  ['ssha:{SSHA}gVK8WC9YyFT1gMsQHTGCgT3sSv5zYWx0:a comment', 'secret'],
  ["o'plain one:{PLAIN}example", 'example'],
];

export function basic(user: string, password: string): { authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` };
}
