/**
 * Keeps a server up on a full disk. When the log cannot be written for lack of space, the server continues without writing, and restarts
 * normally once there is space. Meanwhile, an ensemble member acts as an observer and a standalone server serves reads.
 *
 * 1. The directories stay locked throughout, because there may be no space to create a new lock.
 * 2. A server that cannot run without writing waits for space, and serves no clients meanwhile.
 * 3. A start that fails because the disk is full is treated like a running server that failed for that reason.
 * 4. A running server that meets damaged data is restarted too, a limited number of times.
 *
 * Compatibility: on a full disk or an exceeded quota, Quorate keeps serving reads and resumes writes when there is space. ZooKeeper exits
 * and must be restarted.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import { withSecurePort } from '@quorate/config/security/client-tls-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { Releasable } from '../storage/data-lock.ts'
import { describeDiskError, isDiskFull } from '../disk/disk-full.ts'
import type { ServerMode } from '../four-letter-words/inspected-server.ts'
import { type Machine, thisMachine } from '../machine.ts'
import { DamageRestarts } from './damage-restarts.ts'
import type { RunningServer } from './running-server.ts'
import type { ServerError } from './server-error.ts'
import type { LogSink } from '../logging/server-log.ts'
import { inheritFiles, withAbsolutePaths, openDirectories } from '../storage/open-directories.ts'
import { claimDirectory } from '../storage/engine-check.ts'
import { makeRoomForCopy, RoomMaker } from '../storage/space/stopped-replicas.ts'
import { isStoredMode } from '../storage/tree-stores.ts'

export interface SupervisorOptions {
  readonly config: ServerConfig
  readonly log: LogSink
  /** Default: the real machine. */
  readonly machine?: Machine
  /** Calls `wake` after the delay, and returns a function that cancels the call. Default: uses the real clock. */
  readonly wakeAfter?: (delayMs: number, wake: () => void) => () => void
  /**
   * Starts the server in directories that are already locked. With `isDiskless`, the server only reads the disk.
   *
   * @throws ServerError; nothing is left running
   */
  readonly begin: (how: {
    readonly config: ServerConfig
    readonly isDiskless: boolean
    /** See `ServerOptions.copyLacked`. A start that fails calls it too. */
    readonly copyLacked?: (bytes: number) => void
  }) => Promise<RunningServer>
  /**
   * Called once, when the directories are locked. It returns the configuration that the server runs with.
   * @throws ServerError
   */
  readonly prepare?: ((config: ServerConfig) => Promise<ServerConfig>) | undefined
  /**
   * Called once, after the start. The server stops if it resolves with true, and fails if it rejects.
   * @throws ServerError
   */
  readonly untilRemoved?: (() => Promise<boolean>) | undefined
  /** Called when the server has stopped permanently, to release the resources shared across restarts. May be called more than once. */
  readonly stopped?: () => void
}

/** The interval between checks of free disk space. */
const checkIntervalMs = 1_000
/** The limit of that interval, which doubles whenever writes resume and fail again. */
const checkIntervalMsMax = 16_000
/** If the disk is full again this soon after writes resumed, the checks back off. */
const backOffWindowMs = 30_000

const standaloneMessages = {
  diskFull:
    'The disk is full or its quota is exceeded. The server serves reads and refuses writes with NotReadOnly. Free some disk space; writes then resume automatically.',
  diskHasSpace: 'The disk has free space again. Writes have resumed.',
}

const memberMessages = {
  diskFull:
    'The disk is full or its quota is exceeded. This member has stopped voting. Free some disk space; it then rejoins automatically.',
  diskHasSpace: 'The disk has free space again. This member is rejoining the ensemble.',
}

const diskFullWithoutService =
  'The disk is full or its quota is exceeded. With RocksDB storage or partitioning, the server serves no clients meanwhile. Free some disk space; it then resumes automatically.'

export class DiskFullSupervisor implements RunningServer {
  readonly failure: Promise<ServerError>
  readonly removed: Promise<void>
  readonly #options: SupervisorOptions
  readonly #log: LogSink
  readonly #lock: Releasable
  /** What the stopped server's groups lacked for their leaders' data, and has not been freed yet. */
  readonly #copyLack: { bytes: number }
  readonly #damageRestarts = new DamageRestarts()
  #server: RunningServer
  #isStopped = false
  /** Whether the server is being rebuilt after a failure or for a restart. */
  #isRebuilding = false
  #checkIntervalMs = checkIntervalMs
  #resumedAtMs = -Infinity
  #room: RoomMaker | undefined
  /** Settles when no server start is in flight. */
  #starting: Promise<unknown> = Promise.resolve()
  /** Settles when no test file is being written, and no old file is being removed. */
  #probing: Promise<unknown> = Promise.resolve()
  /** Ends the wait for free disk space early. */
  #wake: () => void = () => {}
  #reportFailure: (error: ServerError) => void = () => {}

  /** @throws ServerError; nothing is left running or locked */
  static async start(given: SupervisorOptions): Promise<DiskFullSupervisor> {
    const { prepare, begin, log } = given
    const resolved = withAbsolutePaths(given.config)
    const lock = openDirectories(resolved, machineOf(given), log)
    try {
      const config = prepare === undefined ? resolved : await prepare(resolved)
      const copyLack = { bytes: 0 }
      let isClaimed = false
      const claimAndBegin: typeof begin = async (how) => {
        const machine = machineOf(given)
        if (!isClaimed) {
          const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
          await claimDirectory(disk, config, machine.directoryTree)
          await inheritFiles(config, machine, log)
          isClaimed = true
        }
        return await begin({ ...how, copyLacked: (bytes) => (copyLack.bytes += bytes) })
      }
      const server = await claimAndBegin({ config, isDiskless: false }).catch((error: unknown) => {
        if (!isDiskFull(error)) throw error
        return failedServer(config, error as ServerError)
      })
      return new DiskFullSupervisor(
        { ...given, config, begin: claimAndBegin },
        lock,
        server,
        copyLack,
      )
    } catch (error) {
      lock.release()
      throw error
    }
  }

  private constructor(
    options: SupervisorOptions,
    lock: Releasable,
    server: RunningServer,
    copyLack: { bytes: number },
  ) {
    this.#options = options
    this.#log = options.log
    this.#lock = lock
    this.#copyLack = copyLack
    this.#server = server
    this.failure = new Promise((resolve) => (this.#reportFailure = resolve))
    this.removed = new Promise((resolve) => void this.#watchMembership(resolve))
    void this.#supervise()
  }

  get address(): string {
    return this.#server.address
  }

  get port(): number {
    return this.#server.port
  }

  get securePort(): number | undefined {
    return this.#server.securePort
  }

  get mode(): ServerMode | undefined {
    return this.#server.mode
  }

  get parts(): RunningServer['parts'] {
    return this.#server.parts
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#wake()
    await this.#starting
    await this.#server.stop()
    await this.#probing
    this.#options.stopped?.()
    this.#lock.release()
  }

  async halt(): Promise<void> {
    this.#isStopped = true
    void this.#server.halt()
    await this.stop()
  }

  /** See {@link RunningServer.restart}. */
  async restart(whileStopped: () => void): Promise<void> {
    const refusal = 'the server is stopping, or cannot write to its disk'
    if (this.#isStopped || this.#isRebuilding) throw new Error(refusal)
    await this.#server.stop()
    if (this.#isStopped || this.#isRebuilding) throw new Error(refusal)
    this.#isRebuilding = true
    try {
      whileStopped()
    } finally {
      const started = this.#begin({ isDiskless: false })
      void this.#supervise(
        started.then(
          () => {
            this.#isRebuilding = false
            return this.#server.failure
          },
          (error: ServerError) => {
            this.#log.write({ level: 'fatal', code: error.code, message: error.message })
            return error
          },
        ),
      )
      await started
    }
  }

  async #watchMembership(removed: () => void): Promise<void> {
    try {
      if ((await this.#options.untilRemoved?.()) !== true) return
      await this.stop()
      removed()
    } catch (error) {
      const { code, message } = error as ServerError
      this.#log.write({ level: 'fatal', code, message })
      this.#reportFailure(error as ServerError)
      await this.stop()
    }
  }

  async #supervise(firstFailure = this.#server.failure): Promise<void> {
    let error = await firstFailure
    this.#isRebuilding = true
    while (isDiskFull(error) || this.#damageRestarts.admit(error, performance.now())) {
      const failure = await (isDiskFull(error)
        ? this.#recoverFromFullDisk()
        : this.#recoverFromDamage())
      if (this.#isStopped) return
      this.#isRebuilding = failure !== undefined
      error = failure ?? (await this.#server.failure)
      this.#isRebuilding = true
    }
    this.#reportFailure(error)
    await this.#server.stop()
    this.#options.stopped?.()
    this.#lock.release()
  }

  /** @returns the error if the restart failed */
  async #recoverFromDamage(): Promise<ServerError | undefined> {
    this.#report(
      'warn',
      'DAMAGE_RESTART',
      'The server restarts to repair its data. Check the disk.',
    )
    await this.#server.stop()
    try {
      await this.#begin({ isDiskless: false })
      return undefined
    } catch (error) {
      const { code, message } = error as ServerError
      if (!isDiskFull(error)) this.#log.write({ level: 'fatal', code, message })
      return error as ServerError
    }
  }

  /** @returns the error if the restart failed for a reason other than a full disk */
  async #recoverFromFullDisk(): Promise<ServerError | undefined> {
    const { config } = this.#options
    const messages = config.ensemble === undefined ? standaloneMessages : memberMessages
    // RocksDB storage cannot cache changes without writing them, and a data group's replica cannot run without its disk.
    const needsDisk = isStoredMode(config) || config.partitions !== undefined
    this.#report('error', 'DISK_FULL', needsDisk ? diskFullWithoutService : messages.diskFull)
    if (performance.now() - this.#resumedAtMs < backOffWindowMs) this.#backOff()
    else {
      this.#checkIntervalMs = checkIntervalMs
      this.#room = undefined
    }
    const problems = this.#server.parts?.core.inspection.health.dataProblems ?? []
    const stopped = { config, machine: machineOf(this.#options), log: this.#log, problems }
    for (;;) {
      await this.#server.stop()
      if (!this.#isStopped) await (this.#probing = makeRoomForCopy(stopped, this.#copyLack.bytes))
      this.#copyLack.bytes = 0
      const room = (this.#room = new RoomMaker(stopped, this.#room?.freeBytes))
      if (!this.#isStopped) await (this.#probing = room.make())
      if (!needsDisk) await this.#startDiskless()
      await this.#waitForRoom(room)
      await this.#server.stop()
      if (this.#isStopped) return undefined
      try {
        await this.#begin({ isDiskless: false })
        this.#resumedAtMs = performance.now()
        this.#report('info', 'DISK_HAS_ROOM', messages.diskHasSpace)
        return undefined
      } catch (error) {
        if (isDiskFull(error)) {
          this.#backOff()
          continue
        }
        const { code, message } = error as ServerError
        this.#log.write({ level: 'fatal', code, message })
        return error as ServerError
      }
    }
  }

  async #startDiskless(): Promise<void> {
    try {
      await this.#begin({ isDiskless: true })
    } catch (error) {
      this.#report(
        'error',
        'DISKLESS_FAILED',
        `The server cannot serve clients while its disk is full, and waits for free space: ${describeDiskError(error)}`,
      )
    }
  }

  async #begin({ isDiskless }: { readonly isDiskless: boolean }): Promise<void> {
    if (this.#isStopped) return
    // Reuse the last bound address, which is where clients expect the server. A reconfiguration may have changed it.
    const { address: clientAddress, port: clientPort } = this.#server
    const clientTls = withSecurePort(this.#options.config.clientTls, this.#server.securePort)
    const config = { ...this.#options.config, clientAddress, clientPort, clientTls }
    const starting = this.#options.begin({ config, isDiskless })
    this.#starting = starting.catch(() => {})
    this.#server = await starting
    if (this.#isStopped) await this.#server.stop()
  }

  async #waitForRoom(room: RoomMaker): Promise<void> {
    const { wakeAfter = wakeInRealTime } = this.#options
    while (!this.#isStopped) {
      await new Promise<void>((resolve) => {
        const cancel = wakeAfter(this.#checkIntervalMs, resolve)
        this.#wake = () => {
          cancel()
          resolve()
        }
      })
      if (this.#isStopped || (await (this.#probing = room.make()))) return
      // The check itself found too little space, so it will also see when space is freed. No back-off is needed.
      this.#checkIntervalMs = checkIntervalMs
    }
  }

  #backOff(): void {
    if (machineOf(this.#options).isFreeSpaceExact === true) return
    this.#checkIntervalMs = Math.min(2 * this.#checkIntervalMs, checkIntervalMsMax)
  }

  #report(level: 'info' | 'warn' | 'error', code: LogCode, message: string): void {
    this.#log.write({ level, code, message })
  }
}

function failedServer(config: ServerConfig, error: ServerError): RunningServer {
  return {
    address: config.clientAddress ?? '0.0.0.0',
    port: config.clientPort,
    mode: undefined,
    failure: Promise.resolve(error),
    async stop() {},
    async halt() {},
  }
}

function wakeInRealTime(delayMs: number, wake: () => void): () => void {
  const timer = setTimeout(wake, delayMs)
  return () => clearTimeout(timer)
}

function machineOf({ machine = thisMachine }: SupervisorOptions): Machine {
  return machine
}
