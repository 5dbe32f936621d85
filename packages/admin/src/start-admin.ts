/** Opens the HTTP ports of one server. Only the sockets are bound here; the HTTP code is loaded when the first client connects. */
import { setMaxListeners } from 'node:events'
import type { AdminConfig } from '@quorate/config/admin/admin-config'
import type { MetricsPortConfig } from '@quorate/config/admin/metrics-config'
import type { ServerConfig } from '@quorate/config/server-config'
import type { EffectiveSetting } from '@quorate/config/settings/settings'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { ExitCode, ServerError } from '@quorate/server/lifecycle/server-error'
import { openHttps } from '@quorate/server/lifecycle/server-security'
import { RateLimitedLog } from '@quorate/server/logging/rate-limited-log'
import type { LogSink } from '@quorate/server/logging/server-log'
import { assignLive } from '@quorate/config/reload/live-config'
import type { ConfigReloader } from '@quorate/server/lifecycle/config-reloader'
import { Administrator } from '@quorate/server/secrets/administrator'
import { Histogram, type HistogramView } from '@quorate/replica/monitoring/histogram'
import type { AdminContext } from './admin-context.ts'
import { HttpError } from './http-error.ts'
import { LazyListener } from './listener/lazy-listener.ts'
import type { MetricsContext } from './metrics/reading.ts'

/** Options of {@link startAdmin}. */
export interface AdminOptions {
  readonly config: ServerConfig
  /** From `resolveConfig`, for the commands that list the settings. Default: none. */
  readonly settings?: readonly EffectiveSetting[]
  readonly log: LogSink
  /** The server to expose. To answer probes while it loads its data, omit it and call `attach` later. */
  readonly server?: RunningServer
  /** For `quorate server`. Default: the server cannot reload its configuration. */
  readonly reloader?: ConfigReloader | undefined
}

export interface RunningAdmin {
  /** The console's address, such as `http://127.0.0.1:8080`. Undefined if the admin server is disabled or its default port is taken. */
  readonly url: string | undefined
  readonly port: number | undefined
  /** Where `metricsProvider.httpPort` serves the metrics. Undefined if that port is not configured. */
  readonly metricsUrl: string | undefined
  /** Exposes a server that has finished starting. */
  attach(server: RunningServer): void
  /** Closes the ports and their connections. It does not stop the server. */
  stop(): Promise<void>
}

/** What all HTTP ports of a server share. */
type SharedContext = Omit<AdminContext, 'admin' | 'isExposed' | 'httpsExpiresAtMs'>

/**
 * Opens the HTTP ports that the configuration asks for.
 * @throws ServerError if a configured port cannot be bound or a key store or password file cannot be used; nothing is left open
 */
export async function startAdmin(options: AdminOptions): Promise<RunningAdmin> {
  const config = { ...options.config }
  options.reloader?.follow((live) => assignLive(config, live))
  let { server } = options
  const { superDigest } = new Administrator(config)
  const closing = new AbortController()
  setMaxListeners(0, closing.signal)
  let delays: HistogramView | undefined
  const shared: SharedContext = {
    config,
    settings: options.settings ?? [],
    reloader: options.reloader,
    log: new RateLimitedLog(options.log, () => performance.now()),
    unlimitedLog: options.log,
    closing: closing.signal,
    eventLoopDelays: () => (delays ??= measureEventLoopDelays(closing.signal)),
    server: () => server,
    parts: () => server?.parts,
    requireParts: () => server?.parts ?? throwStarting(),
    superDigest: () =>
      (options.reloader?.secrets?.administrator ?? server?.parts?.core)?.superDigest ?? superDigest,
  }
  const listeners: LazyListener[] = []
  const stop = async (): Promise<void> => {
    closing.abort()
    await Promise.all(listeners.map((listener) => listener.close()))
  }
  try {
    const admin = config.admin && (await openAdminPort(config.admin, shared))
    if (admin !== undefined) listeners.push(admin.listener)
    const scraped = { ...shared, httpsExpiresAtMs: () => admin?.httpsExpiresAtMs() }
    const metrics =
      config.metricsPort && (await openMetricsPort(config.metricsPort, scraped, shared.log))
    if (metrics !== undefined) listeners.push(metrics.listener)
    return {
      url: admin?.url,
      port: admin?.listener.port,
      metricsUrl: metrics?.url,
      attach: (started) => void (server = started),
      stop,
    }
  } catch (error) {
    await stop()
    throw error
  }
}

async function openAdminPort(admin: AdminConfig, shared: SharedContext) {
  const { log, closing } = shared
  const https = admin.https && (await openHttps(admin.https.tls, log))
  closing.addEventListener('abort', () => https?.close())
  const httpsExpiresAtMs = (): number | undefined => https?.expiresAtMs
  let listener: LazyListener
  const load = async () => {
    const { serveAdmin } = await import('./listener/admin-http.ts')
    return serveAdmin({ ...shared, admin, isExposed: listener.isExposed, httpsExpiresAtMs }, https)
  }
  try {
    listener = await LazyListener.open({ address: admin.address, port: admin.port, log, load })
  } catch (cause) {
    https?.close()
    reportUnavailable(admin, log, cause as Error)
    return undefined
  }
  const scheme = admin.https?.acceptsPlaintext === false ? 'https' : 'http'
  const url = `${scheme}://${listener.reachableHost}:${listener.port}`
  log.write({
    level: 'info',
    code: 'ADMIN_SERVING',
    message: `The console and the admin server are at ${url}.`,
    fields: { url, adminAddress: admin.address, adminPort: listener.port },
  })
  return { listener, url, httpsExpiresAtMs }
}

/** @throws ServerError unless the port is the default one, which another server on the same machine may well have */
function reportUnavailable(admin: AdminConfig, log: LogSink, cause: Error): void {
  const { code = cause.message } = cause as NodeJS.ErrnoException
  const isTaken = code === 'EADDRINUSE'
  const problem = `Cannot open the admin port ${admin.address}:${admin.port} (${isTaken ? 'it is in use' : code}).`
  const remedy = `Change ${isTaken ? '' : 'admin.serverAddress or '}admin.serverPort, or set admin.enableServer=false.`
  if (admin.isPortConfigured || !isTaken) {
    const message = `${problem} ${remedy}`
    throw new ServerError('ADMIN_PORT_UNAVAILABLE', ExitCode.adminServer, message, { cause })
  }
  const message = `${problem} The server runs without its console, probes and admin commands. ${remedy}`
  log.write({ level: 'warn', code: 'ADMIN_PORT_TAKEN', message })
}

function throwStarting(): never {
  const message = 'The server is still loading its data. Try again shortly.'
  throw new HttpError(503, 'SERVER_STARTING', message, { retryAfterSeconds: 1 })
}

const delayProbeIntervalMs = 100
const delayBoundsMs = [2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000, 60_000]

/** Measures how late timers run, until `closing` is aborted. Node's own monitor has no buckets, and wakes the process far more often. */
function measureEventLoopDelays(closing: AbortSignal): HistogramView {
  const delays = new Histogram(delayBoundsMs)
  let dueAtMs = performance.now() + delayProbeIntervalMs
  const timer = setInterval(() => {
    const nowMs = performance.now()
    delays.record(Math.max(0, nowMs - dueAtMs))
    dueAtMs = nowMs + delayProbeIntervalMs
  }, delayProbeIntervalMs).unref()
  closing.addEventListener('abort', () => clearInterval(timer))
  return delays
}

/** @throws ServerError if the port cannot be bound */
async function openMetricsPort(
  { address, port }: MetricsPortConfig,
  context: MetricsContext,
  log: LogSink,
): Promise<{ readonly listener: LazyListener; readonly url: string }> {
  const load = async () => (await import('./metrics/metrics-http.ts')).serveMetrics(context, log)
  const listener = await LazyListener.open({ address, port, log, load }).catch((cause: unknown) => {
    const { code, message: reason } = cause as NodeJS.ErrnoException
    const problem = code === 'EADDRINUSE' ? 'it is in use' : (code ?? reason)
    const message = `Cannot open the metrics port ${address}:${port} (${problem}). Change metricsProvider.httpHost or metricsProvider.httpPort.`
    throw new ServerError('ADMIN_PORT_UNAVAILABLE', ExitCode.adminServer, message, { cause })
  })
  const url = `http://${listener.reachableHost}:${listener.port}/metrics`
  log.write({
    level: 'info',
    code: 'METRICS_SERVING',
    message: `Prometheus metrics are at ${url}.`,
    fields: { url, metricsAddress: address, metricsPort: listener.port },
  })
  return { listener, url }
}
