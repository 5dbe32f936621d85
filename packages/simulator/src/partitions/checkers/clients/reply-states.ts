/** Which states of the combined tree can explain a reply. */
import { isSequential as isSequentialMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { DeleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { effectsProblem, resultsProblem } from '../../../checkers/predicted-writes.ts'
import { statProblem } from '../../../checkers/read-state.ts'
import {
  type Answer,
  hasKeeperWrite,
  type Operation,
  type WriteOperation,
  writesIn,
} from '../../../client/operation.ts'
import { textOf } from '../../../client/operation-codec.ts'
import { parentOf } from '../../../history/txn-steps.ts'
import { pathsInvolved, type Prediction, predictWrites } from '../../../history/write-prediction.ts'
import type { Commit } from '../../model/combined-chronicle.ts'
import type { CombinedNode, CombinedTree, NodeSpan } from '../../model/combined-tree.ts'
import { isAtOrBelow, quotaAboveUnits, unitOf } from '../../model/units.ts'

/** What a reply says about one node. */
export interface Shown {
  readonly path: string
  readonly err: number
  readonly answer: Answer
}

/** The reads in a reply: one, or the parts of a multiRead. */
export function readsIn(operation: Operation, err: number, answer: Answer): readonly Shown[] {
  switch (operation.type) {
    case 'getData':
    case 'exists':
    case 'getChildren':
      return [{ path: operation.path, err, answer }]
    case 'multiRead':
      return operation.paths.map((path, at) => {
        const result = answer.results?.[at]
        if (result?.type !== OpCode.getData)
          return { path, err: result?.type === -1 ? result.err : err, answer: {} }
        return { path, err, answer: { data: textOf(result.data), stat: result.stat } }
      })
    default:
      return []
  }
}

/** The ranges of commit indexes in which the node matched the reply, oldest first. Ranges that end before `floor` are omitted. */
export function spansShowing(tree: CombinedTree, shown: Shown, floor: number): readonly NodeSpan[] {
  const spans = tree.spansOf(shown.path)
  const found: NodeSpan[] = []
  for (let at = spans.length - 1; at >= 0 && spans[at]!.to >= floor; at--)
    if (differenceOf(shown, spans[at]!.node) === undefined) found.unshift(spans[at]!)
  return found
}

export function differenceOf(shown: Shown, node: CombinedNode | undefined): string | undefined {
  const { path, err, answer } = shown
  if (node === undefined) return err === ErrorCode.NoNode ? undefined : `${path} does not exist`
  if (err !== ErrorCode.Ok) return `${path} exists, and the result is ${err}`
  const problem = answer.stat && statProblem(path, node, answer.stat)
  if (problem !== undefined) return problem
  if (answer.data !== undefined && answer.data !== (node.data ?? ''))
    return `${path} holds "${node.data}", not "${answer.data}"`
  const { children = node.children } = answer
  const isSame =
    children.length === node.childCount && node.children.every((it) => children.includes(it))
  return isSame ? undefined : `${path} has the children [${node.children.join(', ')}]`
}

export function crossesUnits(writes: readonly WriteOperation[]): boolean {
  return writes.some(
    ({ path }) => path === quotaAboveUnits || unitOf(path) !== unitOf(writes[0]!.path),
  )
}

/** The error of a write, or of the first operation of a multi that failed, with that operation's index or else -1. */
export function failureOf({ err, answer }: Pick<Shown, 'err' | 'answer'>): {
  readonly err: number
  readonly failedAt: number
} {
  const errors = (answer.results ?? []).map((it) => (it.type === -1 ? it.err : ErrorCode.Ok))
  const failedAt = errors.findIndex((each) => each !== ErrorCode.Ok)
  return { err: errors[failedAt] ?? err, failedAt }
}

/** Whether the reply to a successful write describes the transaction that carried it out. */
export function writeProblem(
  tree: CombinedTree,
  { operation, answer }: { readonly operation: Operation; readonly answer: Answer },
  commit: Commit,
): string | undefined {
  if (operation.type === 'deleteSubtree') return stepProblem(operation, answer, commit)
  const asked = writesIn(operation)
  const before = { tree, position: commit.index - 1, session: commit.header.clientId }
  if (hasKeeperWrite(operation)) {
    const prediction = predictWrites(asked, before)
    return (
      effectsProblem(prediction, commit.writes) ??
      resultsProblem(prediction, { operation, err: ErrorCode.Ok, answer })
    )
  }
  const first = asked[0]!
  const { err } = predictWrites([first], before)
  if (err !== ErrorCode.Ok) return `it should have failed with ${err}`
  const changing = asked.filter(({ type }) => type !== 'check')
  const done = commit.writes.filter(({ type }) => type !== OpCode.check)
  if (done.length !== changing.length || changing.some((it, at) => !isFor(it, done[at]!.path)))
    return `its transaction changes ${done.map(({ path }) => path).join(', ')}`
  if (operation.type === 'multi' || operation.type === 'delete') return undefined
  const { path } = done[0]!
  if (answer.path !== undefined && answer.path !== path) return `its transaction creates ${path}`
  if (isSequential(first)) {
    const { cversion } = tree.nodeAt(parentOf(path), commit.index - 1)!
    if (Number(path.slice(-10)) !== cversion) return `${path} should have the number ${cversion}`
  }
  const data = 'data' in first ? first.data : ''
  return differenceOf({ path, err, answer: { ...answer, data } }, tree.nodeAt(path, commit.index))
}

/** A client counts the deleted nodes of a recursive delete by the results of each step, and goes on if the first is a check. */
function stepProblem(
  { path, limit }: DeleteSubtreeRequest,
  { results = [] }: Answer,
  commit: Commit,
): string | undefined {
  const done = commit.writes.filter(({ type }) => type !== OpCode.check)
  const paths = done.map((write) => write.path)
  const isLast = results[0]?.type !== OpCode.check
  const isInside = done.every((it) => it.type === OpCode.delete && isAtOrBelow(it.path, path))
  const isCounted = done.length === results.length - (isLast ? 0 : 1)
  // Only a subtree above the units may take more steps than its size requires.
  const isFull = isLast || done.length === limit || unitOf(path) === undefined
  if (isInside && isCounted && isFull && done.length <= limit && isLast === paths.includes(path))
    return undefined
  return `its transaction changes ${paths.join(', ')}, and the step is ${isLast ? '' : 'not '}the last`
}

/** The first commit index, at or after `floor`, at which the model's prediction for the writes explains their failure. */
export function firstFailure(
  tree: CombinedTree,
  writes: readonly WriteOperation[],
  { floor, session }: { readonly floor: number; readonly session: SessionId },
  explains: (prediction: Prediction) => boolean,
): number | undefined {
  const spans = [...pathsInvolved(tree, writes)].flatMap((path) => tree.spansOf(path))
  const indexes = spans.filter(({ to }) => to >= floor).map(({ from }) => Math.max(from, floor))
  return indexes
    .toSorted((a, b) => a - b)
    .find((position) => explains(predictWrites(writes, { tree, position, session })))
}

function isFor(write: WriteOperation, path: string): boolean {
  return write.path === (isSequential(write) ? path.slice(0, -10) : path)
}

function isSequential(write: WriteOperation): boolean {
  return write.type === 'create' && isSequentialMode(write.mode)
}
