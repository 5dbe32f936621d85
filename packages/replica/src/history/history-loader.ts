/** What recovery fills: a new tree, and the newest of the transactions that it replays. */
import { isSuccessor, type RecoveryTarget } from '@quorate/log'
import type { Proposal } from '@quorate/consensus'
import type { Zxid } from '@quorate/protocol'
import { Tree, type TreeOptions } from '@quorate/tree'

/** As much as a leader keeps for learners that come back. */
const recentBytesMax = 33_554_432

export class HistoryLoader implements RecoveryTarget {
  readonly #treeOptions: TreeOptions
  readonly #recentCountMax: number
  readonly #keepsAll: boolean
  #tree: Tree | undefined
  #recent: Proposal[] = []
  #recentBytes = 0
  readonly #all: Proposal[] = []

  /** @param options keepsAll: {@link replayed} is asked for */
  constructor(
    treeOptions: TreeOptions,
    options: { readonly recentCountMax: number; readonly keepsAll: boolean },
  ) {
    this.#treeOptions = treeOptions
    this.#recentCountMax = options.recentCountMax
    this.#keepsAll = options.keepsAll
  }

  /** The tree, with at least the nodes that every tree has. */
  get tree(): Tree {
    if (this.#tree === undefined) {
      this.#tree = new Tree(this.#treeOptions)
      this.#tree.createSystemNodes()
    }
    return this.#tree
  }

  /** The newest transactions, without a gap. */
  get recent(): readonly Proposal[] {
    const all = this.#recent
    const least = Math.max(0, all.length - this.#recentCountMax)
    let first = all.length
    for (let bytes = 0; first > least; first--) {
      bytes += all[first - 1]!.bytes.length
      if (bytes > recentBytesMax) break
    }
    return all.slice(first)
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
    const last = this.#recent.at(-1)
    if (last !== undefined && !isSuccessor(last.zxid, zxid)) this.#keepRecent([])
    this.#recent.push(proposal)
    this.#recentBytes += proposal.bytes.length
    // Not at each one: that would move all of them every time.
    const isLong = this.#recent.length > 2 * this.#recentCountMax + 16
    if (isLong || this.#recentBytes > 2 * recentBytesMax) this.#keepRecent([...this.recent])
  }

  #keepRecent(recent: Proposal[]): void {
    this.#recent = recent
    this.#recentBytes = recent.reduce((sum, { bytes }) => sum + bytes.length, 0)
  }
}
