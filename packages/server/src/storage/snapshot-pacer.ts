/**
 * Limits how much a snapshot delays the writes of clients, on the event loop and on the disk.
 *
 * 1. While transactions are being applied, each step follows a pause, and writes a number of bytes in proportion to that pause.
 * 2. The rate does not fall with the load until the slices reach their full size, which they have on an idle server. A snapshot therefore
 *    ends in bounded time, and so the log that a restart replays is bounded.
 * 3. A snapshot is not paced while nothing is written, a learner waits for the tree, or disk space is short.
 */
import { snapshotWriterDefaults, type StepLimits } from '@quorate/log/snapshot/snapshot-writer'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'

/** Encoding this many bytes of small znodes takes about a fifth of a millisecond. */
const bytesPerPausedMs = 48 * 1_024
/** An fsync of the log waits for the snapshot's data that the disk is writing, so each fsync of the snapshot has to be short. */
const slicesPerSync = 8
/** The server counts as idle after this time without a transaction. */
const idleMs = 200

type PacedImage = Pick<SnapshotImage, 'zxid' | 'treeZxid' | 'isAwaited'>

export class SnapshotPacer {
  readonly #image: PacedImage
  readonly #isUrgent: () => boolean
  #seenZxid: number
  #changedAtMs = -Infinity

  constructor(image: PacedImage, isUrgent: () => boolean = () => false) {
    this.#isUrgent = isUrgent
    this.#image = image
    this.#seenZxid = image.zxid
  }

  /** Whether the next step has to follow a pause, and keep to {@link limitsAfter}. */
  isPacing(nowMs: number): boolean {
    const { treeZxid = this.#seenZxid, isAwaited = false } = this.#image
    if (treeZxid !== this.#seenZxid) this.#changedAtMs = nowMs
    this.#seenZxid = treeZxid
    return !isAwaited && !this.#isUrgent() && nowMs - this.#changedAtMs < idleMs
  }

  limitsAfter(pausedMs: number): StepLimits {
    const earnedBytes = Math.ceil(Math.max(1, pausedMs) * bytesPerPausedMs)
    const sliceBytes = Math.min(earnedBytes, snapshotWriterDefaults.sliceBytes)
    return { sliceBytes, unsyncedBytesMax: slicesPerSync * sliceBytes }
  }
}
