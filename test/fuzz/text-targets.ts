import assert from 'node:assert/strict';
import { CompileError } from '../../src/api/cel/cel-error.ts';
import { Environment } from '../../src/api/cel/environment.ts';
import { parseCronSchedule } from '../../src/api/cron-schedule.ts';
import { beyondLimits } from '../../src/api/json-limits.ts';
import { parseLabelSelector } from '../../src/api/label-selector-parser.ts';
import { compileRegex, PatternError } from '../../src/api/regex.ts';
import { formatSelector, matchesLabels, parseFieldSelector } from '../../src/api/selector.ts';
import { isReason } from '../../src/api/status.ts';
import { parseYaml, parseYamlLenient, sortedKeys } from '../../src/api/yaml.ts';
import { prettyJson } from '../../src/apiserver/negotiation/pretty-json.ts';
import { yamlList } from '../../src/apiserver/negotiation/yaml-pieces.ts';
import { isPlainError, type Target } from './target.ts';

const words = (text: string): string[] => text.split('§');
/** Longer values are parsed, but not written and read again: that would be the fuzzer's time, not the parser's. */
const ROUND_TRIP_LENGTH_MAX = 20_000;
const NOW_MS = Date.UTC(2026, 2, 28, 12);

const yaml: Target = {
  samples: [
    'a: &a {x: 1, y: [yes, 0644, "q\\n"]}\nb: *a\nc:\n  <<: *a\n  ? k\n  : |+\n    text\n\n',
    '- &s some long text\n- &l [*s, *s, *s]\n- &m [*l, *l, *l]\n- [*m, *m]\n- !!str 1\n- >-\n  folded\n  lines\n',
    '{"kind": "Pod", "spec": {"containers": [{"name": "a", "args": ["1e3", 1.5, null]}]}}',
  ],
  words: words('[§{a: §- §? §*a,§*m,§&a §<<: *a\n§{},§: §\n§  §"§\'§#§|§---\n§!!int §.inf§0x_§1§__proto__: §\\'),
  lengthMax: 3 << 20,
  run(input) {
    const json = JSON.stringify(sortedKeys(parseYamlLenient(input.toString()).value ?? null));
    assert.ok(json.length < 6 * (input.length + (3 << 20)), 'aliases add a bounded length');
    if (json.length > ROUND_TRIP_LENGTH_MAX || beyondLimits(`{"items":[${json}]}`) !== null) return;
    // V8's JSON.parse takes a key with an escape for an earlier one that ends in a backslash.
    if (/\\.[^"]*":/.test(json)) return;
    const value: unknown = JSON.parse(json);
    const written = [...yamlList({ kind: 'List' }, 'items', [value, value])].join('');
    assert.equal(JSON.stringify(parseYaml(written)), `{"items":[${json},${json}],"kind":"List"}`);
    assert.equal(JSON.stringify(JSON.parse([...prettyJson([json])].join(''))), json);
  },
  isRefusal: isPlainError,
};

const ENVIRONMENT = new Environment({});

const cel: Target = {
  samples: [
    "[1, 2, 3].all(x, [4, 5].exists(y, x * y > 3 ? true : 'a'.matches('^a+$')))",
    "{'a': [1.5, 2e3], 'b': []}.map(k, k + r'\\d').filter(s, s.size() < 0x10u).join(', ')",
    "'a,b'.split(',').map(s, s.replace('a', 'bb').upperAscii().substring(0, 1)).sort()[?0].orValue('')",
    "timestamp('2026-01-01T00:00:00Z') + duration('1h') > timestamp(0) && quantity('1Gi').add(5).asInteger() % 7 == 1",
    "cidr('10.0.0.0/8').containsIP(ip('10.1.2.3')) || url('https://a.b/c?d=e').getQuery().size() == semver('1.2.3').major()",
    "'%s %d %.2f'.format(['a', 1, 2.0]).findAll('[a-z]*', 2) + lists.range(9).map(i, string(bytes(string(i))))",
    "[[1], [2]].flatten().distinct().slice(0, 1).sum() - -9223372036854775807 / int('1') in [uint(1), dyn(null)]",
  ],
  words: words(
    "(§[§{1:§!§-§.a§[0]§ + 1§ + 'aa'§ || true§true ? 1 : §9§e9§'§\"\"\"§\\§b'§.map(x, [x, x])§.map(x, x + x)§.map(x, {x: x})§dyn(§1,§a§.replace('', 'abc')",
  ),
  lengthMax: 100_000,
  run(input) {
    const program = ENVIRONMENT.compile(input.toString());
    program.estimateCost();
    program.evaluate(() => undefined);
  },
  isRefusal: (error) => error instanceof CompileError,
};

const pattern: Target = {
  samples: ['^([a-z0-9]{1,63}\\.?)+$', '(?i)(?P<n>a|b*?)\\b[[:alpha:]\\pL-]{2,}\\Q.\\E\\x{41}$', '(a*)*(|b)+[^\\d]'],
  words: words('(§(?:§[§a§a|§*§?§{9}§{1000}§{0,99}§\\§\\pL§\\PN§.§(?i)§[b-\\x{1e000}]§$§\\Q'),
  lengthMax: 40_000,
  run(input) {
    const regex = compileRegex(input.toString());
    const text = `${'ab'.repeat(500)}.A😀/`;
    assert.equal(regex.test(text), regex.matches(text).length > 0);
  },
  isRefusal: (error) => error instanceof PatternError,
};

const selectors: Target = {
  samples: ['a=b,c!=d,e in (f,g),!h,i', 'x.io/a notin (b, ),n>3,m<4', 'spec.nodeName==w1,metadata.name!=a\\,b'],
  words: words('(§,§=§!§ § in §\\§a§a,§/§.§-§9'),
  lengthMax: 64 << 10,
  run(input) {
    const text = input.toString();
    if (input.length % 2 === 0) {
      parseFieldSelector(text);
      return;
    }
    const selector = parseLabelSelector(text);
    const labels = { a: 'b', e: 'f', i: '', n: '4' };
    assert.equal(matchesLabels(parseLabelSelector(formatSelector(selector)), labels), matchesLabels(selector, labels));
  },
  isRefusal: (error) => isReason(error, 'BadRequest'),
};

const cron: Target = {
  samples: ['*/5 1-3,7 * jan-mar mon', 'TZ=Europe/Berlin 30 2 29 2 ?', '@every 1h30m', '@daily', '0 0 31 2 *'],
  words: words('*§/§-§,§ §0§9§1,§*,§TZ=UTC §@§h§1h§.'),
  lengthMax: 1 << 20,
  run(input) {
    const next = parseCronSchedule(input.toString()).next(NOW_MS);
    assert.ok(next === undefined || (next > NOW_MS && Number.isFinite(next)), `the next run is at ${next}`);
  },
  isRefusal: (error) => isPlainError(error) || (error instanceof RangeError && /time zone/i.test(error.message)),
};

/** Parsers of texts that users send to the API. */
export const TEXT_TARGETS = { yaml, cel, pattern, selectors, cron };
