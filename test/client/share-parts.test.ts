import t from 'tap';
import { shareParts } from '../../src/client/share-parts.ts';

void t.test('shareParts() takes equal parts from the other object', (t) => {
  const pod = (name: string) => ({ name, spec: { node: name, containers: [{ image: 'web', ports: [80] }] } });
  const first = pod('a');
  const second = shareParts(pod('b'), first);
  t.strictSame([first, second], [pod('a'), pod('b')]);
  t.equal(second.spec.containers, first.spec.containers);
  t.end();
});

void t.test('shareParts() changes the text of neither', (t) => {
  const texts = ['null', '0', '"0"', '[]', '{}', '[1]', '[1,2]', '{"0":1}', '{"a":1}', '{"a":null}', '{"a":{}}'];
  texts.push('{"a":1,"b":2}', '{"b":2,"a":1}', '{"__proto__":{}}', '{"__proto__":{"a":1}}', '{"constructor":{}}');
  const pairs = texts.flatMap((one) => texts.map((other) => `[{"x":${one}},{"x":${other}}]`));
  const shared = pairs.map((pair) => {
    const [value, like] = JSON.parse(pair) as unknown[];
    return JSON.stringify([shareParts(value, like), like]);
  });
  t.same(shared, pairs);
  t.end();
});
