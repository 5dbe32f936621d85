/** Routes the pages that a server pushes on one connection to the change streams that wait for them. */
import type { JuteReader } from '@quorate/protocol/jute/jute-reader'

/** At most one method is called for each wait. */
export interface PushListener {
  /** @param reader positioned at the `ChangePage` */
  pushed(reader: JuteReader): void
  /** The page is larger than `replyBytesMax`. */
  oversized(): void
  /** The page will not be delivered, so the stream must ask again. */
  interrupted(): void
}

export class PushedPages {
  readonly #waitsByStreamId = new Map<
    number,
    { readonly xid: number; readonly listener: PushListener }
  >()

  /** @param xid that of the request whose reply announced the page */
  expect(streamId: number, xid: number, listener: PushListener): void {
    this.#waitsByStreamId.set(streamId, { xid, listener })
  }

  forget(streamId: number): void {
    this.#waitsByStreamId.delete(streamId)
  }

  /**
   * Reads the start of a pushed page, and ends its wait.
   * @returns undefined if the stream has replaced that request, because the newer one returns the same changes
   */
  take(reader: JuteReader): PushListener | undefined {
    const streamId = reader.readInt()
    const wait = this.#waitsByStreamId.get(streamId)
    if (wait?.xid !== reader.readInt()) return undefined
    this.forget(streamId)
    return wait.listener
  }

  interrupt(): void {
    for (const { listener } of this.#waitsByStreamId.values()) listener.interrupted()
    this.#waitsByStreamId.clear()
  }
}
