/** The target of a recovery: builds a new tree, and keeps the newest of the replayed transactions. */
import type { RecoveryTarget } from '@quorate/log/recovery/recovery'
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { Tree, type TreeOptions } from '@quorate/tree/tree'
import type { DiskLedgerOptions } from './disk-ledger-options.ts'
import { ObservedReplay } from './observed-replay.ts'
import { RecentProposals } from './recent-proposals.ts'

export class LedgerLoader implements RecoveryTarget {
  readonly #treeOptions: TreeOptions
  readonly #recent: RecentProposals
  readonly #observed: ObservedReplay
  #tree: Tree | undefined

  constructor(
    options: Pick<
      DiskLedgerOptions,
      'treeOptions' | 'recentCountMax' | 'recentBytesMax' | 'observer'
    >,
  ) {
    this.#treeOptions = options.treeOptions
    this.#recent = new RecentProposals(options)
    this.#observed = new ObservedReplay(options.observer)
  }

  /** The tree, which has at least the system nodes. */
  get tree(): Tree {
    if (this.#tree === undefined) {
      this.#tree = new Tree(this.#treeOptions)
      this.#tree.createSystemNodes()
    }
    return this.#tree
  }

  /** The newest transactions, without a gap. */
  get recent(): readonly Proposal[] {
    return this.#recent.newest()
  }

  get replayed(): readonly Proposal[] {
    return this.#observed.kept
  }

  newLoader(): ReturnType<Tree['loader']> {
    this.#tree = new Tree(this.#treeOptions)
    return this.#tree.loader()
  }

  replay(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.tree.apply(bytes, start, end)
    this.#recent.add(zxid, bytes, start, end)
    this.#observed.add(zxid, bytes, start, end)
  }
}
