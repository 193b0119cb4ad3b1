import { compileError } from './cel-error.ts';
import { DYN, ERROR, isDynOrError, isSameType, type Type } from './type.ts';

/** Parts of types that checking one expression may look at: `.map(x, {x: x})` doubles a type each time. */
const STEPS_MAX = 500_000;

/** The types that type parameters have been found to be; the rules are those of cel-go's checker/types.go. */
export class Substitutions {
  readonly #found = new Map<string, Type>();
  /** The earlier values of the parameters that the present attempt has set. */
  #undo: (readonly [string, Type | undefined])[] = [];
  #steps = 0;

  /** Whether a value of one type may stand for the other; remembers what that says of type parameters. */
  isAssignable(a: Type, b: Type): boolean {
    return this.#attempt(() => this.#assignable(a, b));
  }

  areAssignable(a: readonly Type[], b: readonly Type[]): boolean {
    return this.#attempt(() => this.#allAssignable(a, b));
  }

  /** The type with what is known of its parameters filled in. @param isFinal unknown ones become dyn */
  resolve(type: Type, isFinal = false): Type {
    this.#step();
    const found = type.kind === 'param' ? this.#found.get(type.name) : undefined;
    if (found !== undefined) return this.resolve(found, isFinal);
    if (type.kind === 'param') return isFinal ? DYN : type;
    if (type.params.length === 0) return type;
    return { ...type, params: type.params.map((param) => this.resolve(param, isFinal)) };
  }

  #attempt(test: () => boolean): boolean {
    this.#undo = [];
    if (test()) return true;
    for (const [name, before] of this.#undo.toReversed())
      if (before === undefined) this.#found.delete(name);
      else this.#found.set(name, before);
    return false;
  }

  #set(name: string, type: Type): void {
    this.#undo.push([name, this.#found.get(name)]);
    this.#found.set(name, type);
  }

  /** @throws CompileError */
  #step(): void {
    this.#steps += 1;
    if (this.#steps > STEPS_MAX) throw compileError('', [{ at: 0, message: 'expression is too complex to check' }]);
  }

  #assignable(a: Type, b: Type): boolean {
    if (b.kind === 'param') {
      const known = this.#found.has(b.name);
      if (this.#substitutes(a, b)) return true;
      if (known) return false;
    }
    if (a.kind === 'param') return this.#substitutes(b, a);
    if (isDynOrError(a) || isDynOrError(b)) return true;
    if (a.kind === 'null') return isNullable(b);
    if (b.kind === 'null') return isNullable(a);
    if (a.kind === 'type') return b.kind === 'type';
    return a.kind === b.kind && a.name === b.name && this.#allAssignable(a.params, b.params);
  }

  #allAssignable(a: readonly Type[], b: readonly Type[]): boolean {
    return a.length === b.length && a.every((type, i) => this.#assignable(type, b[i] ?? ERROR));
  }

  /** Whether the parameter may be this type. */
  #substitutes(type: Type, param: Type): boolean {
    if (isSameType(type, param)) return true;
    const found = this.#found.get(param.name);
    if (found === undefined) {
      if (this.#contains(type, param)) return false;
      this.#set(param.name, type);
      return true;
    }
    if (isSameType(type, found)) return true;
    if (!this.#assignable(type, found)) return false;
    const general = mostGeneral(type, found);
    if (!this.#contains(general, param)) this.#set(param.name, general);
    return true;
  }

  #contains(type: Type, param: Type): boolean {
    this.#step();
    if (isSameType(type, param)) return true;
    const found = type.kind === 'param' ? this.#found.get(type.name) : undefined;
    if (found !== undefined) return this.#contains(found, param);
    return type.params.some((inner) => this.#contains(inner, param));
  }
}

function isNullable({ kind }: Type): boolean {
  return ['opaque', 'struct', 'duration', 'timestamp', 'null'].includes(kind);
}

/** The one of two types that go together that says less. */
export function mostGeneral(a: Type, b: Type): Type {
  return isLessSpecific(a, b) ? a : b;
}

function isLessSpecific(a: Type, b: Type): boolean {
  if (a.kind === 'dyn' || a.kind === 'param') return true;
  if (b.kind === 'dyn' || b.kind === 'param' || a.kind !== b.kind) return false;
  if (a.kind === 'type') return true;
  return a.name === b.name && a.params.every((param, i) => isLessSpecific(param, b.params[i] ?? ERROR));
}
