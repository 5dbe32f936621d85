import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Stat } from '@quorate/protocol/client/stat'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { textOf } from '../client/operation-codec.ts'
import type { CommittedTree } from '../history/committed-tree.ts'
import type { ModelNode } from '../history/model-tree.ts'
import type { Observation, Replied } from '../history/observation.ts'
import { isSessionOwner } from '../history/tree-view.ts'
import { formatZxid } from '../history/txn-chronicle.ts'
import { stepsOf } from '../history/txn-steps.ts'
import type { Checker } from './checker.ts'

/**
 * Every reply matches the tree at its zxid, in every field. Together with zxid-order, this is sequential consistency: sessions see one
 * history, never go back in it, and see their own writes.
 *
 * 1. A read finds a node if and only if it existed at that zxid, with the data and stat that it had then. This also holds for each part of
 *    a multiRead.
 * 2. A list of children names exactly the children that existed.
 * 3. The stat that a write returns is that of the node immediately after the write.
 * 4. The same holds for the committed part of a read-only server's log. The rest of its log may never be committed, so nodes that it
 *    changes are skipped.
 */
export class ReadState implements Checker {
  readonly name = 'read-state'
  readonly reads: Checker['reads'] = ['connected', 'replied']
  readonly #committed: CommittedTree
  readonly #readOnlyConnections = new Set<number>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'connected' && observation.isReadOnly === true)
      this.#readOnlyConnections.add(observation.connection)
    if (observation.type !== 'replied') return undefined
    const isReadOnly = this.#readOnlyConnections.has(observation.connection)
    for (const part of partsOf(observation)) {
      const problem = isReadOnly ? this.#readOnlyProblem(part) : this.#problem(part)
      if (problem !== undefined)
        return `${observation.client} receives a wrong reply to ${observation.xid} at ${formatZxid(observation.zxid)}: ${problem}`
    }
    return undefined
  }

  #readOnlyProblem(reply: Replied): string | undefined {
    const path = readPath(reply)
    let entry = this.#committed.chronicle.entryOf(reply.zxid)
    for (; entry !== undefined && entry.position < 0; entry = entry.parent) {
      const steps = entry.txn === undefined ? [] : stepsOf(entry.txn)
      if (steps.some((step) => step.path === path)) return undefined
    }
    return entry === undefined ? undefined : this.#problem({ ...reply, zxid: entry.zxid })
  }

  #problem(reply: Replied): string | undefined {
    const { operation, err, answer, zxid } = reply
    const path = readPath(reply)
    if (path === undefined || path === '/' || path.startsWith('/zookeeper')) return undefined
    const node = this.#committed.nodeAt(path, zxid)
    if (err === ErrorCode.NoNode && operation?.type !== 'setData')
      return node === undefined ? undefined : `${path} has existed since ${formatZxid(node.czxid)}`
    if (err !== ErrorCode.Ok) return undefined
    if (node === undefined) return `${path} is returned but does not exist`
    const { data, stat, children } = answer
    return (
      (data === undefined || data === node.data
        ? undefined
        : `the data of ${path} is ${data}, which does not match version ${node.version}`) ??
      (stat === undefined ? undefined : statProblem(path, node, stat)) ??
      (children === undefined ? undefined : this.#childrenProblem(path, node, children, zxid))
    )
  }

  #childrenProblem(
    path: string,
    node: ModelNode,
    children: readonly string[],
    zxid: Zxid,
  ): string | undefined {
    if (new Set(children).size !== children.length || children.length !== node.childCount)
      return `${path} is shown with ${children.length} children but has ${node.childCount}`
    const stranger = children.find(
      (child) => this.#committed.nodeAt(`${path}/${child}`, zxid) === undefined,
    )
    return stranger === undefined ? undefined : `${path} has no child ${stranger}`
  }
}

/** Splits the reply to a multiRead into one reply per part. Any other reply is returned unchanged. */
function partsOf(reply: Replied): readonly Replied[] {
  const { operation, answer } = reply
  if (operation?.type !== 'multiRead') return [reply]
  return (answer.results ?? []).map((result, at) => {
    const part = {
      ...reply,
      operation: { type: 'getData', path: operation.paths[at]!, watch: false },
    } as const
    if (result.type === -1) return { ...part, err: result.err, answer: {} }
    if (result.type !== OpCode.getData) return { ...part, answer: {} }
    return { ...part, answer: { data: textOf(result.data), stat: result.stat } }
  })
}

/** The node whose state the answer shows. */
function readPath({ operation, answer }: Replied): string | undefined {
  switch (operation?.type) {
    case 'create':
      return answer.path
    case 'getData':
    case 'exists':
    case 'getChildren':
    case 'setData':
      return operation.path
    default:
      return undefined
  }
}

const statFields = ['czxid', 'mzxid', 'pzxid', 'ctime', 'mtime', 'version', 'aversion'] as const

export function statProblem(path: string, node: ModelNode, stat: Stat): string | undefined {
  const field = statFields.find((name) => stat[name] !== node[name])
  if (field !== undefined)
    return `${field} of ${path} is ${stat[field]} and should be ${node[field]}`
  if (stat.numChildren !== node.childCount)
    return `${path} has ${node.childCount} children; its stat reports ${stat.numChildren}`
  // The cversion that clients see counts deletions too.
  const cversion = node.cversion * 2 - node.childCount
  if (stat.cversion !== cversion)
    return `cversion of ${path} is ${stat.cversion} and should be ${cversion}`
  // Clients see 0 for an owner that is not a session.
  const owner = isSessionOwner(node.owner) ? node.owner : 0n
  return BigInt.asUintN(64, stat.ephemeralOwner) === owner
    ? undefined
    : `the owner of ${path} is ${stat.ephemeralOwner} and should be ${owner}`
}
