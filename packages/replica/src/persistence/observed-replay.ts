/** Passes the transactions that one load replays to the ledger's observer. */
import type { Proposal } from '@quorate/consensus/engine/terms'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LedgerObserver } from '../composition/server-driver.ts'

export class ObservedReplay {
  /** For `LedgerObserver.applied`, once the load has succeeded. Empty with `ignoresReplay`. */
  readonly kept: Proposal[] = []
  readonly #observer: LedgerObserver | undefined

  constructor(observer: LedgerObserver | undefined) {
    this.#observer = observer
  }

  add(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (this.#observer === undefined) return
    this.#observer.replaying(zxid, bytes, start, end)
    if (this.#observer.ignoresReplay) return
    // The load has fallen back to a checkpoint.
    if (zxid <= (this.kept.at(-1)?.zxid ?? -1)) this.kept.length = 0
    this.kept.push({ zxid, bytes: bytes.slice(start, end) })
  }
}
