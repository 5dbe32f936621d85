/** Whether grants are enforced at the end of the log. A member without a term decides by this which peers it admits (ADR 61). */
import type { Proposal } from '@quorate/consensus/engine/terms'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { txnHeaderLength, txnType } from '@quorate/protocol/txn/txn-records'
import { isCreate } from '@quorate/tree/prepare/write-request'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { accessPath } from '../access/access-rules.ts'
import { accessPolicyOf, isAccessPath } from '../access/stored-access.ts'

const pathBytes = utf8Encode(accessPath)

export class LoggedMode {
  readonly #closed = new WeakSet<Tree>()
  /** The transaction that wrote the rules which were read last. */
  #zxid = 0
  #isEnforced = false

  /** The tree's store is about to close. The last answer stands until there is another tree. */
  leave(tree: Tree): void {
    if (tree.storage !== undefined) this.#closed.add(tree)
  }

  /** @param tail the logged transactions that the tree has not applied */
  isEnforced(tree: Tree, tail: readonly Proposal[]): boolean {
    for (const { zxid, bytes } of tail.toReversed()) {
      const at = rulesOffsetIn(bytes)
      if (at >= 0)
        return this.#read(zxid, () => new JuteReader(bytes, at, bytes.length).readBuffer())
    }
    if (this.#closed.has(tree) || tree.lastZxid <= 0) return this.#isEnforced
    const { znodes } = tree
    const node = znodes.find(pathBytes, 0, pathBytes.length)
    if (node === absent) return this.#read(0, () => null)
    return this.#read(znodes.mzxid(node), () => znodes.dataCopy(node))
  }

  #read(zxid: number, value: () => Uint8Array | null): boolean {
    if (zxid !== this.#zxid)
      this.#isEnforced = accessPolicyOf(value(), zxid).policy.mode === 'enforce'
    this.#zxid = zxid
    return this.#isEnforced
  }
}

/** Where the transaction has the new value of the rules, or −1. A multi or a deletion counts only once it is applied. */
function rulesOffsetIn(txn: Uint8Array): number {
  const type = txnType(txn)
  if (type !== OpCode.setData && !isCreate(type)) return -1
  const start = txnHeaderLength + 4
  const end = start + readInt32(txn, txnHeaderLength)
  return isAccessPath(txn, start, end) ? end : -1
}
