/** What a replica exchanges with the driver that hosts it: client connections and log events. */
import type { EngineReport } from '@quorate/consensus/engine/engine-ports'
import type { LanePort } from './group/lane-port.ts'

/** The driver's end of one client connection. */
export interface ClientLink {
  /** The peer's address as text, without port: "127.0.0.1", "::1". */
  readonly remoteAddress: string
  readonly remotePort: number
  /** The subject of the client's verified TLS certificate, as Java formats it. Undefined if it presented none. */
  readonly certificateName?: string | undefined
  /**
   * Whether the client is this server's own cluster agent, inside the process. It is a superuser, may reconfigure the ensemble without
   * `reconfigEnabled`, and is exempt from enforced authentication and the session throttle. Default false.
   */
  readonly isAgent?: boolean | undefined
  /** Whether the client is inside the process, like the admin server, which has throttled its passwords already. Default false. */
  readonly isInProcess?: boolean | undefined
  /** Set only in a partitioned ensemble, for a client connection that a gateway relays to this group. */
  readonly lane?: LanePort | undefined
  /**
   * Sends `bytes[start, end)`. Returns true if they have been sent and the caller may reuse the buffer. Returns false if the link keeps the
   * buffer until they are sent; the caller must not touch it again.
   */
  write(bytes: Uint8Array, start: number, end: number): boolean
  /** Sends bytes that never change, and that other links may be sending too. It must not copy them all at once. */
  writeShared?(bytes: Uint8Array): void
  readonly isEncrypted?: boolean | undefined
  /** Bytes written that the peer has not read yet. When it has read them all, the driver calls `ServerReplica.drained`. */
  readonly queuedBytes: number
  /** Pause and resume the calls of `received`. Input that arrives in between waits in the socket. */
  pause(): void
  resume(): void
  /**
   * Closes the connection after all written bytes have been sent. `ServerReplica.disconnected` follows.
   * @param ending `asked` if the client has closed its session, so that no more input is expected
   */
  close(ending?: 'asked'): void
  /** Discards the unsent output of a connection that is being closed. */
  destroy?(): void
}

/** An event for the server's log. */
export type ReplicaReport = EngineReport
