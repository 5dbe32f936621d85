/**
 * Notices when a learner has heard nothing of its leader for as long as it may.
 *
 * 1. A packet counts when it is whole; while none is, bytes of one do, as a look sees them: a large one may take long to arrive.
 * 2. Looks are half a tick apart, and one is at the very moment when the limit is over, behind the input that is there by then. So two
 *    followers miss the same ping at the same time, and find each other looking for a leader.
 * 3. While this server stood still it could not hear, and a leader on the same machine may have stood still with it: such time is no
 *    silence.
 */
import type { RoleLife } from './role-life.ts'
import type { Clock } from '../engine/peer-link.ts'
import type { EngineOptions } from '../engine/engine-options.ts'

type SilenceOptions = Pick<
  EngineOptions,
  'tickTimeMs' | 'initLimit' | 'syncLimit' | 'silentLeaderLimit'
>

/** A leader that is not established yet, that serves, and that serves and announced to ping each half tick whatever its disk does. */
export type SilentLeader = 'beginning' | 'serving' | 'pinging-steadily'

/**
 * How long a learner waits for a sign of its leader, in ticks.
 *
 * Compatibility: an Apache follower gives its leader only syncLimit until it is established, which may have to synchronise others
 * first and, if it is Apache's, sends nothing meanwhile. Later it always waits for syncLimit, in which nothing is written when the
 * leader's machine has gone. Who leaves too early costs an election, which takes a fraction of a tick.
 */
export function silenceLimit(
  { initLimit, syncLimit, silentLeaderLimit }: SilenceOptions,
  leader: SilentLeader,
): number {
  if (leader === 'beginning') return initLimit
  const isEarly = leader === 'pinging-steadily' && silentLeaderLimit > 0
  return isEarly ? Math.min(Math.max(1, silentLeaderLimit), syncLimit) : syncLimit
}

export interface LeaderSilenceParts {
  readonly life: RoleLife
  readonly clock: Clock
  readonly options: SilenceOptions
  readonly leader: () => SilentLeader
  /** On the present connection. */
  readonly receivedBytes: () => number
  /** Nothing is taken from the leader: the disk works, or there is no connection yet, for which an observer may wait long. */
  readonly isDeaf: () => boolean
  readonly lasted: (limitMs: number) => void
}

export class LeaderSilence {
  readonly #parts: LeaderSilenceParts
  #heardMs: number
  #lookedMs: number
  /** Since the last look. */
  #hasHeard = false
  #receivedBytes = 0

  constructor(parts: LeaderSilenceParts) {
    this.#parts = parts
    this.#heardMs = parts.clock.nowMs
    this.#lookedMs = this.#heardMs
  }

  heard(): void {
    this.#heardMs = this.#parts.clock.nowMs
    this.#hasHeard = true
  }

  /** To be called each half tick. */
  look(): void {
    const { life, clock, options, leader, isDeaf, lasted } = this.#parts
    this.#noteBytes()
    this.#forgiveStall()
    if (life.isOver || isDeaf()) return
    const limitMs = options.tickTimeMs * silenceLimit(options, leader())
    const leftMs = this.#heardMs + limitMs - clock.nowMs
    if (leftMs <= 0) lasted(limitMs)
    else if (leftMs < options.tickTimeMs / 2) life.after(leftMs, () => this.look())
  }

  #forgiveStall(): void {
    const { clock, options } = this.#parts
    const { nowMs } = clock
    const stalledMs = nowMs - this.#lookedMs - options.tickTimeMs / 2
    if (stalledMs > 0) this.#heardMs = Math.min(nowMs, this.#heardMs + stalledMs)
    this.#lookedMs = nowMs
  }

  #noteBytes(): void {
    const receivedBytes = this.#parts.receivedBytes()
    if (receivedBytes > this.#receivedBytes && !this.#hasHeard)
      this.#heardMs = this.#parts.clock.nowMs
    this.#receivedBytes = receivedBytes
    this.#hasHeard = false
  }
}
