/** Lists the small edits that can be made to a source file, and compiles them in as switches. */
import ts from 'typescript'

export interface Mutant {
  readonly file: string
  readonly line: number
  readonly description: string
  /** The range of the expression that the switch replaces. */
  readonly start: number
  readonly end: number
  readonly edit:
    | { readonly kind: 'condition'; readonly value: boolean }
    | { readonly kind: 'boundary'; readonly operator: string; readonly position: number }
    | { readonly kind: 'call' }
}

const movedOperators: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
}
/** Assertions, probes and log entries decide nothing. */
const passiveName = /(^|[.#])(assert\w*|codeProbe|report|warn)$/

export function mutantsOf(file: string, text: string): readonly Mutant[] {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const mutants: Mutant[] = []
  const add = (node: ts.Node, change: string, edit: Mutant['edit']): void => {
    const start = node.getStart()
    const line = source.getLineAndCharacterOfPosition(start).line + 1
    const description = `${change}: ${node.getText().replaceAll(/\s+/g, ' ').slice(0, 90)}`
    mutants.push({ file, line, description, start, end: node.end, edit })
  }
  const dropCondition = (node: ts.Expression, value: boolean): void => {
    if (ts.isParenthesizedExpression(node)) dropCondition(node.expression, value)
    else if (!isLogical(node)) add(node, `always ${value}`, { kind: 'condition', value })
  }
  const visit = (node: ts.Node): void => {
    if (isPassive(node)) return
    if (ts.isIfStatement(node)) dropCondition(node.expression, !exits(node.thenStatement))
    else if (ts.isBinaryExpression(node)) {
      const operator = node.operatorToken.getText()
      const position = node.operatorToken.getStart()
      if (isLogical(node))
        for (const operand of [node.left, node.right]) dropCondition(operand, operator === '&&')
      else if (operator in movedOperators)
        add(node, `with ${movedOperators[operator]}`, { kind: 'boundary', operator, position })
    } else if (ts.isExpressionStatement(node) && calleeOf(node.expression) !== undefined)
      add(node.expression, 'without', { kind: 'call' })
    node.forEachChild(visit)
  }
  // Code outside functions runs only once, before a switch can be set.
  const findFunctions = (node: ts.Node): void =>
    ts.isFunctionLike(node) ? visit(node) : node.forEachChild(findFunctions)
  findFunctions(source)
  return mutants
}

function isLogical(node: ts.Node): boolean {
  return ts.isBinaryExpression(node) && ['&&', '||'].includes(node.operatorToken.getText())
}

/** Without its condition, a guard never leaves, and any other statement always runs. */
function exits(node: ts.Statement): boolean {
  if (ts.isBlock(node)) return node.statements.some(exits)
  return (
    ts.isReturnStatement(node) || ts.isThrowStatement(node) || ts.isBreakOrContinueStatement(node)
  )
}

function calleeOf(node: ts.Node): string | undefined {
  if (ts.isAwaitExpression(node) || ts.isVoidExpression(node)) return calleeOf(node.expression)
  const callee = ts.isCallExpression(node) ? node.expression.getText() : undefined
  return callee === 'super' ? undefined : callee
}

function isPassive(node: ts.Node): boolean {
  if (ts.isExpressionStatement(node)) return passiveName.test(calleeOf(node.expression) ?? '')
  if (ts.isBlock(node)) return node.statements.length > 0 && node.statements.every(isPassive)
  if (ts.isFunctionLike(node)) return passiveName.test(node.name?.getText() ?? '')
  if (!ts.isIfStatement(node) || node.elseStatement !== undefined) return false
  return node.expression.getText().includes('isSimulated()') || isPassive(node.thenStatement)
}

/** The text of `file`, where each of its mutants calls `switches.ts` with its index in `mutants`. Line numbers stay the same. */
export function withSwitches(file: string, text: string, mutants: readonly Mutant[]): string {
  const characters = text.split('')
  // Inner expressions are wrapped first. A comparison lies inside the condition that has the same range.
  const sizeOf = ({ start, end, edit }: Mutant): number =>
    end - start - (edit.kind === 'boundary' ? 0.5 : 0)
  const own = [...mutants.entries()].filter(([, it]) => it.file === file)
  for (const [id, { start, end, edit }] of own.toSorted(([, a], [, b]) => sizeOf(a) - sizeOf(b))) {
    let opening = `$mutant.isOn(${id}) || (`
    if (edit.kind === 'condition') opening = `$mutant.condition(${id}, ${edit.value}, `
    if (edit.kind === 'boundary') {
      opening = `$mutant.boundary(${id}, `
      characters.fill('', edit.position, edit.position + edit.operator.length)
      characters[edit.position] = `, '${edit.operator}',`
    }
    characters[start] = opening + characters[start]
    characters[end - 1] += ')'
  }
  return characters.join('')
}
