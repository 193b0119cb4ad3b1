/** The part of an ESTree node that the rule reads. */
interface Node {
  readonly type: string;
  readonly name?: string;
  readonly value?: unknown;
  readonly callee?: Node;
  readonly property?: Node;
  readonly arguments?: readonly Node[];
  readonly elements?: readonly (Node | null)[];
  readonly properties?: readonly Node[];
}

interface Context {
  report(problem: { readonly node: Node; readonly message: string }): void;
}

/** tap's assertions that compare only what the pattern has. */
const PARTIAL = /^(match|matchStrict|has|hasStrict)$/;

/** The parts of a pattern that fit every list or object. */
function emptyParts(node: Node | null | undefined): readonly Node[] {
  if (node?.type === 'Property') return emptyParts(node.value as Node);
  if (node?.type !== 'ArrayExpression' && node?.type !== 'ObjectExpression') return [];
  const parts = node.elements ?? node.properties ?? [];
  return parts.length === 0 ? [node] : parts.flatMap((part) => emptyParts(part));
}

const noEmptyPattern = {
  create: (context: Context) => ({
    CallExpression({ callee, arguments: given }: Node): void {
      const name = callee?.property?.name ?? '';
      if (!PARTIAL.test(name)) return;
      for (const node of emptyParts(given?.[1]))
        context.report({
          node,
          message: `This empty pattern makes ${name}() pass for any value. Use t.same(), Empty from test/empty.ts, or Object for any.`,
        });
    },
  }),
};

/** The project's own rules for oxlint. */
// oxlint-disable-next-line import/no-default-export -- oxlint loads a plugin by its default export
export default { meta: { name: 'bramble' }, rules: { 'no-empty-pattern': noEmptyPattern } };
