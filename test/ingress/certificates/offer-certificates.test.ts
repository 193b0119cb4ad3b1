import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import t from 'tap';
import { CERTIFICATE_NOTES } from '../../../src/api/certificate-notes.ts';
import { HOME_DOMAINS, homeAuthoritySecret } from '../../../src/api/home-authority.ts';
import { HomeAuthority } from '../../../src/ingress/certificates/home-authority.ts';
import { offerCertificates } from '../../../src/ingress/certificates/offer-certificates.ts';
import { engineService } from '../../../src/ingress/engine-service.ts';
import { planIngresses } from '../../../src/ingress/reader/plan-ingresses.ts';
import { permittedDomains } from '../../../src/pki/name-constraints.ts';
import { createConstrainedAuthority, issue } from '../../../src/pki/pki.ts';
import { systemClock } from '../../../src/process/clock.ts';
import { certificateProblems } from '../../../src/shelf/status/certificate-problems.ts';
import { emptyShelf } from '../../../src/shelf/status/shelf.ts';
import { ingress, viewOf } from '../rig/objects.ts';

const DAY_MS = 86_400_000;
const nowMs = Date.now();
const domains = [...HOME_DOMAINS, ...Array.from({ length: 20 }, (_, i) => `home-${i}.example.org`)];
const home = await createConstrainedAuthority('Home', domains, nowMs);

void t.test("a client that trusts the home's authority believes it for the home's names alone", async (t) => {
  /** OpenSSL's verdict on a certificate that whoever has the key has signed for this name. */
  const verdictOn = async (name: string): Promise<string> => {
    const { certPem, keyPem } = await issue({
      authority: home,
      subject: { commonName: 'x' },
      altNames: [name],
      usages: ['server'],
      nowMs,
      lifetimeMs: DAY_MS,
    });
    const server = createServer({ cert: certPem, key: keyPem }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const socket = connect({
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
      ca: home.certPem,
      checkServerIdentity: () => undefined,
    });
    const verdict = await once(socket, 'secureConnect').then(
      () => 'believed',
      (error: Error) => error.message,
    );
    socket.destroy();
    server.close();
    return verdict;
  };
  for (const name of ['photos.local', '*.flat.lan', 'a.home-7.example.org'])
    t.equal(await verdictOn(name), 'believed', name);
  for (const name of ['www.example.org', 'notlocal', '192.168.1.1', '::1'])
    t.match(await verdictOn(name), /subtree violation/, name);
  t.same(permittedDomains(home.certPem), domains);
});

void t.test('a certificate that is not renewed is an Event and a line of the status, with the days left', async (t) => {
  const plan = planIngresses(
    [ingress({ host: 'blog.example.org', spec: { tls: [{ secretName: 'blog' }] } })],
    viewOf([]),
  );
  const said = async (daysLeft: number | undefined, failure?: string): Promise<string[]> => {
    const notAfterMs = nowMs + (daysLeft ?? 0) * DAY_MS + 1000;
    const bundle = {
      pem: '',
      subject: { commonName: '' },
      altNames: [],
      notBeforeMs: notAfterMs - 90 * DAY_MS,
      notAfterMs,
    };
    const authority = new HomeAuthority(homeAuthoritySecret(home), systemClock);
    const { problems, notes } = await offerCertificates(plan, {
      authority,
      bundle: () => (daysLeft === undefined ? undefined : bundle),
      failure: () => failure,
      nowMs,
    });
    const service = engineService('bramble-ingress', []);
    service.metadata = { ...service.metadata, annotations: { [CERTIFICATE_NOTES]: JSON.stringify(notes) } };
    const lines = certificateProblems({ ...emptyShelf(nowMs), services: [service, service] });
    return [...problems.map(({ reason }) => reason), ...lines.map(({ about, text }) => `${about}: ${text}`)];
  };
  t.same(await said(29), []);
  t.same(await said(29, 'port 80 is closed'), [
    'CertificateNotRenewed',
    'certificate home/blog: it ends in 29 days, and the last order failed: port 80 is closed',
  ]);
  t.same(await said(9), [
    'CertificateNotRenewed',
    'certificate home/blog: it ends in 9 days, and nobody has renewed it',
  ]);
  t.same(await said(undefined, 'no such name'), [
    'CertificateNotFound',
    'certificate home/blog: there is none yet, and the last order failed: no such name',
  ]);
});
