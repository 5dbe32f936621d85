/** Collects the evidence that explains why a session was lost. */
import { recogniseCopies } from '@quorate/protocol/platform/coded-error'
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

/** A connection failure that the transport has explained, such as a rejected certificate. It does not mean that a leader is missing. */
export class TransportRefusal extends Error {
  static {
    // The test kit's tarball gives the application's client its own copy of the transports.
    recogniseCopies(this, 'TransportRefusal')
  }
}

export class LossRecorder {
  /** The latest failed login since the last established connection. */
  loginFailure: Error | undefined
  readonly #clock: Clock
  readonly #times: SessionTimes
  readonly #alarm: SessionTimer
  readonly #turnedAway: (server: ServerAddress) => void
  #wasHeld = false
  /** The failed connection attempts since the last failed session handshake, including that attempt. Infinity if there was none. */
  #failedDials = Infinity

  constructor(
    clock: Clock,
    times: SessionTimes,
    alarm: SessionTimer,
    turnedAway: (server: ServerAddress) => void,
  ) {
    this.#turnedAway = turnedAway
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
    this.#turnedAway(server)
    return new Error(
      `${describeServer(server)} accepted the connection but did not establish a session. It may have no leader, have reached its connection limit, require TLS, or not be a ZooKeeper server`,
      { cause },
    )
  }

  /** @param cause why the last connection or dial failed */
  loss(
    refused: Refusal | undefined,
    cause: unknown,
    serverCount: number,
    blockingPath?: string,
  ): SessionLoss {
    const { timeoutMs, lastHeardAtMs, confirmedAtMs, stallRetentionMs } = this.#times
    const nowMs = this.#clock.nowMs()
    const silentMs = nowMs - lastHeardAtMs
    return new SessionLoss({
      refusedBy: refused?.server,
      refusal: refused?.refusal,
      wasHeld: this.#wasHeld,
      // A failed handshake counts only if it was in the last round of attempts. Otherwise the client is considered partitioned.
      isTurnedAway: this.#failedDials <= serverCount,
      timeoutMs,
      silentMs,
      unansweredMs: nowMs - confirmedAtMs,
      stallMs: this.#alarm.longestStallMs(stallRetentionMs),
      ...(blockingPath === undefined ? {} : { blockingPath }),
      hasLoginFailed: this.loginFailure !== undefined,
      cause: this.loginFailure ?? cause,
    })
  }
}
