/** In a pattern of `t.match()`: a list or an object that has no members. `[]` and `{}` would fit any. */
export function Empty(): void {}

Object.defineProperty(Empty, Symbol.hasInstance, {
  value: (found: object) => Object.values(found).every((member) => member === undefined),
});
