/** Starts a server that keeps running on a full disk. */
import { assignLive } from '@quorate/config/reload/live-config'
import type { ServerJoin } from '../join/server-join.ts'
import { DiskFullSupervisor } from './disk-full-supervisor.ts'
import { checkBeforeChange } from './start-checks.ts'
import { thisMachine } from '../machine.ts'
import { openSecurity } from './server-security.ts'
import { LiveSecrets } from '../secrets/live-secrets.ts'
import { Server } from '../server.ts'
import type { ServerOptions } from './server-inputs.ts'

/** {@link DiskFullSupervisor} locks the directories of a server that is started this way. */
export interface StartOptions extends Pick<
  ServerOptions,
  'config' | 'log' | 'machine' | 'reloader' | 'traceEnvironment'
> {
  /** Ends the wait of a server that has not joined yet. The start then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Called when a server that has not joined yet begins to wait for its ensemble. It may be called again. */
  readonly onWaiting?: (() => void) | undefined
}

/**
 * Starts the server that the configuration describes. When this resolves, a standalone server is serving clients, and an ensemble
 * member has begun leader election. A server that joins waits here for as long as no member admits it. If the disk is full, this
 * resolves with a server that may have no open port until there is space.
 * @throws ServerError; nothing is left running or locked
 */
export async function startServer(options: StartOptions): Promise<DiskFullSupervisor> {
  // Load the credentials once, so that a key store that is damaged later cannot prevent a restart after a full disk.
  const security = await openSecurity(options.config, options.log, options.machine)
  const { reloader } = options
  if (reloader !== undefined) reloader.audit = security.audit?.record
  let join: ServerJoin | undefined
  const close = (): void => {
    if (reloader !== undefined) reloader.audit = undefined
    join?.close()
    security.close()
  }
  try {
    if (reloader !== undefined)
      reloader.secrets = new LiveSecrets(options.config, security, options.log)
    if (options.config.join !== undefined) {
      const module = await import('../join/server-join.ts')
      join = await module.ServerJoin.open(options.config, security, options.log)
      join.onWaiting = options.onWaiting
    }
    const running = await DiskFullSupervisor.start({
      ...options,
      prepare: async (config) => {
        await checkBeforeChange(config, options.machine ?? thisMachine)
        return (await join?.prepare(config, options.signal)) ?? config
      },
      untilRemoved: join?.untilRemoved.bind(join),
      begin: async (how) => {
        const config = { ...how.config }
        if (reloader !== undefined) assignLive(config, reloader.state.live)
        const server = await Server.start({
          ...options,
          ...how,
          config,
          ensemble: config.ensemble,
          isLocked: true,
          security,
          acceptJoin: join?.acceptJoin,
          peerProof: join?.peerProof,
          membershipChanged: () => join?.membershipChanged(),
        })
        if (join !== undefined) join.server = server
        if (reloader !== undefined) reloader.server = server
        return server
      },
      stopped: close,
    })
    security.sessionKeys?.report(options.log)
    security.administrator?.report(options.log)
    return running
  } catch (error) {
    close()
    throw error
  }
}
