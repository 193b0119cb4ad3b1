import t from 'tap';
import type { Secret } from '../../../src/api/objects.ts';
import { createAuthority, issue } from '../../../src/pki/pki.ts';
import { bundleOf } from '../../../src/ingress/certificates/certificate-bundle.ts';

const nowMs = Date.UTC(2026, 0, 1);
const authority = await createAuthority('Home', nowMs);
const leaf = await issue({
  authority,
  subject: { commonName: 'a.home' },
  altNames: ['a.home'],
  usages: ['server'],
  nowMs,
  lifetimeMs: 86_400_000,
});

function secret(certificates: string, key: string): Secret {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  return { apiVersion: 'v1', kind: 'Secret', data: { 'tls.crt': base64(certificates), 'tls.key': base64(key) } };
}

void t.test('bundleOf() gives certificate, chain and key, and nothing that stands between them', (t) => {
  const bundle = bundleOf(secret(`# from my router\n${leaf.certPem}\n\n${authority.certPem}`, leaf.keyPem))?.pem ?? '';
  t.same(
    Array.from(bundle.matchAll(/-----BEGIN ([A-Z ]+)-----/g), ([, what]) => what),
    ['CERTIFICATE', 'CERTIFICATE', 'PRIVATE KEY'],
  );
  t.notMatch(bundle, /router/);
  t.end();
});

void t.test('bundleOf() gives nothing for what the engine would refuse', (t) => {
  const broken = authority.certPem.replace(/\n.{20}/, '\nAAAA');
  t.equal(bundleOf(undefined), undefined);
  t.equal(bundleOf(secret('', '')), undefined);
  t.equal(bundleOf(secret(leaf.certPem, authority.keyPem)), undefined, "another's key");
  t.equal(bundleOf(secret(leaf.certPem + broken, leaf.keyPem)), undefined, 'a broken chain');
  t.end();
});
