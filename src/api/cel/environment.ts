import { errorText } from '../error-text.ts';
import type { Expr } from './ast.ts';
import { PatternBudgetError } from '../regex.ts';
import { BudgetExceeded, compileError, type Issue } from './cel-error.ts';
import { check } from './checker.ts';
import { estimateCost } from './estimate.ts';
import { functionsOf } from './function.ts';
import { AUTHORIZATION } from './library/authorizer.ts';
import { FORMAT_LIBRARY } from './library/format.ts';
import { LISTS } from './library/lists.ts';
import { NET } from './library/net.ts';
import { OPTIONAL } from './library/optional.ts';
import { QUANTITIES } from './library/quantity.ts';
import { REGEX } from './library/regex.ts';
import { SEMVERS } from './library/semver.ts';
import { STANDARD } from './library/standard.ts';
import { STRINGS } from './library/strings.ts';
import { TIME } from './library/time.ts';
import { URLS } from './library/url.ts';
import { parse } from './parser.ts';
import { Frame, plan, type Run, typeNamed } from './plan.ts';
import type { SchemaType } from './schema-type.ts';
import type { Type } from './type.ts';
import { isFailure, type Value } from './value.ts';

/** Units that one evaluation may cost in Kubernetes (apiserver pkg/apis/cel/config.go): a tenth of a second there. */
const CALL_COST_MAX = 1_000_000;

const FUNCTIONS = functionsOf(
  STANDARD,
  OPTIONAL,
  TIME,
  STRINGS,
  LISTS,
  REGEX,
  URLS,
  NET,
  QUANTITIES,
  SEMVERS,
  FORMAT_LIBRARY,
  AUTHORIZATION,
);

/** What an evaluation came to: a value, or why there is none. */
export type Outcome =
  | { readonly cost: number; readonly value: Value }
  | { readonly cost: number; readonly error: string; readonly isTooCostly: boolean };

interface Options {
  /** The structs that expressions may make: `Object.spec{}`. */
  readonly struct?: (name: string) => Type | undefined;
}

/** The variables that expressions of one place may use, with all of Kubernetes' functions. */
export class Environment {
  readonly #variables: ReadonlyMap<string, Type | SchemaType>;
  readonly #options: Options;

  constructor(variables: Readonly<Record<string, Type | SchemaType>>, options: Options = {}) {
    this.#variables = new Map(Object.entries(variables));
    this.#options = options;
  }

  /** @throws CompileError in cel-go's words, each place marked */
  compile(source: string): Program {
    const expr = parse(source);
    const issues: Issue[] = [];
    const used = new Set<string>();
    const type = check(
      expr,
      {
        functions: FUNCTIONS,
        struct: (name) => this.#options.struct?.(name),
        variable: (name) => {
          const variable = this.#variables.get(name);
          if (variable === undefined) return typeNamed(name);
          used.add(name);
          return 'kind' in variable ? variable : variable.type;
        },
      },
      issues,
    );
    if (issues.length > 0) throw compileError(source, issues);
    return new Program(expr, { type, used, schemas: this.#variables });
  }
}

interface Checked {
  readonly type: Type;
  readonly used: ReadonlySet<string>;
  readonly schemas: ReadonlyMap<string, Type | SchemaType>;
}

/** An expression that is understood and can be evaluated any number of times. */
export class Program {
  readonly type: Type;
  /** The variables that stand in it. */
  readonly variables: ReadonlySet<string>;
  readonly #expr: Expr;
  readonly #schemas: Checked['schemas'];
  #run: Run | undefined;

  constructor(expr: Expr, { type, used, schemas }: Checked) {
    this.#expr = expr;
    this.type = type;
    this.variables = used;
    this.#schemas = schemas;
  }

  /** What it can cost at most, with the largest values that the variables' schemas allow. */
  estimateCost(): number {
    return estimateCost(this.#expr, (name) => {
      // Kubernetes takes the name of a type for as large as `self` (schema/cel/compilation.go, EstimateSize).
      const variable = this.#schemas.get(name) ?? this.#schemas.get('self');
      return variable === undefined || 'kind' in variable ? undefined : variable;
    }).max;
  }

  /**
   * @param variable gives the values; asked when one is needed, more than once perhaps
   * @throws only what `variable` and functions given as values throw
   */
  evaluate(variable: (name: string) => Value | undefined, costMax = CALL_COST_MAX): Outcome {
    this.#run ??= plan(this.#expr);
    const frame = new Frame(variable, Math.min(costMax, CALL_COST_MAX));
    try {
      const value = this.#run(frame);
      return isFailure(value)
        ? { cost: frame.cost, error: value.message, isTooCostly: false }
        : { cost: frame.cost, value };
    } catch (error) {
      if (error instanceof BudgetExceeded) return { cost: frame.cost, error: errorText(error), isTooCostly: true };
      // No later expression could match anything either: so this one takes all that is left.
      if (error instanceof PatternBudgetError) return { cost: Infinity, error: errorText(error), isTooCostly: true };
      if (error instanceof RangeError) return { cost: frame.cost, error: errorText(error), isTooCostly: false };
      throw error;
    }
  }
}
