import { CelMap, Failure, type Value } from '../../../api/cel/value.ts';
import type { UnknownObject } from '../../../api/objects.ts';
import type { ServedKind } from '../../registry/served-kind.ts';
import type { AdmissionRequest } from '../admission-request.ts';
import { type Answers, Budget, type Expression, Scope } from '../expressions.ts';

/** Units that the expressions of one policy may cost together on one request: a fifth of upstream's, as for the rules of a kind. */
const COST_MAX = 2_000_000;

/** `variables`: each is worked out when it is first asked for. */
class Variables extends CelMap {
  readonly #expressions: ReadonlyMap<string, Expression>;
  readonly #scope: PolicyScope;
  readonly #known = new Map<string, Value>();

  constructor(expressions: ReadonlyMap<string, Expression>, scope: PolicyScope) {
    super();
    this.#expressions = expressions;
    this.#scope = scope;
  }

  keys(): Iterable<Value> {
    return this.#expressions.keys();
  }

  get(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const program = this.#expressions.get(key)?.program();
    if (program === undefined) return undefined;
    const value =
      'error' in program
        ? new Failure(`composited variable ${JSON.stringify(key)} fails to compile: ${program.error}`)
        : this.#evaluate(key, program);
    this.#known.set(key, value);
    return value;
  }

  #evaluate(key: string, program: Exclude<ReturnType<Expression['program']>, { readonly error: string }>): Value {
    const { budget, scope } = this.#scope;
    const outcome = program.evaluate(scope.variable, budget.left);
    budget.charge(outcome.cost);
    if ('value' in outcome) return outcome.value;
    return new Failure(`composited variable ${JSON.stringify(key)} fails to evaluate: ${outcome.error}`);
  }
}

/** What the expressions of one policy see of a request, and what they may still cost. */
export class PolicyScope {
  readonly scope: Scope;
  budget = new Budget(COST_MAX);

  constructor(
    { request, kind }: { readonly request: AdmissionRequest; readonly kind: ServedKind },
    given: {
      readonly answers: Answers;
      readonly params: UnknownObject | null;
      readonly namespace: object | null;
      readonly signal: AbortSignal;
    },
    variables: ReadonlyMap<string, Expression>,
  ) {
    this.scope = new Scope(request, kind, given);
    this.scope.set('variables', new Variables(variables, this));
  }

  /** Audit annotations have a budget of their own. */
  renewBudget(): void {
    this.budget = new Budget(COST_MAX);
  }
}
