/** What a server is built from. */
import type { ProofWatch } from '@quorate/cluster/peer-proof/proof-watch'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { LogSink } from '../logging/server-log.ts'
import type { Machine } from '../machine.ts'
import type { AcceptJoin } from '../network/client-port/socket-link.ts'
import type { ConfigReloader } from './config-reloader.ts'
import type { ServerSecurity } from './server-security.ts'

/** The options of `Server.start`. */
export interface ServerOptions {
  readonly config: ServerConfig
  /** Makes the server a member of this ensemble, normally `config.ensemble`. Default: the server is standalone. */
  readonly ensemble?: EnsembleConfig | undefined
  readonly log: LogSink
  /** Default: the real machine. */
  readonly machine?: Machine
  /** Whether the caller has already locked the directories and checked their engine. Default false. */
  readonly isLocked?: boolean
  /** Whether the disk is full. A standalone server then refuses writes, and a member observes from memory. Default false. */
  readonly isDiskless?: boolean
  /** Credentials that the caller has opened and will close. Default: the server opens and closes its own. */
  readonly security?: ServerSecurity
  /** Answers requests to join and leave. Default: they are refused. */
  readonly acceptJoin?: AcceptJoin | undefined
  /** Default: the links between members carry no proof of the ensemble's identity. */
  readonly peerProof?: ProofWatch | undefined
  /** Called after a member's configuration has changed. */
  readonly membershipChanged?: (() => void) | undefined
  /** Called when the server has stopped, with the space that its groups still lack for their leaders' data. */
  readonly copyLacked?: ((bytes: number) => void) | undefined
  /** For `quorate server`. Default: the server cannot reload its configuration. */
  readonly reloader?: ConfigReloader | undefined
  /** Where the server reads OpenTelemetry's variables (`OTEL_*`), such as `process.env`. Default: it reads none. */
  readonly traceEnvironment?: Readonly<Record<string, string | undefined>> | undefined
}
