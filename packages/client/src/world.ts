/** The interfaces through which the client reaches its environment. The Node.js implementations are in `node/`. */
import type { ServerAddress } from './connection/server-address.ts'
import type { Tracer } from './tracer.ts'

export type { ServerAddress }

/** For messages. */
export function describeServer({ host, port }: ServerAddress): string {
  return `${host}:${port}`
}

/** Receives the events of a {@link Link}. No method may be called during `dial`, or after the client has closed the link. */
export interface LinkListener {
  /** The connection is established. */
  opened(): void
  /** Data has arrived. The listener owns the bytes, so the transport must not reuse them. */
  received(bytes: Uint8Array): void
  /** The connection was lost or could not be established. Called at most once. */
  closed(cause: unknown): void
}

/** A connection to one server: an ordered stream of bytes. */
export interface Link {
  /** Sends bytes. The link owns them from then on. Valid only after `opened`. */
  send(bytes: Uint8Array): void
  /** Closes the connection. */
  close(): void
}

/** Opens connections to servers. */
export interface Transport {
  /** Starts to connect, and returns without waiting. The outcome is reported to the listener. */
  dial(address: ServerAddress, listener: LinkListener): Link
}

/** A timer that can be cancelled. */
export interface Alarm {
  cancel(): void
}

/** The client's source of time and timers. */
export interface Clock {
  /** The time in milliseconds on a monotonic clock with an arbitrary origin. It should include the time for which the machine was suspended. */
  nowMs(): number
  /** Calls `wake` once after the delay. */
  wakeAfter(delayMs: number, wake: () => void): Alarm
  /**
   * Like `wakeAfter`, for the pause after another writer has won a compare-and-set. A virtual clock ends this pause even if nobody advances
   * it. Default: `wakeAfter`.
   */
  wakeAfterConflict?(delayMs: number, wake: () => void): Alarm
  /** Calls `run` after the input of the current event-loop iteration has been handled. */
  afterTurn(run: () => void): void
  /** Calls `run` after the pending promise continuations, and before any other callback. Default: `afterTurn`. */
  afterContinuations?(run: () => void): void
  /** The clock that measures `deadlineMs`, and the recipes' `intervalMs`, `settleMs` and `forMs`. Default: this one. */
  readonly forOptions?: Clock
}

/** The client's source of random numbers. */
export interface Random {
  /** Returns a number that is at least 0 and less than 1. */
  next(): number
}

/**
 * The environment that a client runs in. `nodeWorld` implements it for Node.js. With a simulated environment and a fixed seed, the client
 * is deterministic.
 */
export interface World {
  readonly transport: Transport
  readonly clock: Clock
  readonly random: Random
  /**
   * Starts to look up the SRV records of a DNS name. `servers` gives their distinct targets, without a final dot, or rejects if the lookup
   * fails. Without this function, `dns-srv://` connect strings are rejected.
   */
  readonly lookupSrv?: (name: string) => {
    readonly servers: Promise<readonly ServerAddress[]>
    cancel(): void
  }
  /** Receives trace events for calls, connections and sessions. */
  readonly tracer?: Tracer
  /** Reports a problem for which the application has no listener. */
  readonly warn?: (error: Error) => void
  /** Returns a function that calls `listener` in the current asynchronous context, such as that of `AsyncLocalStorage`. */
  readonly bindContext?: <A, R>(listener: (value: A) => R) => (value: A) => R
  /** The default `id` of locks and elections: `HOST:PID` on Node.js. Without it, they record none. */
  readonly processName?: string
}
