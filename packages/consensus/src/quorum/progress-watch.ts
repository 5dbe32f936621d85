/**
 * Notices that a replica's log, its commits or its learners have stopped keeping up. It only takes samples, so requests pay nothing.
 *
 * 1. Work is stalled only if it is waiting and none of it completes. A slow disk, a long queue and an idle server are not stalls.
 * 2. A learner's lag is measured against what a quorum has committed, so load that slows all servers makes none of them lag.
 * 3. A pause of this process counts as at most one tick.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LearnerStatus } from '../engine/engine.ts'
import { contactTicks } from './health.ts'

/** It is plain JSON. */
export interface Progress {
  readonly isLogStalled: boolean
  /** Transactions are durable here, and none is being committed. */
  readonly areCommitsStalled: boolean
  /** The learners that are in contact, but have fallen behind and not caught up again. */
  readonly lagging: readonly Pick<LearnerStatus, 'serverId' | 'isVoter'>[]
}

export interface ProgressSample {
  /** On the engine's clock. */
  readonly nowMs: number
  /** Changes with each completed write of the log. Undefined while none is in flight. */
  readonly logStep: string | undefined
  readonly durableZxid: Zxid
  /** Undefined between terms. */
  readonly committedZxid: Zxid | undefined
  readonly learners: readonly LearnerStatus[]
}

export const logStallMs = 3_000

/** How long commits may stall, and how far a learner may lag. A commit can take several fsyncs, however short the ticks are. */
export function progressLimitMs(tickTimeMs: number): number {
  return Math.max(4_000, contactTicks * tickTimeMs)
}

export class ProgressWatch {
  progress: Progress = { isLogStalled: false, areCommitsStalled: false, lagging: [] }
  readonly #tickTimeMs: number
  readonly #limitMs: number
  readonly #log = new Standstill()
  readonly #commits = new Standstill()
  /** The samples of the last `#limitMs`, and one before them. */
  #samples: { readonly atMs: number; readonly zxid: Zxid }[] = []
  /** Each learner as it first caught up on its connection. The others are still synchronizing. */
  #joinedById = new Map<number, LearnerStatus>()
  #sampledAtMs: number | undefined
  #runningMs = 0
  /** Only this time counts against commits. A large batch that keeps this log busy takes as long on the other servers. */
  #logIdleMs = 0

  constructor(tickTimeMs: number) {
    this.#tickTimeMs = tickTimeMs
    this.#limitMs = progressLimitMs(tickTimeMs)
  }

  /** Call it every half tick. */
  sample(sample: ProgressSample): void {
    const { nowMs, logStep, durableZxid, committedZxid = Infinity } = sample
    const passedMs = Math.min(nowMs - (this.#sampledAtMs ?? nowMs), this.#tickTimeMs)
    this.#sampledAtMs = nowMs
    this.#runningMs += passedMs
    if (logStep === undefined) this.#logIdleMs += passedMs
    const commitStep = durableZxid > committedZxid ? committedZxid : undefined
    this.progress = {
      isLogStalled: this.#log.lastedMs(logStep, this.#runningMs) >= logStallMs,
      areCommitsStalled: this.#commits.lastedMs(commitStep, this.#logIdleMs) >= this.#limitMs,
      lagging: this.#lagging(sample),
    }
  }

  #lagging({ nowMs, committedZxid, learners }: ProgressSample): Progress['lagging'] {
    const dueZxid = this.#dueZxid(committedZxid)
    const joined = learners.flatMap((it) => {
      const first = this.#joinedById.get(it.serverId)
      if (first !== undefined && first.connectedAtMs === it.connectedAtMs) return first
      return it.isCaughtUp ? it : []
    })
    this.#joinedById = new Map(joined.map((it) => [it.serverId, it]))
    const before = this.progress.lagging.map(({ serverId }) => serverId)
    return learners
      .filter((it) => !it.isCaughtUp && this.#isTracked(it))
      .filter((it) => nowMs - it.lastContactMs < this.#limitMs)
      .filter((it) => it.ackedZxid < dueZxid || before.includes(it.serverId))
      .map(({ serverId, isVoter }) => ({ serverId, isVoter }))
  }

  /** Some Zab observers, such as those of Apache ZooKeeper, never acknowledge a transaction. */
  #isTracked({ serverId, isObserver, ackedZxid }: LearnerStatus): boolean {
    const first = this.#joinedById.get(serverId)
    return first !== undefined && (!isObserver || ackedZxid > first.ackedZxid)
  }

  /** Records a sample. @returns what had been committed `#limitMs` ago */
  #dueZxid(zxid: Zxid | undefined): Zxid {
    if (zxid === undefined) this.#samples = []
    else this.#samples.push({ atMs: this.#runningMs, zxid })
    const isOld = (at: number): boolean =>
      this.#runningMs - (this.#samples[at]?.atMs ?? Infinity) >= this.#limitMs
    while (isOld(1)) this.#samples.shift()
    return isOld(0) ? this.#samples[0]!.zxid : -1
  }
}

class Standstill {
  #step: string | number | undefined
  #sinceMs = 0

  /** @param step undefined while no work is waiting */
  lastedMs(step: string | number | undefined, nowMs: number): number {
    if (step === undefined || step !== this.#step) this.#sinceMs = nowMs
    this.#step = step
    return nowMs - this.#sinceMs
  }
}
