import type { Call, Expr, Fold, ListLiteral, MapLiteral, Select, StructLiteral } from './ast.ts';
import { qualifiedName } from './ast.ts';
import type { Issue } from './cel-error.ts';
import type { Functions, Overload } from './function.ts';
import { compileRegex } from '../regex.ts';
import { parseDuration, parseTimestamp } from './library/time.ts';
import {
  BOOL,
  DYN,
  ERROR,
  formatType,
  INT,
  isDynOrError,
  isSameType,
  listOf,
  mapOf,
  optionalOf,
  type Type,
  typeParam,
  unwrapOptional,
} from './type.ts';
import { mostGeneral, Substitutions } from './unify.ts';
import { typeOfValue } from './value.ts';

/** What an expression may use. */
export interface Declarations {
  readonly functions: Functions;
  /** The type of a variable, or of a type's name; undefined when there is none. */
  variable(name: string): Type | undefined;
  /** The struct that `Name{...}` makes. */
  struct(name: string): Type | undefined;
}

/** Finds each node's type and the overloads of its calls, and writes both into the nodes (cel-go checker/checker.go). */
export function check(expr: Expr, declarations: Declarations, issues: Issue[]): Type {
  const checker = new Checker(declarations, issues);
  checker.check(expr, new Map());
  checker.finish();
  return expr.checked ?? ERROR;
}

type Scope = ReadonlyMap<string, Type>;

const LITERALS: Readonly<Record<string, (text: string) => boolean>> = {
  duration: (text) => parseDuration(text) !== null,
  timestamp: (text) => parseTimestamp(text) !== null,
  matches: isPattern,
};

function isPattern(text: string): boolean {
  try {
    compileRegex(text);
    return true;
  } catch {
    return false;
  }
}

class Checker {
  readonly #declarations: Declarations;
  readonly #issues: Issue[];
  readonly #found = new Substitutions();
  readonly #nodes: Expr[] = [];
  /** Lists and maps that may hold anything: the arguments of format(). */
  readonly #mixed = new Set<Expr>();
  #isFormatting = false;
  #paramsMade = 0;

  constructor(declarations: Declarations, issues: Issue[]) {
    this.#declarations = declarations;
    this.#issues = issues;
  }

  check(expr: Expr, scope: Scope): Type {
    const wasFormatting = this.#isFormatting;
    this.#isFormatting ||= expr.type === 'call' && expr.name === 'format';
    if (this.#isFormatting) this.#mixed.add(expr);
    const type = this.#typeOf(expr, scope);
    this.#isFormatting = wasFormatting;
    this.#found.resolve(type); // charges its size, before anything else walks it
    expr.checked = type;
    this.#nodes.push(expr);
    return type;
  }

  /** What was open while the rest was read is known now. */
  finish(): void {
    for (const node of this.#nodes) node.checked = this.#found.resolve(node.checked ?? ERROR, true);
    if (this.#issues.length > 0) return;
    for (const node of this.#nodes) {
      if (node.type === 'call') this.#checkLiteral(node);
      if (this.#mixed.has(node)) continue;
      if (node.type === 'list') this.#checkAlike(node.items);
      if (node.type === 'map') {
        this.#checkAlike(node.entries.map(({ key }) => ({ value: key, isOptional: false })));
        this.#checkAlike(node.entries);
      }
    }
  }

  /** Kubernetes wants all values of a list to be of one type. */
  #checkAlike(items: ListLiteral['items']): void {
    const types = items.map(({ value: { checked = DYN }, isOptional }) =>
      isOptional ? (unwrapOptional(checked) ?? checked) : checked,
    );
    const [first = DYN] = types;
    const other = types.findIndex((type) => !isSameType(first, type));
    if (other >= 0) this.#mismatch(items[other]?.value.at ?? 0, first, types[other] ?? DYN);
  }

  /** Constants that can never be what they are taken for. */
  #checkLiteral({ name, args }: Call): void {
    const literal = args.at(-1);
    const isValid = LITERALS[name];
    if (isValid === undefined || literal?.type !== 'literal' || typeof literal.value !== 'string') return;
    if (!isValid(literal.value)) this.#wrong(literal.at, `invalid ${name} argument`);
  }

  #typeOf(expr: Expr, scope: Scope): Type {
    switch (expr.type) {
      case 'literal':
        return typeOfValue(expr.value);
      case 'ident':
        return this.#variable(expr.name, scope) ?? this.#undeclared(expr.at, expr.name);
      case 'select':
        return this.#select(expr, scope);
      case 'call':
        return this.#call(expr, scope);
      case 'list':
        return this.#list(expr, scope);
      case 'map':
        return this.#map(expr, scope);
      case 'struct':
        return this.#struct(expr, scope);
      case 'fold':
        return this.#fold(expr, scope);
      case 'bind':
        return this.check(expr.body, new Map([...scope, [expr.name, this.check(expr.value, scope)]]));
      default:
        return expr satisfies never;
    }
  }

  #variable(name: string, scope: Scope): Type | undefined {
    return scope.get(name) ?? this.#declarations.variable(name);
  }

  #undeclared(at: number, name: string): Type {
    return this.#wrong(at, `undeclared reference to '${name}' (in container '')`);
  }

  #wrong(at: number, message: string): Type {
    this.#issues.push({ at, message });
    return ERROR;
  }

  #mismatch(at: number, expected: Type, actual: Type): Type {
    return this.#wrong(at, `expected type '${formatType(expected)}' but found '${formatType(actual)}'`);
  }

  #select(expr: Select, scope: Scope): Type {
    const name = qualifiedName(expr);
    const variable =
      name === null || scope.has(name.split('.')[0] ?? '') ? undefined : this.#declarations.variable(name);
    if (name !== null && variable !== undefined) {
      expr.variable = name;
      return variable;
    }
    const operand = this.#found.resolve(this.check(expr.operand, scope));
    const inner = unwrapOptional(operand);
    const field = this.#field(expr, inner ?? operand);
    if (expr.mode === 'test') return BOOL;
    return inner !== null || expr.mode === 'optional' ? optionalOf(field) : field;
  }

  #field({ at, field }: Select, operand: Type): Type {
    if (operand.kind === 'map') return operand.params[1] ?? DYN;
    if (operand.kind === 'struct')
      return operand.field === undefined
        ? DYN
        : (operand.field(field) ?? this.#wrong(at, `undefined field '${field}'`));
    if (operand.kind === 'param') this.#found.isAssignable(DYN, operand);
    else if (!isDynOrError(operand)) this.#wrong(at, `type '${formatType(operand)}' does not support field selection`);
    return DYN;
  }

  #call(expr: Call, scope: Scope): Type {
    const { functions } = this.#declarations;
    const args = expr.args.map((arg) => this.check(arg, scope));
    const prefix = expr.target === null ? null : qualifiedName(expr.target);
    const qualified = prefix === null ? undefined : functions.get(`${prefix}.${expr.name}`);
    if (qualified !== undefined) {
      expr.isQualified = true;
      return this.#resolve(expr, { overloads: qualified, name: `${prefix}.${expr.name}`, args, isMember: false });
    }
    const target = expr.target === null ? [] : [this.check(expr.target, scope)];
    const overloads = functions.get(expr.name);
    if (overloads === undefined) return this.#undeclared(expr.at, expr.name);
    const isMember = expr.target !== null;
    return this.#resolve(expr, { overloads, name: expr.name, args: [...target, ...args], isMember });
  }

  #resolve(
    expr: Call,
    {
      overloads,
      name,
      args,
      isMember,
    }: {
      readonly overloads: readonly Overload[];
      readonly name: string;
      readonly args: readonly Type[];
      readonly isMember: boolean;
    },
  ): Type {
    if (name === '_&&_' || name === '_||_') {
      for (const [i, arg] of args.entries())
        if (!this.#found.isAssignable(arg, BOOL))
          this.#mismatch(expr.args[i]?.at ?? expr.at, BOOL, this.#found.resolve(arg));
      expr.overloads = overloads;
      return BOOL;
    }
    const fitting: Overload[] = [];
    let result: Type | undefined;
    for (const overload of overloads) {
      if (overload.isMember !== isMember) continue;
      const fresh = this.#fresh(overload);
      if (!this.#found.areAssignable(args, fresh.args)) continue;
      fitting.push(overload);
      const own = this.#found.resolve(fresh.result);
      if (result === undefined) result = own;
      else if (!isSameType(result, own)) result = DYN;
    }
    expr.overloads = fitting;
    if (result !== undefined) return result;
    const shown = args.map((arg) => formatType(this.#found.resolve(arg, true)));
    const signature = isMember ? `${shown[0]}.(${shown.slice(1).join(', ')})` : `(${shown.join(', ')})`;
    return this.#wrong(expr.at, `found no matching overload for '${name}' applied to '${signature}'`);
  }

  /** A signature's type parameters are its own at each call. */
  #fresh({ args, result }: Overload): { readonly args: readonly Type[]; readonly result: Type } {
    const made = new Map<string, Type>();
    const rename = (type: Type): Type => {
      if (type.kind === 'param') {
        const known = made.get(type.name) ?? this.#newParam();
        made.set(type.name, known);
        return known;
      }
      return type.params.length === 0 ? type : { ...type, params: type.params.map(rename) };
    };
    return { args: args.map(rename), result: rename(result) };
  }

  #newParam(): Type {
    this.#paramsMade += 1;
    return typeParam(`_var${this.#paramsMade}`);
  }

  #list({ items }: ListLiteral, scope: Scope): Type {
    let joined: Type | undefined;
    for (const { value, isOptional } of items) joined = this.#join(joined, this.#element(value, isOptional, scope));
    return listOf(joined ?? this.#newParam());
  }

  #map({ entries }: MapLiteral, scope: Scope): Type {
    let keys: Type | undefined;
    let values: Type | undefined;
    for (const { key, value, isOptional } of entries) {
      keys = this.#join(keys, this.check(key, scope));
      values = this.#join(values, this.#element(value, isOptional, scope));
    }
    return mapOf(keys ?? this.#newParam(), values ?? this.#newParam());
  }

  /** The type of what `?value` puts in. */
  #element(value: Expr, isOptional: boolean, scope: Scope): Type {
    const type = this.check(value, scope);
    if (!isOptional) return type;
    const inner = unwrapOptional(this.#found.resolve(type));
    if (inner !== null) return inner;
    return type.kind === 'dyn' ? type : this.#mismatch(value.at, optionalOf(type), type);
  }

  /** Values of different types are of any; finish() says that this is not wanted. */
  #join(joined: Type | undefined, type: Type): Type {
    if (joined === undefined) return type;
    return this.#found.isAssignable(joined, type) ? mostGeneral(joined, type) : DYN;
  }

  #struct({ at, name, fields }: StructLiteral, scope: Scope): Type {
    const type = this.#declarations.struct(name);
    if (type === undefined) return this.#undeclared(at, name);
    for (const field of fields) {
      const value = this.#element(field.value, field.isOptional, scope);
      const expected = type.field?.(field.name) ?? null;
      if (expected === null) this.#wrong(field.at, `undefined field '${field.name}'`);
      else if (!this.#found.isAssignable(expected, value))
        this.#wrong(
          field.at,
          `expected type of field '${field.name}' is '${formatType(expected)}' but provided type is '${formatType(this.#found.resolve(value, true))}'`,
        );
    }
    return type;
  }

  #fold(expr: Fold, scope: Scope): Type {
    const range = this.#found.resolve(this.check(expr.range, scope));
    const start = this.check(expr.start, scope);
    const inside = new Map([...scope, [expr.result, start]]);
    const [item, item2] = this.#itemsOf(range, expr);
    const loop = new Map([...inside, [expr.item, item]]);
    if (expr.item2 !== null) loop.set(expr.item2, item2);
    this.#expect(expr.condition, BOOL, loop);
    this.#expect(expr.step, start, loop);
    return this.#found.resolve(this.check(expr.end, inside));
  }

  #expect(expr: Expr, expected: Type, scope: Scope): void {
    const type = this.check(expr, scope);
    if (!this.#found.isAssignable(expected, type))
      this.#mismatch(expr.at, this.#found.resolve(expected, true), this.#found.resolve(type, true));
  }

  /** The types of a fold's variables. */
  #itemsOf(range: Type, { range: { at }, item2 }: Fold): readonly [Type, Type] {
    const [first = DYN, second = DYN] = range.params;
    switch (range.kind) {
      case 'list':
        return item2 === null ? [first, DYN] : [INT, first];
      case 'map':
        return [first, second];
      case 'dyn':
      case 'error':
      case 'param':
        this.#found.isAssignable(DYN, range);
        return [DYN, DYN];
      default: {
        const why = `expression of type '${formatType(range)}' cannot be range of a comprehension (must be list, map, or dynamic)`;
        return [this.#wrong(at, why), ERROR];
      }
    }
  }
}
