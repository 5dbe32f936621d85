/**
 * The latest zxids that a client has seen.
 *
 * 1. The client never uses a server that lags behind {@link SeenZxids.last}.
 * 2. A multi can fire several watches, each in its own message, and the connection may be lost between two of them. So an event proves only
 *    that earlier transactions are complete, while a reply proves it for the latest one too. Watches are restored relative to
 *    {@link SeenZxids.complete}.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'

export class SeenZxids {
  #last: Zxid
  #complete: Zxid

  /** @param before the zxids to start from */
  constructor(before?: SeenZxids) {
    this.#last = before?.last ?? 0
    this.#complete = before?.complete ?? 0
  }

  /** The latest transaction that a server has reported. */
  get last(): Zxid {
    return this.#last
  }

  /** The zxid up to which all watch events have been received. */
  get complete(): Zxid {
    return this.#complete
  }

  /** Records the zxid of a reply. */
  answered(zxid: Zxid): void {
    if (zxid > this.#last) this.#last = zxid
    if (zxid > this.#complete) this.#complete = zxid
  }

  /** Records the zxid of a watch event. */
  notified(zxid: Zxid): void {
    if (zxid > this.#last) this.#last = zxid
    if (zxid - 1 > this.#complete) this.#complete = zxid - 1
  }

  /** Records the zxid of a reply or event while a new connection still delivers missed events. `complete` does not advance. */
  reached(zxid: Zxid): void {
    if (zxid > this.#last) this.#last = zxid
  }
}
