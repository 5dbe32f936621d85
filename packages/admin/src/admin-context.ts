/** What the route modules share. */
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import type { AdminConfig } from '@quorate/config/admin/admin-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { EffectiveSetting } from '@quorate/config/settings/settings'
import type { ServerParts } from '@quorate/server/features/index'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import type { LogSink } from '@quorate/server/logging/server-log'
import type { ConfigReloader } from '@quorate/server/lifecycle/config-reloader'
import type {
  FastifyBaseLogger,
  FastifyInstance,
  RawReplyDefaultExpression,
  RawRequestDefaultExpression,
  RawServerDefault,
} from 'fastify'
import type { ZodTypeProvider } from 'fastify-type-provider-zod'

export interface AdminContext {
  readonly config: ServerConfig
  readonly admin: AdminConfig
  /** Whether the port is bound to an address other than loopback. */
  readonly isExposed: boolean
  /** The settings at the start, as `--check` shows them, with secrets hidden. */
  readonly settings: readonly EffectiveSetting[]
  /** Undefined on an embedded server. */
  readonly reloader?: ConfigReloader | undefined
  /** Rate-limited per code. */
  readonly log: LogSink
  /** For the lines that only an administrator can cause, and of which none may be dropped. */
  readonly unlimitedLog: LogSink
  /** Aborted when the admin server stops. */
  readonly closing: AbortSignal
  /** The first call starts the measurement, which wakes the process ten times a second. */
  readonly eventLoopDelays: () => HistogramView
  /** Undefined while the server loads its data. */
  server(): RunningServer | undefined
  /** Do not keep the result: a server is rebuilt when its disk fills up. */
  parts(): ServerParts | undefined
  /** @throws HttpError 503 while the server loads its data */
  requireParts(): ServerParts
  /** The digest identity of the superuser. A server that creates or joins an ensemble has none until it has started. */
  superDigest(): string | undefined
  /** When the certificate of the admin port expires. Undefined without HTTPS. */
  httpsExpiresAtMs(): number | undefined
}

export type AdminApp = FastifyInstance<
  RawServerDefault,
  RawRequestDefaultExpression,
  RawReplyDefaultExpression,
  FastifyBaseLogger,
  ZodTypeProvider
>
