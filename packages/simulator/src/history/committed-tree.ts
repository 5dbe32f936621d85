/** The tree built from the committed transactions. Checkers share it, so each transaction is applied only once. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ModelTree, type ModelNode } from './model-tree.ts'
import { CommittedCursor, type TxnChronicle } from './txn-chronicle.ts'

export class CommittedTree {
  readonly chronicle: TxnChronicle
  readonly #model = new ModelTree()
  readonly #cursor: CommittedCursor

  constructor(chronicle: TxnChronicle) {
    this.chronicle = chronicle
    this.#cursor = new CommittedCursor(chronicle)
  }

  /** The tree as of the last committed transaction. */
  get now(): ModelTree {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next())
      this.#model.apply(next.txn)
    return this.#model
  }

  nodeAt(path: string, zxid: Zxid): ModelNode | undefined {
    return this.now.nodeAt(path, zxid)
  }
}
