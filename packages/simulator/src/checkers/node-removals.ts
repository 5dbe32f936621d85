import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { CommittedTree } from '../history/committed-tree.ts'
import { containerOwner } from '../history/model-tree.ts'
import type { Observation } from '../history/observation.ts'
import { CommittedCursor, formatZxid } from '../history/txn-chronicle.ts'
import { type Checker, committingTypes } from './checker.ts'

const ttlMask = 0xff_ffff_ffffn

/**
 * Servers delete nodes automatically only when the nodes are eligible.
 *
 * 1. Only containers and TTL nodes are deleted automatically, and only when they have no children.
 * 2. A container must have had children. A TTL node must be unmodified for its TTL, by the clock of the server that deletes it.
 */
export class NodeRemovals implements Checker {
  readonly name = 'node-removals'
  readonly reads: Checker['reads'] = committingTypes
  readonly #committed: CommittedTree
  readonly #cursor: CommittedCursor

  constructor(committed: CommittedTree) {
    this.#committed = committed
    this.#cursor = new CommittedCursor(committed.chronicle)
  }

  observe(_observation: Observation): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const problem = this.#problem(next.txn)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #problem({ header, body }: Txn): string | undefined {
    if (body.type !== OpCode.deleteContainer) return undefined
    const { zxid, time } = header
    const node = this.#committed.nodeAt(body.path, zxid - 1)
    const told = `${formatZxid(zxid)} removes ${body.path},`
    if (node === undefined) return `${told} which does not exist`
    if (node.childCount > 0) return `${told} which has ${node.childCount} children`
    if (node.owner === containerOwner)
      return node.cversion > 0 ? undefined : `${told} which is a container that never had children`
    if (node.owner >> 56n !== 0xffn) return `${told} which is neither a container nor a TTL node`
    const ttlMs = Number(node.owner & ttlMask)
    const ageMs = time - node.mtime
    return ageMs >= ttlMs
      ? undefined
      : `${told} which is ${ageMs} ms old and has a TTL of ${ttlMs} ms`
  }
}
