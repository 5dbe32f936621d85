/** `quorate/server`: runs a server in this process. Its types show only the supported part of the server's own types. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { ServerMode } from '@quorate/server/four-letter-words/inspected-server'
import type { ServerError } from '@quorate/server/lifecycle/server-error'
import { startServer as startSupervised } from '@quorate/server/lifecycle/start-server'
import type { LogSink } from '@quorate/server/logging/server-log'
import { warnOfUnsupportedNode } from './node-version-warning.ts'

export {
  ConfigError,
  type ConfigErrorCode,
  type ConfigNotice,
} from '@quorate/config/problems/config-problem'
export {
  type ConfigSources,
  resolveConfig,
  type ResolvedConfig,
  type ServerConfig,
} from '@quorate/config/server-config'
export type { EffectiveSetting } from '@quorate/config/settings/settings'
export type { ServerMode } from '@quorate/server/four-letter-words/inspected-server'
export { ExitCode, ServerError, type ServerErrorCode } from '@quorate/server/lifecycle/server-error'
export {
  type LogLevel,
  type LogLine,
  type LogSink,
  ServerLog,
} from '@quorate/server/logging/server-log'
export { packageVersion } from '@quorate/server/monitoring/server-version'

/** Options of {@link startServer}. */
export interface ServerOptions {
  /** From `resolveConfig`. */
  readonly config: ServerConfig
  readonly log: LogSink
  /** Ends the wait of a server that has not joined its ensemble yet. The start then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Where the server reads OpenTelemetry's variables (`OTEL_*`), such as `process.env`. Default: it reads none. */
  readonly traceEnvironment?: Readonly<Record<string, string | undefined>> | undefined
}

/** A standalone server or an ensemble member that {@link startServer} has started. */
export interface RunningServer {
  /** The address that the client port is bound to. */
  readonly address: string
  readonly port: number
  /** The port that `secureClientPort` is bound to, if it is set. Without a `clientPort`, `address` and `port` describe this port too. */
  readonly securePort: number | undefined
  /** The server's role, or undefined while it serves no clients. */
  readonly mode: ServerMode | undefined
  /** Resolves with the error if the server stops because of a failure. */
  readonly failure: Promise<ServerError>
  /** Resolves after the server has stopped because it left its ensemble or was removed from it. */
  readonly removed: Promise<void>
  /** Stops accepting connections, finishes the requests in flight, and closes all sockets and files. */
  stop(): Promise<void>
}

/**
 * Starts the server that the configuration describes. When this resolves, a standalone server is serving clients, and an ensemble
 * member has begun leader election. A server that joins an ensemble waits here until a member admits it.
 * @throws ServerError; nothing is left running or locked
 */
export const startServer: (options: ServerOptions) => Promise<RunningServer> = startSupervised

warnOfUnsupportedNode()
