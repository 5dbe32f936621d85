/**
 * A standalone server without sockets: the real replica behind pipes of this process, on a clock that is passed in.
 *
 * 1. While it is paused, no event enters it. Events that arrived meanwhile enter in order afterwards, before any tick.
 * 2. A log that cannot be written is final: nothing is acknowledged after it.
 */
import type { Alarm, Clock, Link, LinkListener } from '@quorate/client/core'
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import type { ServerDriver } from '@quorate/replica/composition/server-driver'
import { ServerReplica } from '@quorate/replica/composition/server-replica'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { ServerConfig } from '@quorate/config/server-config'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { ExitCode, ServerError } from '@quorate/server/lifecycle/server-error'
import { replicaOptionsOf, storageOf } from '@quorate/server/lifecycle/server-options'
import type { LogSink } from '@quorate/server/logging/server-log'
import type { Machine } from '@quorate/server/machine'
import { recoveryFailed } from '@quorate/server/storage/recovery-failure'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { afterRealTurn } from '../real-turn.ts'
import { Pipe } from './pipe.ts'

/** A client's clock, extended with what a server needs. */
export interface ServerClock extends Clock {
  wallMs(): number
}

export interface PipedServerParts {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly clock: ServerClock
  readonly log: LogSink
  /** Whether the disk rejects all writes, so that the server serves only reads. */
  readonly isDiskless: boolean
}

export class PipedServer implements RunningServer, ServerDriver {
  readonly address = 'in-memory'
  readonly port = 1
  readonly termObserver: undefined = undefined
  readonly ledgerObserver: undefined = undefined
  readonly alignedDelayMs: undefined = undefined
  readonly isShortOfSpace = false
  readonly logRoomBytes: number = Infinity
  readonly failure: Promise<ServerError>
  readonly #parts: PipedServerParts
  readonly #replica: ServerReplica
  readonly #pipes = new Set<Pipe>()
  readonly #alarms = new Set<Alarm>()
  #pipeCount = 0
  #reportFailure: (error: ServerError) => void = () => {}
  #isRecovered = false
  #isStopped = false
  #stopping: Promise<void> | undefined
  #isPaused = false
  /** The events that arrived during a pause. Clients bound them, since they get no answers. */
  #held: (() => void)[] = []
  #hasFailed = false

  /** @throws ServerError */
  static async start(parts: PipedServerParts): Promise<PipedServer> {
    const server = new PipedServer(parts)
    await new Promise<void>((resolve, reject) => {
      void server.failure.then(reject)
      server.#replica.start(resolve)
    })
    server.#isRecovered = true
    server.#scheduleTick()
    return server
  }

  private constructor(parts: PipedServerParts) {
    this.#parts = parts
    const { config, log, isDiskless } = parts
    this.failure = new Promise((resolve) => (this.#reportFailure = resolve))
    const storage = storageOf(config, this.#openDisk(), {
      digestMismatched: ({ zxid }) =>
        log.write({
          level: 'error',
          code: 'DIGEST_MISMATCH',
          message: `The tree's digest after zxid 0x${zxid.toString(16)} differs from the digest in the transaction.`,
        }),
      softQuotaExceeded() {},
    })
    const options = replicaOptionsOf(config)
    this.#replica = new ServerReplica({ options, driver: this, storage, isDiskless })
  }

  get mode(): 'standalone' | 'read-only' | undefined {
    if (this.#isStopped) return undefined
    return this.#parts.isDiskless ? 'read-only' : 'standalone'
  }

  dial(listener: LinkListener): Link {
    const replica = this.#replica
    const pipe = new Pipe({
      port: ++this.#pipeCount,
      clock: this.#parts.clock,
      client: listener,
      accept: (link) => {
        const connection = replica.clientConnected(link)
        if (connection === undefined) link.close()
        return {
          received: (bytes) =>
            this.#enter(() => connection && replica.serveInput(connection, bytes, 0, bytes.length)),
          disconnected: () => {
            this.#pipes.delete(pipe)
            this.#enter(() => connection && replica.disconnected(connection))
          },
        }
      },
    })
    this.#pipes.add(pipe)
    return { send: (bytes) => pipe.send(bytes), close: () => pipe.hangUp() }
  }

  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    const held = this.#held
    this.#held = []
    for (const event of held) this.#enter(event)
  }

  async stop(): Promise<void> {
    this.#stopping ??= this.#shutDown()
    await this.#stopping
  }

  async #shutDown(): Promise<void> {
    this.resume()
    this.#stopTimers()
    await new Promise<unknown>((resolve) => {
      void this.failure.then(resolve)
      if (!this.#hasFailed) this.#replica.stop(() => resolve(undefined))
    })
    this.#breakPipes()
  }

  async halt(): Promise<void> {
    this.#breakPipes()
    await this.stop()
  }

  // Requests of the replica.

  get monotonicMs(): number {
    return Math.floor(this.#parts.clock.nowMs())
  }

  get wallMs(): number {
    return this.#parts.clock.wallMs()
  }

  after(delayMs: number, run: () => void): Appointment {
    return this.#wakeAfter(delayMs, () => this.#enter(run))
  }

  /** The virtual clock does not advance during a start. */
  yieldToInput(run: () => void): void {
    afterRealTurn(run)
  }

  runSyncCompletion(run: () => void): void {
    this.#enter(run)
  }

  requestTurnEnd(): void {
    this.#parts.clock.afterTurn(() => this.#enter(() => this.#replica.turnEnded()))
  }

  writeSnapshot(image: SnapshotImage, ended: () => void): void {
    const directory = versionDirectory(this.#parts.config.dataDir)
    // A failure is harmless: the log holds everything that the snapshot would.
    writeSnapshot(new SnapshotWriter(this.#openDisk(), directory, image), () => this.#enter(ended))
  }

  /** The history of a standalone server is never truncated, so a snapshot in progress may finish. */
  abortSnapshot(): void {}

  report(report: ReplicaReport): void {
    this.#parts.log.write(report)
  }

  failed(cause: Error): void {
    this.#hasFailed = true
    this.#stopTimers()
    this.#breakPipes()
    const message = `Cannot write the transaction log (${cause.message}). The server acknowledges no more writes and stops.`
    this.#reportFailure(
      this.#isRecovered
        ? new ServerError('LOG_WRITE_FAILED', ExitCode.unexpectedError, message, { cause })
        : recoveryFailed(cause),
    )
  }

  #openDisk(): Disk {
    return this.#parts.machine.openDisk({ chooseSyncMode: () => 'blocking' })
  }

  #enter(event: () => void): void {
    if (this.#isPaused) this.#held.push(event)
    else if (!this.#hasFailed) event()
  }

  #scheduleTick(): void {
    const { clock, config } = this.#parts
    this.#wakeAfter(Math.max(1, config.tickTimeMs / 2), () => {
      this.#scheduleTick()
      // Pending input goes first, so that a pause does not expire sessions.
      clock.afterTurn(() => {
        if (!this.#isPaused) this.#enter(() => this.#replica.ticked())
      })
    })
  }

  #wakeAfter(delayMs: number, wake: () => void): Appointment {
    if (this.#isStopped) return { cancel() {} }
    const alarm = this.#parts.clock.wakeAfter(delayMs, () => {
      this.#alarms.delete(alarm)
      wake()
    })
    this.#alarms.add(alarm)
    return alarm
  }

  #stopTimers(): void {
    this.#isStopped = true
    for (const alarm of this.#alarms) alarm.cancel()
  }

  #breakPipes(): void {
    for (const pipe of this.#pipes) pipe.break(new Error('The server closed the connection.'))
  }
}
