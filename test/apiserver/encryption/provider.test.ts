import t from 'tap';
import { createProvider } from '../../../src/apiserver/encryption/provider.ts';
import { loadSecretBox, openBox, sealBox } from '../../../src/apiserver/encryption/secretbox.ts';

await loadSecretBox();

// The example of https://cr.yp.to/highspeed/naclcrypto-20090310.pdf, sections 8 to 10.
const KEY = Buffer.from('1b27556473e985d462cd51197a9a46c76009549eac6474f206c4ee0844f68389', 'hex');
const NONCE = Buffer.from('69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37', 'hex');
const PLAIN = Buffer.from(
  'be075fc53c81f2d5cf141316ebeb0c7b5228c52a4c62cbd44b66849b64244ffce5ecbaaf33bd751a1ac728d45e6c61296cdc3c01233561f41db66cce314adb310e3be8250c46f06dceea3a7fa1348057e2f6556ad6b1318a024a838f21af1fde048977eb48f59ffd4924ca1c60902e52f0a089bc76897040e082f937763848645e0705',
  'hex',
);
const BOX = Buffer.from(
  'f3ffc7703f9400e52a7dfb4b3d3305d98e993b9f48681273c29650ba32fc76ce48332ea7164d96a4476fb8c531a1186ac0dfc17c98dce87b4da7f011ec48c97271d2c20f9b928fe2270d6fb863d51738b48eeee314a7cc8ab932164548e526ae90224368517acfeabd6bb3732bc0e9da99832b61ca01b6de56244a9e88d5f9b37973f622a43d14a6599b1f654cb45a74e355a5',
  'hex',
);

void t.test('sealBox() gives the box of the paper, openBox() the message', (t) => {
  t.equal(sealBox(PLAIN, NONCE, KEY).toString('hex'), BOX.toString('hex'));
  t.equal(openBox(BOX, NONCE, KEY).toString('hex'), PLAIN.toString('hex'));
  const changed = Buffer.from(BOX);
  changed[40] = (changed[40] ?? 0) ^ 1;
  t.throws(() => openBox(changed, NONCE, KEY), /changed/);
  t.end();
});

void t.test('createProvider() opens what it sealed, and nothing that was moved or changed', (t) => {
  const plain = Buffer.from('{"kind":"Secret"}');
  for (const cipher of ['aesgcm', 'aescbc', 'secretbox'] as const) {
    const provider = createProvider(cipher, 'k1', KEY);
    const sealed = provider.seal(plain, '/registry/secrets/a/b');
    t.equal(provider.prefix, `k8s:enc:${cipher}:v1:k1:`);
    t.equal(sealed.includes('Secret'), false, `${cipher} hides it`);
    t.equal(provider.open(sealed, '/registry/secrets/a/b').toString(), plain.toString(), cipher);
    if (cipher === 'aescbc') continue; // has no tag
    t.throws(() => provider.open(Buffer.concat([sealed, Buffer.from('x')]), '/registry/secrets/a/b'), /./, cipher);
  }
  const gcm = createProvider('aesgcm', 'k1', KEY);
  t.throws(() => gcm.open(gcm.seal(plain, '/registry/secrets/a/b'), '/registry/secrets/a/c'));
  t.end();
});
