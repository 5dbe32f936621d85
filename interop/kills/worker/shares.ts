/**
 * Repeatedly joins and leaves a set partitioner, and releases its share late. Until it does, no other worker may get those items, even
 * though a new partition is due.
 */
import { setPartitioner, type SetPartitioner, type Share } from '@quorate/recipes'
import { nowUs, paths, sharedItems } from '../events.ts'
import { attempt, type WorkerContext } from './context.ts'

const settleMs = 300
const lookEveryMs = 100
/** Longer than the partitioner's settling time, so that the others have to wait for the late release. */
const lingerMostMs = 800
const leaveChance = 0.02
const retryMs = 200

export class Shares implements AsyncDisposable {
  readonly #place: WorkerContext
  readonly #working: Promise<void>
  #partitioner: SetPartitioner | undefined
  #items: readonly string[] = []
  #hasShare = false
  #isClosing = false
  #shareCount = 0

  constructor(place: WorkerContext) {
    this.#place = place
    this.#working = this.#work()
  }

  get items(): readonly string[] {
    return this.#items
  }

  /** The share is released before the partitioner is closed. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosing = true
    if (!this.#hasShare) await this.#partitioner?.close()
    await this.#working
  }

  async #work(): Promise<void> {
    while (!this.#isClosing && !this.#place.isOver()) {
      await this.#takePart()
      await this.#place.pause(this.#place.random.below(retryMs))
    }
  }

  async #takePart(): Promise<void> {
    const { zk, name } = this.#place
    const options = { items: sharedItems, identifier: name, settleMs }
    await using partitioner = setPartitioner(zk, paths.partition, options)
    this.#partitioner = partitioner
    // The failure is recorded before the close, which can be slow.
    await attempt(this.#place, 'share', () => this.#useAll(partitioner))
  }

  async #useAll(partitioner: SetPartitioner): Promise<void> {
    for await (const share of partitioner) {
      this.#hasShare = true
      try {
        await this.#use(share)
      } finally {
        this.#hasShare = false
      }
      if (this.#isClosing || (!this.#place.isResting() && this.#place.random.chance(0.3))) break
    }
  }

  /** Keeps the share until a release is requested, and a little longer. */
  async #use({ items, tokens, ended }: Share): Promise<void> {
    const { zk, name, random, record, pause, isResting } = this.#place
    const session = zk.sessionId
    if (session === undefined || ended.aborted) return
    const share = `${name}-${zk.confirmedAtMs}-${++this.#shareCount}`
    record({
      type: 'shareTaken',
      share,
      session: String(session),
      items,
      tokens: [...tokens.values()],
      zxid: zk.lastZxid,
    })
    this.#items = items
    using lease = zk.sessionLease(() => {})
    const isMine = (): boolean => zk.sessionId === session && lease.leftMs > 0
    const isWanted = (): boolean =>
      !ended.aborted && !this.#isClosing && (isResting() || !random.chance(leaveChance))
    while (isWanted()) {
      this.#sayKept(share, isMine)
      await pause(1 + random.below(lookEveryMs))
    }
    this.#items = []
    await pause(random.below(this.#isClosing ? 1 : lingerMostMs))
    this.#sayKept(share, isMine)
    record({ type: 'shareEnded', share })
  }

  /** If the share is still held after the clock was read, it was held at that time. */
  #sayKept(share: string, isMine: () => boolean): void {
    const asOfUs = nowUs()
    if (isMine()) this.#place.record({ type: 'shareKept', share, asOfUs })
  }
}
