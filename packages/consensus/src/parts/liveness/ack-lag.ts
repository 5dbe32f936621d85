/** Whether a learner keeps up with its leader. The measure is time, so it holds at any rate of writes. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

export class AckLag {
  /** The last five samples, oldest first. */
  #samples: readonly { readonly lastZxid: Zxid; readonly ackedZxid: Zxid }[] = []

  /** Called every half tick with the leader's last zxid, and the last one that the learner has acknowledged. */
  sample(sample: { readonly lastZxid: Zxid; readonly ackedZxid: Zxid }): void {
    this.#samples = [...this.#samples.slice(-4), sample]
  }

  /**
   * Whether `ackedZxid` covers what the leader had one tick before the last sample. A learner that has made progress since then gets two
   * ticks, because on a slow disk a transaction waits for the fsync in flight and then for its own.
   */
  isCaughtUp(ackedZxid: Zxid): boolean {
    const tickAgo = this.#samples.at(-3)
    if (tickAgo === undefined || ackedZxid >= tickAgo.lastZxid) return true
    return ackedZxid > tickAgo.ackedZxid && ackedZxid >= this.#samples[0]!.lastZxid
  }
}
