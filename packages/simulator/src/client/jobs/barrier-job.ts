/** Sets, removes and waits on a barrier. Also meets other clients at double barriers, each of which is used for a few seconds only. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { Barrier, DoubleBarrier } from '@quorate/recipes'
import {
  type JobParts,
  type MemberJob,
  memberRoot,
  type Rest,
  sessionOf,
  waitMsMax,
} from './member-job.ts'

const barrierPath: string = `${memberRoot}/barrier`
export const doubleBarrierRoot: string = `${memberRoot}/double`
const doubleBarrierMemberCount = 2

/** Clients that arrive in the same round use the same double barrier. */
const roundMs = 3_000
const stayMsMax = 300

export class BarrierJob implements MemberJob {
  readonly #parts: JobParts
  readonly #barrier: Barrier
  #lastRound = -1

  constructor(parts: JobParts) {
    this.#parts = parts
    this.#barrier = new Barrier(parts.zk, barrierPath)
    parts.loop(() => this.#useBarrier())
    parts.loop(() => this.#meet())
  }

  rest(): Rest {
    return {}
  }

  async #useBarrier(): Promise<void> {
    const { client, observe, random } = this.#parts
    const from = await this.#toldZxid()
    const options = { deadlineMs: 1 + random.below(waitMsMax) }
    const kind = random.next()
    if (kind < 0.3) await this.#barrier.set(options)
    else if (kind < 0.5) await this.#barrier.remove(options)
    else await this.#barrier.wait(options)
    observe({ type: 'barrierTold', client, path: barrierPath, isUp: kind < 0.3, from })
  }

  async #meet(): Promise<void> {
    const { client, nowMs, observe, pause, random, zk } = this.#parts
    const round = Math.floor(nowMs() / roundMs)
    if (round === this.#lastRound) return
    this.#lastRound = round
    const path = `${doubleBarrierRoot}/${round}`
    const barrier = new DoubleBarrier(zk, path, doubleBarrierMemberCount, { id: client })
    const options = { deadlineMs: waitMsMax }
    await barrier.enter(options)
    const memberCount = doubleBarrierMemberCount
    observe({ type: 'barrierEntered', client, path, memberCount })
    await pause(random.below(stayMsMax))
    const session = sessionOf(this.#parts)
    const from = await this.#toldZxid()
    await barrier.leave(options)
    if (session === undefined) return
    observe({ type: 'barrierLeft', client, path, session, from })
  }

  /**
   * The last zxid that this process has seen, read only after pending listeners have run. When a paused process resumes, `lastZxid`
   * advances before listeners are notified, and the job's `pause()` can resolve in between.
   */
  async #toldZxid(): Promise<Zxid> {
    await this.#parts.pause(0)
    return this.#parts.zk.lastZxid
  }
}
