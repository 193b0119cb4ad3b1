import type { Call, Expr } from './ast.ts';
import { type Issue, compileError } from './cel-error.ts';
import { type Token, tokensOf } from './lexer.ts';
import { expandMacro } from './macros.ts';
import { codePoints } from './text.ts';
import { Uint, type Value } from './value.ts';

/** cel-go's own limits. */
const LENGTH_MAX = 100_000;
const DEPTH_MAX = 250;
/** Objects and lists on a way down the tree: chains in brackets in chains could each keep to DEPTH_MAX, and end the stack. */
const HEIGHT_MAX = 1000;

const INT_MAX = 2n ** 63n - 1n;
const UINT_MAX = 2n ** 64n - 1n;
/** Words that can name no variable. */
const RESERVED = new Set(
  'as break const continue else false for function if import in let loop package namespace null return true var void while'.split(
    ' ',
  ),
);
/** What an expression can begin with, as cel-go's parser lists it. */
const BEGINS =
  "{'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}";

/** Binary operators from the loosest to the tightest. */
const LEVELS: readonly (readonly string[])[] = [
  ['==', '!=', '<', '<=', '>', '>=', 'in'],
  ['+', '-'],
  ['*', '/', '%'],
];

/** Reads an expression (cel-spec doc/langdef.md), macros expanded. @throws CompileError */
export function parse(source: string): Expr {
  const length = codePoints(source);
  if (length > LENGTH_MAX)
    throw compileError('', [
      { at: 0, message: `expression code point size exceeds limit: size: ${length}, limit ${LENGTH_MAX}` },
    ]);
  const issues: Issue[] = [];
  const tokens = tokensOf(source, issues);
  const parser = new Parser(tokens, issues);
  const expr = parser.whole();
  if (issues.length > 0 || expr === null) throw compileError(source, issues);
  return expr;
}

function isHigher(node: unknown, height: number): boolean {
  if (typeof node !== 'object' || node === null || ArrayBuffer.isView(node)) return false;
  return height === 0 || Object.values(node).some((inner) => isHigher(inner, height - 1));
}

/** Ends the parse: the first syntax error is the one that helps. */
class SyntaxStop extends Error {}

class Parser {
  readonly #tokens: readonly Token[];
  readonly #issues: Issue[];
  #next = 0;
  #depth = 0;

  constructor(tokens: readonly Token[], issues: Issue[]) {
    this.#tokens = tokens;
    this.#issues = issues;
  }

  whole(): Expr | null {
    try {
      const expr = this.#expression();
      const rest = this.#peek();
      if (rest.type !== 'end') this.#fail(rest, `mismatched input '${shown(rest)}' expecting <EOF>`);
      if (isHigher(expr, HEIGHT_MAX)) this.#checkDepth(Infinity);
      return expr;
    } catch (error) {
      if (error instanceof SyntaxStop) return null;
      throw error;
    }
  }

  #peek(): Token {
    return this.#tokens[Math.min(this.#next, this.#tokens.length - 1)] as Token;
  }

  #take(): Token {
    const token = this.#peek();
    this.#next += 1;
    return token;
  }

  #is(symbol: string): boolean {
    const { type, text } = this.#peek();
    return text === symbol && (type === 'symbol' || type === 'ident');
  }

  #skip(symbol: string): boolean {
    if (!this.#is(symbol)) return false;
    this.#next += 1;
    return true;
  }

  #expect(symbol: string): Token {
    if (!this.#is(symbol)) this.#fail(this.#peek(), `mismatched input '${shown(this.#peek())}' expecting '${symbol}'`);
    return this.#take();
  }

  #fail(token: Token, message: string): never {
    return this.#stop(token, `Syntax error: ${message}`);
  }

  #stop({ at }: Token, message: string): never {
    this.#issues.push({ at, message });
    throw new SyntaxStop();
  }

  #checkDepth(depth: number): void {
    if (depth > DEPTH_MAX) this.#stop(this.#peek(), `expression recursion limit exceeded: ${DEPTH_MAX}`);
  }

  #expression(): Expr {
    this.#depth += 1;
    this.#checkDepth(this.#depth);
    const condition = this.#logical('||');
    let result = condition;
    if (this.#is('?')) {
      const { at } = this.#take();
      const yes = this.#logical('||');
      this.#expect(':');
      result = { type: 'call', at, name: '_?_:_', target: null, args: [condition, yes, this.#expression()] };
    }
    this.#depth -= 1;
    return result;
  }

  /** A long chain becomes a tree of little depth, as cel-go balances it. */
  #logical(symbol: '||' | '&&'): Expr {
    const operand = (): Expr => (symbol === '||' ? this.#logical('&&') : this.#binary(0));
    const terms = [operand()];
    const places: number[] = [];
    while (this.#is(symbol)) {
      places.push(this.#take().at);
      terms.push(operand());
    }
    const tree = (from: number, to: number): Expr => {
      if (from === to) return terms[from] as Expr;
      const middle = Math.floor((from + to + 1) / 2);
      return operator(`_${symbol}_`, places[middle - 1] ?? 0, [tree(from, middle - 1), tree(middle, to)]);
    };
    return tree(0, terms.length - 1);
  }

  #binary(level: number): Expr {
    const symbols = LEVELS[level];
    if (symbols === undefined) return this.#unary();
    let left = this.#binary(level + 1);
    let links = 0;
    for (
      let found = symbols.find((one) => this.#is(one));
      found !== undefined;
      found = symbols.find((one) => this.#is(one))
    ) {
      this.#checkDepth((links += 1));
      const { at } = this.#take();
      left = operator(found === 'in' ? '@in' : `_${found}_`, at, [left, this.#binary(level + 1)]);
    }
    return left;
  }

  #unary(): Expr {
    for (const [symbol, name] of [
      ['!', '!_'],
      ['-', '-_'],
    ] as const) {
      const { at } = this.#peek();
      let count = 0;
      while (this.#is(symbol)) {
        const after = this.#tokens[this.#next + 1];
        // A sign belongs to its number: -9223372036854775808 is one.
        if (symbol === '-' && (after?.type === 'int' || after?.type === 'double')) break;
        this.#next += 1;
        count += 1;
      }
      if (count === 0) continue;
      const operand = this.#member();
      return count % 2 === 0 ? operand : operator(name, at, [operand]);
    }
    return this.#member();
  }

  #member(): Expr {
    let expr = this.#primary();
    for (let links = 0; ; links += 1) {
      this.#checkDepth(links);
      if (this.#is('.')) {
        const { at } = this.#take();
        const isOptional = this.#skip('?');
        const name = this.#take();
        if (name.type !== 'ident') this.#fail(name, `mismatched input '${shown(name)}' expecting IDENTIFIER`);
        if (isOptional || !this.#is('(')) {
          expr = { type: 'select', at, operand: expr, field: name.text, mode: isOptional ? 'optional' : 'value' };
          continue;
        }
        const open = this.#take();
        expr = this.#expand({ type: 'call', at: open.at, name: name.text, target: expr, args: this.#list(')') });
      } else if (this.#is('[')) {
        const { at } = this.#take();
        const isOptional = this.#skip('?');
        const index = this.#expression();
        this.#expect(']');
        expr = operator(isOptional ? '_[?_]' : '_[_]', at, [expr, index]);
      } else if (this.#is('{') && isTypeName(expr)) {
        expr = this.#struct(typeName(expr), this.#peek().at);
      } else return expr;
    }
  }

  #primary(): Expr {
    const token = this.#take();
    const { type, at, text } = token;
    if (type === 'end') this.#fail(token, `mismatched input '<EOF>' expecting ${BEGINS}`);
    if (type === 'symbol') return this.#composed(token);
    if (type !== 'ident') return { type: 'literal', at, value: this.#literal(token, '') };
    if (text === 'true' || text === 'false') return { type: 'literal', at, value: text === 'true' };
    if (text === 'null') return { type: 'literal', at, value: null };
    if (RESERVED.has(text)) {
      if (text === 'in') this.#fail(token, `mismatched input 'in' expecting ${BEGINS}`);
      this.#issues.push({ at, message: `Syntax error: reserved identifier: ${text}` });
    }
    if (!this.#is('(')) return { type: 'ident', at, name: text };
    const open = this.#take();
    return this.#expand({ type: 'call', at: open.at, name: text, target: null, args: this.#list(')') });
  }

  #composed(token: Token): Expr {
    const { at, text } = token;
    switch (text) {
      case '(': {
        const inner = this.#expression();
        this.#expect(')');
        return inner;
      }
      case '[': {
        const items: { value: Expr; isOptional: boolean }[] = [];
        while (!this.#is(']')) {
          const isOptional = this.#skip('?');
          items.push({ value: this.#expression(), isOptional });
          if (!this.#skip(',')) break;
        }
        this.#expect(']');
        return { type: 'list', at, items };
      }
      case '{':
        return this.#map(at);
      case '-':
        return { type: 'literal', at, value: this.#literal(this.#take(), '-') };
      case '.':
        return this.#primary(); // a name from the root: there is no other container
      default:
        return this.#fail(token, `extraneous input '${text}' expecting ${BEGINS}`);
    }
  }

  #map(at: number): Expr {
    const entries: { key: Expr; value: Expr; isOptional: boolean }[] = [];
    while (!this.#is('}')) {
      const isOptional = this.#skip('?');
      const key = this.#expression();
      this.#expect(':');
      entries.push({ key, value: this.#expression(), isOptional });
      if (!this.#skip(',')) break;
    }
    this.#expect('}');
    return { type: 'map', at, entries };
  }

  #struct(name: string, at: number): Expr {
    this.#expect('{');
    const fields: { at: number; name: string; value: Expr; isOptional: boolean }[] = [];
    while (!this.#is('}')) {
      const isOptional = this.#skip('?');
      const field = this.#take();
      if (field.type !== 'ident') this.#fail(field, `mismatched input '${shown(field)}' expecting IDENTIFIER`);
      const colon = this.#expect(':');
      fields.push({ at: colon.at, name: field.text, value: this.#expression(), isOptional });
      if (!this.#skip(',')) break;
    }
    this.#expect('}');
    return { type: 'struct', at, name, fields };
  }

  #list(close: string): Expr[] {
    const items: Expr[] = [];
    if (!this.#is(close))
      do items.push(this.#expression());
      while (this.#skip(','));
    this.#expect(close);
    return items;
  }

  #expand(call: Call): Expr {
    const expanded = expandMacro(call);
    if ('message' in expanded) {
      this.#issues.push(expanded);
      return call;
    }
    return expanded;
  }

  #literal(token: Token, sign: '' | '-'): Value {
    const { type, text, bytes = new Uint8Array() } = token;
    switch (type) {
      case 'string':
        return text;
      case 'bytes':
        return bytes;
      case 'double': {
        const value = Number(sign + text);
        return Number.isFinite(value) ? value : this.#stop(token, 'invalid double literal');
      }
      case 'uint': {
        const value = BigInt(text);
        return value <= UINT_MAX ? new Uint(value) : this.#stop(token, 'invalid uint literal');
      }
      case 'int': {
        const value = sign === '-' ? -BigInt(text) : BigInt(text);
        return value <= INT_MAX && value >= -INT_MAX - 1n ? value : this.#stop(token, 'invalid int literal');
      }
      default:
        return this.#fail(token, `mismatched input '${shown(token)}' expecting ${BEGINS}`);
    }
  }
}

function shown({ type, text }: Token): string {
  return type === 'string' ? `"${text}"` : text;
}

function operator(name: string, at: number, args: readonly Expr[]): Call {
  return { type: 'call', at, name, target: null, args };
}

/** Whether a struct can be named so: `Object.spec{}`. */
function isTypeName(expr: Expr): boolean {
  return typeName(expr) !== '';
}

function typeName(expr: Expr): string {
  if (expr.type === 'ident') return expr.name;
  if (expr.type !== 'select' || expr.mode !== 'value') return '';
  const operand = typeName(expr.operand);
  return operand === '' ? '' : `${operand}.${expr.field}`;
}
