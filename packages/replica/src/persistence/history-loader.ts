/** The target of a recovery: builds a new tree, and keeps the newest of the replayed transactions. */
import type { RecoveryTarget } from '@quorate/log'
import type { Proposal } from '@quorate/consensus'
import type { Zxid } from '@quorate/protocol'
import { Tree, type TreeOptions } from '@quorate/tree'
import { RecentProposals } from './recent-proposals.ts'

export class HistoryLoader implements RecoveryTarget {
  readonly #treeOptions: TreeOptions
  readonly #recentCountMax: number
  readonly #keepsAll: boolean
  #tree: Tree | undefined
  readonly #recent: RecentProposals
  readonly #all: Proposal[] = []

  /** @param options `keepsAll` must be set if {@link replayed} will be read */
  constructor(
    treeOptions: TreeOptions,
    options: { readonly recentCountMax: number; readonly keepsAll: boolean },
  ) {
    this.#treeOptions = treeOptions
    this.#recentCountMax = options.recentCountMax
    this.#keepsAll = options.keepsAll
    this.#recent = new RecentProposals(options.recentCountMax)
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
    return this.#all
  }

  newLoader(): ReturnType<Tree['loader']> {
    this.#tree = new Tree(this.#treeOptions)
    return this.#tree.loader()
  }

  replay(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.tree.apply(bytes, start, end)
    if (this.#recentCountMax === 0 && !this.#keepsAll) return
    const proposal = { zxid, bytes: bytes.slice(start, end) }
    if (this.#keepsAll) this.#all.push(proposal)
    this.#recent.add(proposal)
  }
}
