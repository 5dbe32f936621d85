/** Trees that hold the outcomes of a session's writes. */
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { Tree } from '@quorate/tree/tree'
import { entriesOf } from '../../tree/test/outcomes/outcome-entries.ts'

export const session = 0x1234_5678_9abc_def0n as SessionId

export function newTree(): Tree {
  return new Tree({ extendedTypesEnabled: true })
}

/** A tree in which {@link session} has made `count` changes. */
export function treeWithChanges(count: number): Tree {
  const tree = newTree()
  tree.createSystemNodes()
  for (let i = 1; i <= count; i++) {
    const header = { clientId: session, cxid: i, zxid: i, time: 1_000 * i, type: OpCode.setData }
    const body = { type: OpCode.setData, path: '/', data: null, version: i } as const
    const bytes = encode(txn, { header, body, digest: undefined })
    tree.apply(bytes, 0, bytes.length)
  }
  return tree
}

export function outcomesOf(tree: Tree): readonly unknown[] {
  return entriesOf(tree.outcomes)
}
