/** One instruction of a compiled pattern, as in Go's regexp/syntax.Inst. */
interface Instruction {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  matchRune(rune: number): boolean;
}

/** A compiled pattern, as in Go's regexp/syntax.Prog. */
export interface Program {
  readonly inst: readonly Instruction[];
  readonly start: number;
  /** Conditions of position that hold wherever a match begins. */
  startCond(): number;
}

/** A match, by indexes into the text. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Go's numbers: 1 and 2 are alternatives, those above `nop` read a character. */
const OP = { altMatch: 2, capture: 3, empty: 4, match: 6, nop: 7, any: 10, anyButNewline: 11 };
const AT = { lineStart: 1, lineEnd: 2, textStart: 4, textEnd: 8, wordEdge: 16, noWordEdge: 32 };
const NEWLINE = 10;
const NO_RUNE = -1;

/** Threads in order of priority. Arrays are used again for each character, so `length` says how much of them counts. */
interface Threads {
  /** Pairs: the instruction, and the index at which the thread's match began. */
  readonly pairs: Int32Array;
  length: number;
}

/**
 * Runs a program over a text with all threads in step (Pike's machine, https://swtch.com/~rsc/regexp/regexp2.html).
 * RE2JS has such a machine too, but a caller can neither stop it nor bound the memory of its caches.
 */
export class RegexMachine {
  readonly #program: Program;
  readonly #spend: (steps: number) => void;
  readonly #isAnchored: boolean;
  /** The round in which each instruction last got a thread: it gets one per position. */
  readonly #visited: Float64Array;
  #round = 0;
  readonly #threads: readonly [Threads, Threads];

  /** @param spend is told of the work done, and throws to stop it */
  constructor(program: Program, spend: (steps: number) => void) {
    this.#program = program;
    this.#spend = spend;
    this.#isAnchored = (program.startCond() & AT.textStart) !== 0;
    this.#visited = new Float64Array(program.inst.length);
    const empty = (): Threads => ({ pairs: new Int32Array(2 * program.inst.length), length: 0 });
    this.#threads = [empty(), empty()];
  }

  /** The leftmost match from an index on, chosen as Perl does. @param isAnyEnough stops at the first that is seen */
  find(text: string, from: number, isAnyEnough: boolean): Span | undefined {
    let found: Span | undefined;
    let [threads, next] = this.#threads;
    threads.length = 0;
    this.#round += 1;
    for (let at = from; ;) {
      if (found === undefined && (at === 0 || !this.#isAnchored)) this.#add(threads, this.#program.start, at, text, at);
      if (threads.length === 0 && (found !== undefined || this.#isAnchored)) return found;
      const rune = text.codePointAt(at) ?? NO_RUNE;
      const after = at + (rune > 0xffff ? 2 : 1);
      next.length = 0;
      this.#round += 1;
      for (let i = 0; i < threads.length; i += 2) {
        const instruction = this.#program.inst[threads.pairs[i] ?? 0];
        const start = threads.pairs[i + 1] ?? 0;
        if (instruction?.op === OP.match) {
          found = { start, end: at };
          if (isAnyEnough) return found;
          break; // threads of lower priority lose
        }
        if (instruction !== undefined && takes(instruction, rune)) this.#add(next, instruction.out, start, text, after);
      }
      if (rune === NO_RUNE) return found;
      const used = threads;
      threads = next;
      next = used;
      at = after;
    }
  }

  /** Adds a thread for each instruction that reads a character or matches, and that `first` leads to at this position. */
  #add(threads: Threads, first: number, start: number, text: string, at: number): void {
    const { inst } = this.#program;
    let steps = 0;
    for (let pc: number | undefined = first; pc !== undefined; steps += 1) {
      const instruction: Instruction | undefined = inst[pc];
      if (instruction === undefined || this.#visited[pc] === this.#round) {
        pc = waiting.pop();
        continue;
      }
      this.#visited[pc] = this.#round;
      const { op, out, arg }: Instruction = instruction;
      if (op === OP.match || op > OP.nop) {
        threads.pairs[threads.length++] = pc;
        threads.pairs[threads.length++] = start;
      }
      if (op <= OP.altMatch) waiting.push(arg);
      const goesOn = op <= OP.capture || op === OP.nop || (op === OP.empty && (arg & ~conditionsAt(text, at)) === 0);
      pc = goesOn ? out : waiting.pop();
    }
    this.#spend(steps);
  }
}

/** Empty between calls of `#add`. */
const waiting: number[] = [];

function takes(instruction: Instruction, rune: number): boolean {
  if (rune === NO_RUNE) return false;
  if (instruction.op === OP.any) return true;
  return instruction.op === OP.anyButNewline ? rune !== NEWLINE : instruction.matchRune(rune);
}

function conditionsAt(text: string, at: number): number {
  const before = at === 0 ? NO_RUNE : text.charCodeAt(at - 1);
  const after = at === text.length ? NO_RUNE : text.charCodeAt(at);
  let conditions = isWord(before) === isWord(after) ? AT.noWordEdge : AT.wordEdge;
  if (before === NO_RUNE) conditions |= AT.textStart | AT.lineStart;
  if (before === NEWLINE) conditions |= AT.lineStart;
  if (after === NO_RUNE) conditions |= AT.textEnd | AT.lineEnd;
  if (after === NEWLINE) conditions |= AT.lineEnd;
  return conditions;
}

/** Whether it is one of `[0-9A-Za-z_]`. */
function isWord(code: number): boolean {
  const lower = code | 0x20;
  return (code >= 0x30 && code <= 0x39) || (lower >= 0x61 && lower <= 0x7a) || code === 0x5f;
}
