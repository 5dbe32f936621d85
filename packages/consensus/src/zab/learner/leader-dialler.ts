/**
 * Connects to a leader that may not be listening yet, with a few attempts in quick succession (Learner.connectToLeader). An observer first
 * tries the observer masters, if there are any, a different one on each attempt.
 */
import type { DialListener, Dialling } from '../../engine/peer-link.ts'
import type { MasterRotation } from './master-rotation.ts'
import type { RoleLife } from '../../parts/role-life.ts'
import type { ZabPorts } from '../zab-ports.ts'

const attemptsMax = 15
/** The attempts that an observer spends on masters, if it has any. The leader then gets as many again. */
const mastersAttemptsMax = attemptsMax
/** The delay before the second attempt, which doubles for each later one. Two servers usually decide within a few ms of each other. */
const retryMsMin = 5
const retryMsMax = 100
/**
 * Dialling the leader stops at the first failure this long after the first attempt, like an Apache learner's five attempts a second apart.
 * A leader that has not answered by then is probably looking for a leader itself, and may need this server's vote. The same limit applies
 * to masters, because an attempt on an unresponsive port takes seconds.
 */
const attemptsMs = 5_000
/** A master that has not answered by then is passed over. It may be the leader that has just failed. */
const masterDialMs = 1_250

export interface LeaderDiallerParts {
  readonly ports: Pick<ZabPorts, 'clock' | 'dial' | 'dialMaster'>
  readonly life: RoleLife
  readonly leaderId: number
  /** Set for an observer that may be served by an observer master. */
  readonly masters: MasterRotation | undefined
  /** The delay before the first attempt to dial the leader. */
  readonly leaderDelayMs: number
  readonly tickTimeMs: number
}

export class LeaderDialler {
  readonly #parts: LeaderDiallerParts
  readonly #listener: DialListener
  #peerId: number
  #attempts = 0
  #leaderAttempts = 0
  #beganMs: number | undefined
  #leaderDialledAtMs: number | undefined
  #openedAtMs = 0
  #dialling: Dialling | undefined
  #isOver = false

  /** @param listener `failed` is called when the last attempt has failed */
  constructor(parts: LeaderDiallerParts, listener: DialListener) {
    this.#parts = parts
    this.#listener = listener
    this.#peerId = parts.leaderId
  }

  /** The leader or master that was dialled last. */
  get peerId(): number {
    return this.#peerId
  }

  /** See `Dialling.unansweredMs`. An attempt that has failed does not count, because the leader may not be listening yet. */
  get unansweredMs(): number | undefined {
    return this.#dialling?.unansweredMs?.()
  }

  /** See `Dialling.isMute`. */
  get isMute(): boolean | undefined {
    return this.#dialling?.isMute?.()
  }

  dial(): void {
    if (this.#isOver) return
    const { life, leaderId, masters, leaderDelayMs, ports } = this.#parts
    const { nowMs } = ports.clock
    this.#beganMs ??= nowMs
    const mayAskMasters = this.#attempts < mastersAttemptsMax && nowMs - this.#beganMs < attemptsMs
    const master = mayAskMasters ? masters?.next(leaderId) : undefined
    this.#attempts++
    if (master !== undefined) return this.#dial(master)
    if (this.#leaderAttempts++ === 0 && leaderDelayMs > 0)
      life.after(leaderDelayMs, () => this.#dial(leaderId))
    else this.#dial(leaderId)
  }

  /**
   * The peer has closed the connection without sending anything, which counts as a failed attempt. A leader does this if it does not lead
   * yet. A master that closes at once serves no observers; one that closes later was itself waiting for the leader.
   */
  rejected(reason: string): void {
    const { leaderId, masters, tickTimeMs, ports } = this.#parts
    const keptMs = ports.clock.nowMs - this.#openedAtMs
    if (this.#peerId !== leaderId && keptMs >= tickTimeMs) masters?.accepted(true)
    this.#isOver = false
    this.#failed(reason)
  }

  /** The listener is not called again. */
  cancel(): void {
    if (!this.#isOver) this.#dialling?.cancel()
    this.#isOver = true
  }

  #dial(peerId: number): void {
    if (this.#isOver) return
    const { ports, leaderId, life } = this.#parts
    const passOver = (): void => {
      if (!this.#isOver) this.#dialling?.cancel()
      this.#failed(`it did not answer within ${masterDialMs} ms`)
    }
    const timer = peerId === leaderId ? undefined : life.after(masterDialMs, passOver)
    const listener: DialListener = {
      opened: (link) => {
        timer?.cancel()
        this.#isOver = true
        this.#openedAtMs = ports.clock.nowMs
        return this.#listener.opened(link)
      },
      failed: (reason) => {
        timer?.cancel()
        this.#failed(reason)
      },
    }
    this.#peerId = peerId
    if (peerId === leaderId) this.#leaderDialledAtMs ??= ports.clock.nowMs
    this.#dialling =
      peerId === leaderId ? ports.dial(peerId, listener) : ports.dialMaster(peerId, listener)
  }

  #failed(reason: string): void {
    if (this.#isOver) return
    this.#dialling = undefined
    const { life, ports } = this.#parts
    const elapsedMs = ports.clock.nowMs - (this.#leaderDialledAtMs ?? ports.clock.nowMs)
    if (this.#leaderAttempts < attemptsMax && elapsedMs < attemptsMs)
      life.after(Math.min(retryMsMax, retryMsMin * 2 ** (this.#attempts - 1)), () => this.dial())
    else {
      this.#isOver = true
      this.#listener.failed(reason)
    }
  }
}
