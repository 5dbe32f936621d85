/** `quorate/admin`: adds the HTTP ports to a server that `quorate/server` has started. */
import { startAdmin as openPorts } from '@quorate/admin/start-admin'
import type { DiskFullSupervisor } from '@quorate/server/lifecycle/disk-full-supervisor'
import { warnOfUnsupportedNode } from './node-version-warning.ts'
import type { EffectiveSetting, LogSink, RunningServer, ServerConfig } from './server.ts'

/** Options of {@link startAdmin}. */
export interface AdminOptions {
  readonly config: ServerConfig
  /** From `resolveConfig`, for the commands that list the settings. Default: none. */
  readonly settings?: readonly EffectiveSetting[]
  readonly log: LogSink
  /** The result of `startServer`. To answer probes while the server loads its data, omit it and call `attach` later. */
  readonly server?: RunningServer
}

/** The HTTP ports that {@link startAdmin} has opened. */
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

/**
 * Opens the HTTP ports that the configuration asks for.
 * @throws ServerError if a configured port cannot be bound or a key store or password file cannot be used; nothing is left open
 */
export async function startAdmin({ server, ...options }: AdminOptions): Promise<RunningAdmin> {
  // `startServer` returns a supervisor under the narrower public type.
  const supervisor = server as DiskFullSupervisor | undefined
  const admin = await openPorts({ ...options, ...(supervisor && { server: supervisor }) })
  return { ...admin, attach: (started) => admin.attach(started as DiskFullSupervisor) }
}

warnOfUnsupportedNode()
