/**
 * One running server, standalone or an ensemble member. It takes the lock, has the core and the features built, starts them in order, and
 * stops them in reverse.
 */
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { ServerCore } from './core/server-core.ts'
import { Ticker } from './event-loop/timers.ts'
import { assemble, type ServerParts } from './features/index.ts'
import type { ServerMode } from './four-letter-words/inspected-server.ts'
import type { ConfigReloader } from './lifecycle/config-reloader.ts'
import type { RunningServer } from './lifecycle/running-server.ts'
import type { ServerError } from './lifecycle/server-error.ts'
import type { ServerOptions } from './lifecycle/server-inputs.ts'
import { tickerIntervalMs } from './lifecycle/server-options.ts'
import { openSecurity } from './lifecycle/server-security.ts'
import { thisMachine } from './machine.ts'
import { withinBudget } from './memory/memory-budget.ts'
import { limitConnections } from './network/descriptor-shares.ts'
import { claimDirectory } from './storage/engine-check.ts'
import { inheritFiles, openDirectories, withAbsolutePaths } from './storage/open-directories.ts'

export class Server implements RunningServer {
  /** Resolves with the error if the server stops because of a failure. */
  readonly failure: Promise<ServerError>
  readonly parts: ServerParts
  readonly #core: ServerCore
  /** Runs when the files no longer change. It closes the credentials and releases the lock, unless they are the caller's. */
  readonly #release: () => void
  #ticker: Ticker | undefined
  #stopFollowing: (() => void) | undefined
  #stopping: Promise<void> | undefined

  /**
   * Loads the data and opens the ports. When this resolves, a standalone server is serving, and a member has begun leader election.
   * @throws ServerError; nothing is left running or locked
   */
  static async start(options: ServerOptions): Promise<Server> {
    const { machine = thisMachine, isLocked = false } = options
    const config = withinBudget(withAbsolutePaths(options.config), options.log)
    const lock = isLocked ? undefined : openDirectories(config, machine, options.log)
    limitConnections(config)
    let security = options.security
    let server: Server | undefined
    const release = (): void => {
      if (options.security === undefined) security?.close()
      lock?.release()
    }
    try {
      security ??= await openSecurity(config, options.log, machine)
      if (!isLocked) {
        const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
        await claimDirectory(disk, { ...config, ensemble: options.ensemble }, machine.directoryTree)
        await inheritFiles(config, machine, options.log)
      }
      const { superDigest } = security.administrator ?? config
      const own = { ...options, security, config: { ...config, superDigest } }
      const parts = await assemble(own)
      server = new Server(parts, () => {
        options.copyLacked?.(parts.core.files.space.tally.takeCopyLack())
        release()
      })
      await server.#open(options.reloader)
      security.audit?.serverStarted()
      return server
    } catch (error) {
      if (server === undefined) release()
      else await server.stop()
      throw error
    }
  }

  private constructor(parts: ServerParts, release: () => void) {
    const { core } = parts
    this.#core = core
    this.#release = release
    this.parts = parts
    this.failure = core.failure
    core.failed = () => void this.stop()
  }

  /** The address the client port is bound to. */
  get address(): string {
    return this.#core.bound.address
  }

  get port(): number {
    return this.#core.bound.port
  }

  /** See {@link RunningServer.securePort}. */
  get securePort(): number | undefined {
    return this.#core.clientPort.securePort
  }

  /** The committed configuration of a member. */
  get membership(): Membership | undefined {
    return this.#core.inspection.membership
  }

  /** See {@link RunningServer.mode}. */
  get mode(): ServerMode | undefined {
    const { driver, inspection } = this.#core
    return driver.isServing ? inspection.mode : undefined
  }

  /** See `Engine.offerMembership`. */
  offerMembership(membership: Membership): void {
    const { driver } = this.#core
    driver.enter(() => driver.replica.offerMembership(membership))
  }

  /** See {@link RunningServer.stop}. */
  async stop(): Promise<void> {
    this.#stopping ??= this.#shutDown()
    await this.#stopping
  }

  /** See {@link RunningServer.halt}. */
  async halt(): Promise<void> {
    this.#closePorts()
    this.#core.clientPort.destroyAll()
    this.#core.ensemble?.destroyConnections()
    await this.stop()
  }

  /** A member opens its ports before it loads its data, and a standalone server afterwards, as in Apache ZooKeeper. */
  async #open(reloader: ConfigReloader | undefined): Promise<void> {
    const core = this.#core
    const { driver, clientPort, ensemble, features, files } = core
    reloader?.secrets?.attach(driver, clientPort)
    if (reloader !== undefined) features.add({ questions: { reload: () => reloader.reload() } })
    features.opening()
    await ensemble?.openPorts(clientPort)
    await this.#recover()
    if (ensemble === undefined) await core.listen()
    // The first write may have failed already.
    if (this.#stopping !== undefined) return this.#closePorts()
    const featuresStarted = features.start()
    this.#stopFollowing = reloader?.follow((live) => core.reload(live))
    // Also on a full disk: purging may free the space that the server is waiting for.
    files.start(driver)
    this.#ticker = new Ticker({
      intervalMs: tickerIntervalMs(core.config),
      ticked: () => core.ticked(),
      stalled: (lateMs) => core.stalled(lateMs),
    })
    await featuresStarted
    await files.checkStarted
  }

  async #recover(): Promise<void> {
    const { driver, ensemble, partitions, files, observers } = this.#core
    const startedAtMs = performance.now()
    const groupsLoaded = partitions?.start()
    await new Promise<void>((resolve, reject) => {
      void this.failure.then(reject)
      groupsLoaded?.catch(reject)
      driver.replica.start(() => {
        // A repair does not wait for the data groups, and may need disk space.
        if (driver.replica.damage !== undefined && groupsLoaded && this.#stopping === undefined)
          files.start(driver)
        ensemble?.recovered()
        observers.eventEnded()
        resolve()
      })
    })
    const failure = groupsLoaded && (await Promise.race([this.failure, groupsLoaded]))
    if (failure !== undefined) throw failure
    // A member that is a quorum by itself may have led and failed by now.
    if (this.#stopping === undefined) this.#core.recovered(performance.now() - startedAtMs)
  }

  #closePorts(): void {
    this.#core.clientPort.stopAccepting()
    this.#core.ensemble?.closePorts()
  }

  async #shutDown(): Promise<void> {
    const { driver, clientPort, ensemble, partitions, features, files, observers } = this.#core
    this.#ticker?.stop()
    this.#stopFollowing?.()
    const featuresStopped = features.stop()
    this.#closePorts()
    const groupsStopped = partitions?.stop()
    await driver.stop()
    observers.replicaStopped()
    files.snapshots.stop()
    await clientPort.closeAll()
    await featuresStopped
    await groupsStopped
    await ensemble?.close()
    await files.close(driver.replica)
    this.#release()
    await features.close()
  }
}
