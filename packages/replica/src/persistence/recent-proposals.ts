import type { Proposal } from '@quorate/consensus'
import { isSuccessor } from '@quorate/log'

/** The same amount that a leader keeps for learners that reconnect. */
const recentBytesMax = 33_554_432

/** The newest transactions of a log that is read from old to new, without a gap. */
export class RecentProposals {
  readonly #countMax: number
  #proposals: Proposal[] = []
  #bytes = 0

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  newest(): Proposal[] {
    const all = this.#proposals
    const least = Math.max(0, all.length - this.#countMax)
    let first = all.length
    for (let bytes = 0; first > least; first--) {
      bytes += all[first - 1]!.bytes.length
      if (bytes > recentBytesMax) break
    }
    return all.slice(first)
  }

  add(proposal: Proposal): void {
    const last = this.#proposals.at(-1)
    if (last !== undefined && !isSuccessor(last.zxid, proposal.zxid)) this.#keep([])
    this.#proposals.push(proposal)
    this.#bytes += proposal.bytes.length
    // Trim only occasionally, because each trim copies the whole list.
    const isLong = this.#proposals.length > 2 * this.#countMax + 16
    if (isLong || this.#bytes > 2 * recentBytesMax) this.#keep(this.newest())
  }

  #keep(proposals: Proposal[]): void {
    this.#proposals = proposals
    this.#bytes = proposals.reduce((sum, { bytes }) => sum + bytes.length, 0)
  }
}
