/** The project's own rules for oxlint, which `.oxlintrc.json` loads as a plugin. */

/** The parts of an ESTree node that the rules read. */
interface SyntaxNode {
  readonly type: string
  readonly elements?: readonly (SyntaxNode | null)[]
  readonly expression?: SyntaxNode
}

interface RuleContext {
  readonly sourceCode: { getText(node: SyntaxNode): string }
  report(problem: { readonly node: SyntaxNode; readonly message: string }): void
}

interface Rule {
  create(context: RuleContext): object
}

const assertionTypes = new Set(['TSAsExpression', 'TSSatisfiesExpression', 'TSNonNullExpression'])

/** Rejects `const [a, b] = [x, y]` and `[a, b] = [x, y]`. A swap is allowed, and so is taking the elements of a spread. */
const noPackedVariables: Rule = {
  create(context) {
    const textsOf = ({ elements = [] }: SyntaxNode): string[] =>
      elements.map((it) => (it === null ? '' : context.sourceCode.getText(withoutAssertion(it))))
    const check = (target: SyntaxNode, source: SyntaxNode | null): void => {
      if (target.type !== 'ArrayPattern' || source === null) return
      const values = withoutAssertion(source)
      if (values.type !== 'ArrayExpression') return
      if (values.elements!.some((it) => it?.type === 'SpreadElement')) return
      if (textsOf(target).join() === textsOf(values).toReversed().join()) return
      context.report({ node: target, message: 'Write one statement for each variable.' })
    }
    return {
      VariableDeclarator: (node: { id: SyntaxNode; init: SyntaxNode | null }) =>
        check(node.id, node.init),
      AssignmentExpression: (node: { left: SyntaxNode; right: SyntaxNode }) =>
        check(node.left, node.right),
    }
  },
}

function withoutAssertion(node: SyntaxNode): SyntaxNode {
  return assertionTypes.has(node.type) ? withoutAssertion(node.expression!) : node
}

const plugin: { readonly meta: object; readonly rules: Readonly<Record<string, Rule>> } = {
  meta: { name: 'quorate' },
  rules: { 'no-packed-variables': noPackedVariables },
}

export default plugin
