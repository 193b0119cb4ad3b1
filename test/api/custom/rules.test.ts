import t from 'tap';
import type { JsonSchema, ValidationRule } from '../../../src/api/custom/json-schema.ts';
import { Rules } from '../../../src/api/custom/rules.ts';
import { Empty } from '../../empty.ts';

const withRules = (schema: JsonSchema, ...rules: ValidationRule[]): JsonSchema => ({
  ...schema,
  'x-kubernetes-validations': rules,
});

const PORT: JsonSchema = { type: 'object', properties: { name: { type: 'string' }, port: { type: 'integer' } } };

const SCHEMA = withRules(
  {
    type: 'object',
    properties: {
      spec: {
        type: 'object',
        properties: {
          min: { type: 'integer' },
          max: { type: 'integer' },
          fixed: withRules({ type: 'string' }, { rule: 'self == oldSelf', message: 'fixed stays' }),
          ports: {
            type: 'array',
            'x-kubernetes-list-type': 'map',
            'x-kubernetes-list-map-keys': ['name'],
            items: withRules(
              PORT,
              { rule: '!has(self.port) || self.port > 5' },
              {
                rule: '!oldSelf.hasValue() || self.port >= oldSelf.value().port',
                optionalOldSelf: true,
                message: 'only grows',
              },
            ),
          },
          labels: {
            type: 'object',
            additionalProperties: withRules(
              { type: 'string' },
              { rule: 'self.size() > 1', reason: 'FieldValueRequired', message: 'needs more' },
            ),
          },
          over: withRules({ type: 'integer' }, { rule: '10 / self > 0' }),
        },
      },
    },
  },
  { rule: "self.metadata.name.startsWith('r')", message: 'must begin with r' },
  {
    rule: '!has(self.spec.min) || !has(self.spec.max) || self.spec.min <= self.spec.max',
    fieldPath: '.spec.min',
    messageExpression: "string(self.spec.min) + ' is above ' + string(self.spec.max)",
    reason: 'FieldValueForbidden',
  },
);

const object = (spec: object, name = 'r'): object => ({ metadata: { name }, spec });

// Expected texts: what kube-apiserver 1.36 answers for these rules.
void t.test('rules refuse with the path, reason and message that they give', (t) => {
  const rules = new Rules(SCHEMA);
  const errors = (now: object, before?: object): string[] =>
    rules
      .validate(now, before === undefined ? undefined : { value: before })
      .errors.map(({ field, message }) => `${field}: ${message}`);
  const port = (number: number): object => ({ ports: [{ name: 'a', port: number }] });

  t.same(errors(object({ min: 1, max: 2, fixed: 'a', ...port(9), labels: { a: 'bb' }, over: 2 })), []);
  t.same(errors(object({}, 'x')), ['<nil>: Invalid value: must begin with r']);
  t.same(errors(object({ min: 5, max: 2 })), ['spec.min: Forbidden: 5 is above 2']);
  t.same(errors(object({ fixed: 'b' }), object({ fixed: 'a' })), ['spec.fixed: Invalid value: "b": fixed stays']);
  t.same(errors(object(port(2))), ['spec.ports[0]: Invalid value: failed rule: !has(self.port) || self.port > 5']);
  t.same(errors(object(port(8)), object(port(9))), ['spec.ports[0]: Invalid value: only grows']);
  t.same(errors(object({ labels: { a: 'b' } })), ['spec.labels[a]: Required value: needs more']);
  t.same(errors(object({ over: 0 })), [
    'spec.over: Invalid value: "integer": division by zero evaluating rule: 10 / self > 0',
  ]);
  t.end();
});

void t.test('what broke a rule before and stays as it is is told apart', (t) => {
  const rules = new Rules(SCHEMA);
  const before = { value: object({ labels: { a: 'b' } }) };
  t.match(rules.validate(object({ min: 1, labels: { a: 'b' } }), before), {
    errors: Empty,
    old: [{ field: 'spec.labels[a]' }],
  });
  t.match(rules.validate(object({ labels: { a: 'c' } }), before), {
    errors: [{ field: 'spec.labels[a]' }],
    old: Empty,
  });
  t.end();
});

void t.test('an object whose rules cost too much is refused after the budget', (t) => {
  const items = withRules({ type: 'string' }, { rule: "self.matches('^(a|b)*$')" });
  const rules = new Rules({ type: 'object', properties: { list: { type: 'array', items } } });
  const list = Array.from({ length: 20_000 }, () => 'a'.repeat(10_000));
  t.match(
    rules.validate({ list }).errors.map(({ message }) => message),
    [/validation failed due to running out of cost budget, no further validation rules will be run$/],
  );
  t.end();
});
