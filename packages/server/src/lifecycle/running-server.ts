/** A running server, either standalone or an ensemble member. */
import type { ServerParts } from '../features/index.ts'
import type { ServerMode } from '../four-letter-words/inspected-server.ts'
import type { ServerError } from './server-error.ts'

export interface RunningServer {
  /** The address and port that the client port is bound to. */
  readonly address: string
  readonly port: number
  /** The port that `secureClientPort` is bound to, if it is set. Without a `clientPort`, `address` and `port` describe this port too. */
  readonly securePort?: number | undefined
  /** Resolves with the error if the server stops because of a failure. */
  readonly failure: Promise<ServerError>
  /** Resolves after the server has stopped because it left its ensemble or was removed from it. Only a supervisor has it. */
  readonly removed?: Promise<void>
  /** The role in which it serves clients; undefined while it serves none. */
  readonly mode: ServerMode | undefined
  /** For the admin server. It changes when the server is rebuilt on a full disk. */
  readonly parts?: ServerParts | undefined
  /**
   * Stops accepting connections, finishes the requests in flight, and closes all sockets and files. To hand over the leadership and move
   * the clients first, as a stop signal does, await `parts.views.maintenance.drainForStop()` before this call.
   */
  stop(): Promise<void>
  /**
   * Stops the server, calls `whileStopped` with the directories still locked, and starts the server again on the same ports.
   * @throws what `whileStopped` throws, after the start; an Error if the server is stopping or its disk is full
   */
  restart?(whileStopped: () => void): Promise<void>
  /** Drops all connections at once, discarding unsent output, and then stops. To peers this looks like a killed process. */
  halt(): Promise<void>
}
