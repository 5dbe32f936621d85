/** Collects the evidence that explains why a session was lost. */
import { SessionLoss } from './session-loss.ts'
import type { SessionTimes } from './session-times.ts'
import type { SessionTimer } from './session-timer.ts'
import { type Clock, describeServer, type ServerAddress } from '../world.ts'

/** A server's report that the session does not exist. */
export interface Refusal {
  readonly server: ServerAddress
  /** A SessionRefusal value, or undefined if the server gave no reason. */
  readonly refusal: number | undefined
}

/** Why a server has closed a connection, according to the transport. It has nothing to do with the state of the ensemble. */
export class TransportRefusal extends Error {}

export class LossRecorder {
  readonly #clock: Clock
  readonly #times: SessionTimes
  readonly #alarm: SessionTimer
  #wasHeld = false
  /** Dials that have failed since a server last accepted a connection without establishing the session, including that one. */
  #failedDials = Infinity

  constructor(clock: Clock, times: SessionTimes, alarm: SessionTimer) {
    this.#clock = clock
    this.#times = times
    this.#alarm = alarm
  }

  /** Records that a server has accepted the session from this client. */
  held(): void {
    this.#wasHeld = true
    this.#failedDials = Infinity
  }

  dialFailed(): void {
    this.#failedDials++
  }

  /** Records that a server accepted a connection, but neither granted nor rejected the session. @returns an error that says so */
  handshakeFailed(server: ServerAddress, cause?: unknown): Error {
    if (cause instanceof TransportRefusal) return cause
    this.#failedDials = 0
    return new Error(
      `${describeServer(server)} accepted the connection but did not establish a session. It may have no leader, have reached its connection limit, require TLS, or not be a ZooKeeper server`,
      { cause },
    )
  }

  /** @param cause why the last connection or dial failed */
  loss(refused: Refusal | undefined, cause: unknown, serverCount: number): SessionLoss {
    const { timeoutMs, lastHeardAtMs, confirmedAtMs, stallRetentionMs } = this.#times
    const nowMs = this.#clock.nowMs()
    const silentMs = nowMs - lastHeardAtMs
    return new SessionLoss({
      refusedBy: refused?.server,
      refusal: refused?.refusal,
      wasHeld: this.#wasHeld,
      // If a handshake failed at first, but no server was reached for a whole round afterwards, the client is partitioned instead.
      isHandshakeFailing: this.#failedDials <= serverCount,
      timeoutMs,
      silentMs,
      unansweredMs: nowMs - confirmedAtMs,
      stallMs: this.#alarm.longestStallMs(stallRetentionMs),
      cause,
    })
  }
}
