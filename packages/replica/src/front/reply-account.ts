/** Estimates and bounds the replies that one connection is owed. No more bytes are released than were reserved. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'

/** A client's unanswered reads may be expected to return this much. */
const expectedBytesMax = 2 * 1_048_576

export class ReplyAccount {
  /** The size of the last reply to a read. A gateway has no tree, and so no other estimate of the next. */
  lastReplyBytes = 0
  /** What a replica's tree predicts for the deferred reads, and for the linearizable reads in flight. */
  reservedBytes = 0

  reserve(bytes: number): void {
    this.reservedBytes += bytes
  }

  release(bytes: number): void {
    assertInvariant(bytes <= this.reservedBytes, 'only reserved reply bytes are released', bytes)
    this.reservedBytes -= bytes
  }

  delaysRead(outstandingCount: number): boolean {
    return outstandingCount * this.lastReplyBytes > expectedBytesMax
  }

  /** A write forces out the replies to all earlier reads at once, however slowly the client reads. */
  delaysWrite(options: { readonly queuedReplyBytesMax: number }): boolean {
    return this.reservedBytes > options.queuedReplyBytesMax
  }
}
