/**
 * Detects that a learner's leader, or the source of a fetched history, has been silent for too long.
 *
 * 1. Each complete packet counts as contact. If none has arrived since the last check, partial bytes count, because a large packet may take
 *    long to arrive.
 * 2. Checks run at regular intervals, and also exactly when the limit expires, after the input that has arrived by then. So two followers miss
 *    the same ping at the same time, and start the election together.
 * 3. Time during which this server was stalled does not count: it could not receive, and a leader on the same machine may have stalled too.
 */
import { heartbeatTiming } from './heartbeats.ts'
import type { RoleLife } from '../role-life.ts'
import type { Clock } from '../../engine/peer-link.ts'
import type { EngineOptions } from '../../engine/engine-options.ts'

type SilenceOptions = Pick<
  EngineOptions,
  'tickTimeMs' | 'initLimit' | 'syncLimit' | 'silentLeaderLimit'
>

/**
 * The leader's state: not established yet, serving, serving with a promise to ping every half tick even if its disk stalls, or serving with
 * heartbeats in both directions.
 */
export type LeaderPhase = 'starting' | 'serving' | 'pinging-steadily' | 'beating'

/** A stalled transfer that has delivered more than this is worth waiting for until initLimit. */
export const cheapRestartBytesMax = 1_048_576

/** Unless a limit is configured, a learner leaves a leader without heartbeats when it misses the third ping in a row. */
const steadyPingsTicks = 1.5

/**
 * How long a learner waits for any input from its leader.
 *
 * Compatibility: an Apache follower allows only syncLimit for its leader to become established, although the leader may have to synchronise
 * others first, and an Apache leader sends nothing meanwhile. Afterwards it always waits for syncLimit, during which no write succeeds if
 * the leader's machine is down. Leaving too early only costs an election, which takes a fraction of a tick.
 */
function silenceLimitMs(options: SilenceOptions, leader: LeaderPhase): number {
  const { tickTimeMs, initLimit, syncLimit, silentLeaderLimit } = options
  if (leader === 'beating') return heartbeatTiming(options).limitMs
  if (leader === 'starting') return tickTimeMs * initLimit
  if (leader === 'serving' || silentLeaderLimit === 0) return tickTimeMs * syncLimit
  const ticks = silentLeaderLimit < 0 ? steadyPingsTicks : Math.max(1, silentLeaderLimit)
  return tickTimeMs * Math.min(ticks, syncLimit)
}

export interface LeaderSilenceParts {
  readonly life: RoleLife
  readonly clock: Clock
  readonly options: SilenceOptions
  readonly leader: () => LeaderPhase
  /** Bytes received on the current connection. */
  readonly receivedBytes: () => number
  /** No input is being read: the disk is busy, or there is no connection yet, which may take long for an observer. */
  readonly isInputPaused: () => boolean
  readonly timedOut: (limitMs: number) => void
}

export class LeaderSilence {
  readonly #parts: LeaderSilenceParts
  readonly #intervalMs: number
  #contactMs: number
  #heardMs: number
  #checkedMs: number
  /** Whether `heard` was called since the last check. */
  #hasHeard = false
  #receivedBytes = 0

  constructor(parts: LeaderSilenceParts) {
    this.#parts = parts
    this.#intervalMs = heartbeatTiming(parts.options).learnerIntervalMs
    this.#heardMs = parts.clock.nowMs
    this.#checkedMs = this.#heardMs
    this.#contactMs = this.#heardMs
  }

  /** When input was last handled. Unlike the measure of silence, it is not moved by a stall or disk operation that no input follows. */
  get contactMs(): number {
    const hasUncheckedBytes = this.#parts.receivedBytes() > this.#receivedBytes
    return hasUncheckedBytes ? Math.max(this.#contactMs, this.#checkedMs) : this.#contactMs
  }

  heard(): void {
    this.restart()
    this.#contactMs = this.#heardMs
  }

  /** Input is read again after a pause. */
  restart(): void {
    this.#heardMs = this.#parts.clock.nowMs
    this.#hasHeard = true
  }

  /** @param beat called whenever this learner's own heartbeat is due, which shares the timer */
  start(beat?: () => void): void {
    this.#parts.life.every(this.#intervalMs, () => {
      beat?.()
      this.#check()
    })
  }

  #check(): void {
    const { life, clock, options, leader, isInputPaused, timedOut } = this.#parts
    this.#noteBytes()
    this.#excludeStall()
    if (life.isOver || isInputPaused()) return
    const limitMs = silenceLimitMs(options, leader())
    const leftMs = this.#heardMs + limitMs - clock.nowMs
    if (leftMs <= 0) timedOut(limitMs)
    else if (leftMs < this.#intervalMs) life.after(leftMs, () => this.#check())
  }

  #excludeStall(): void {
    const { nowMs } = this.#parts.clock
    const stalledMs = nowMs - this.#checkedMs - this.#intervalMs
    if (stalledMs > 0) this.#heardMs = Math.min(nowMs, this.#heardMs + stalledMs)
    this.#checkedMs = nowMs
  }

  #noteBytes(): void {
    const receivedBytes = this.#parts.receivedBytes()
    if (receivedBytes > this.#receivedBytes && !this.#hasHeard) this.heard()
    this.#receivedBytes = receivedBytes
    this.#hasHeard = false
  }
}
