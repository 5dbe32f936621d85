/**
 * Hosts the replica on Node's event loop: it carries out the replica's requests, and passes it the events of clients and timers.
 *
 * 1. Calls into the replica never overlap, and none is made after it has stopped or failed.
 * 2. A timer runs after the input that has arrived, so that a pause of the process is not mistaken for a failure of peers or clients.
 * 3. A disk failure is final: nothing is acknowledged after it, and the server stops. Any event can fail this way by reading the store.
 * 4. The replica sees one time per event.
 * 5. While work makes progress but delays the timers, `keepAlive` replaces their heartbeats. It is the only call that overlaps others.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type {
  LedgerObserver,
  ServerDriver,
  TermObserver,
} from '@quorate/replica/composition/server-driver'
import { ServerReplica, type ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { ClientConnection } from '@quorate/replica/connection/client-connection'
import type { ReplicaReport } from '@quorate/replica/driver-port'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { onProgress, progressed, progressIntervalMs } from './event-loop/progress.ts'
import { alignedDelayMs, monotonicMs, Timers } from './event-loop/timers.ts'
import { atTurnEnd } from './event-loop/turn-end.ts'
import { isStoreFailure } from './lifecycle/server-error.ts'
import type { LogSink } from './logging/server-log.ts'
import type { ClientPortHandler } from './network/client-port/client-port.ts'
import type { SocketLink } from './network/client-port/socket-link.ts'
import type { WordAnswer } from './four-letter-words/answer.ts'

export interface ReplicaDriverOptions {
  readonly replica: (driver: ServerDriver) => ServerReplicaParts
  /** Builds the replica from its parts. Default: as an unpartitioned one. */
  readonly compose?: ((parts: ServerReplicaParts) => ServerReplica) | undefined
  /** Whether clients may connect while this server leads. Default true. */
  readonly leaderServes?: boolean | undefined
  readonly log: LogSink
  readonly ledgerObserver?: LedgerObserver | undefined
  readonly termObserver?: TermObserver | undefined
  /** Called after each event that may have changed the replica's state. */
  readonly eventEnded?: () => void
  readonly writeSnapshot: (image: SnapshotImage, ended: () => void) => void
  readonly abortSnapshot: () => void
  readonly space?: { readonly isShort: boolean; readonly gate: { readonly roomBytes: number } }
  /** Absent for a data group, which has no client port. */
  readonly answerWord?: ClientPortHandler<ClientConnection>['answer']
  /** The replica cannot continue. Called at most once. */
  readonly failed: (error: Error) => void
}

export class ReplicaDriver implements ServerDriver, ClientPortHandler<ClientConnection> {
  readonly replica: ServerReplica
  readonly ledgerObserver: LedgerObserver | undefined
  readonly termObserver: TermObserver | undefined
  readonly alignedDelayMs: typeof alignedDelayMs = alignedDelayMs
  readonly #options: ReplicaDriverOptions
  readonly #timers = new Timers()
  readonly #endTurn = (): void => this.replica.turnEnded()
  readonly #stopKeepingAlive: (() => void) | undefined
  #isOver = false
  /** Resolves the promise of {@link stop}. */
  #ended: () => void = () => {}
  /** The time of the current event; undefined until the replica asks for it. */
  #nowMs: number | undefined
  #nowWallMs: number | undefined
  #isEntered = false

  constructor(options: ReplicaDriverOptions) {
    this.#options = options
    this.ledgerObserver = options.ledgerObserver
    this.termObserver = options.termObserver
    const parts = options.replica(this)
    this.replica = options.compose?.(parts) ?? new ServerReplica(parts)
    this.#stopKeepingAlive =
      parts.ensemble &&
      onProgress(() => {
        if (this.#timers.isOverdue(progressIntervalMs)) this.replica.keepAlive()
      })
  }

  get isServing(): boolean {
    return !this.#isOver && this.replica.isServing
  }

  get logRoomBytes(): number {
    return this.#options.space?.gate.roomBytes ?? Infinity
  }

  get isShortOfSpace(): boolean {
    return this.#options.space?.isShort === true
  }

  get admitsClients(): boolean {
    if (this.#isOver) return false
    return this.#options.leaderServes !== false || this.replica.state !== 'leading'
  }

  /** Whether the session owns an ephemeral node in this replica's tree. Also true while the server does not serve. */
  ownsEphemerals(id: SessionId): boolean {
    let isOwner = true
    if (this.isServing)
      this.enter(() => (isOwner = this.replica.tree.znodes.ephemeralCountOf(id) > 0))
    return isOwner
  }

  /** Stops the replica. Resolves when its log is durable and closed, or when the disk has failed. */
  async stop(): Promise<void> {
    if (this.#isOver) return
    await new Promise<void>((resolve) => {
      this.#ended = resolve
      this.replica.stop(() => this.#end())
    })
  }

  /** Runs an event of the replica, unless the replica has stopped. */
  enter(event: () => void): void {
    if (this.#isOver) return
    this.#begin()
    try {
      event()
    } catch (error) {
      this.#eventFailed(error)
    }
    this.#isEntered = false
    this.#options.eventEnded?.()
    progressed()
  }

  // Requests of the replica.

  get monotonicMs(): number {
    return this.#isEntered ? (this.#nowMs ??= monotonicMs()) : monotonicMs()
  }

  get wallMs(): number {
    return this.#isEntered ? (this.#nowWallMs ??= Date.now()) : Date.now()
  }

  after(delayMs: number, run: () => void): Appointment {
    return this.#timers.after(delayMs, () => this.enter(run))
  }

  yieldToInput(run: () => void): void {
    setImmediate(() => this.enter(run))
  }

  runSyncCompletion(run: () => void): void {
    this.enter(run)
  }

  requestTurnEnd(): void {
    atTurnEnd(() => this.enter(this.#endTurn))
  }

  writeSnapshot(image: SnapshotImage, ended: () => void): void {
    this.#options.writeSnapshot(image, () => this.enter(ended))
  }

  abortSnapshot(): void {
    this.#options.abortSnapshot()
  }

  report(report: ReplicaReport): void
  report(level: 'info' | 'warn', code: LogCode, message: string): void
  report(report: ReplicaReport | 'info' | 'warn', code?: LogCode, message = ''): void {
    this.#options.log.write(
      typeof report === 'object' ? report : { level: report, code: code!, message },
    )
  }

  failed(error: Error): void {
    if (this.#isOver) return
    this.#end()
    this.#options.failed(error)
  }

  // Events of the ticker and the client port.

  ticked(): void {
    this.enter(() => this.replica.ticked())
  }

  connected(link: SocketLink<ClientConnection>): ClientConnection | undefined {
    const isAdmitted = link.isAgent ? !this.#isOver : this.admitsClients
    return isAdmitted ? this.replica.clientConnected(link) : undefined
  }

  enterWithInput(
    connection: ClientConnection,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.#isOver) return
    this.#begin()
    try {
      this.replica.serveInput(connection, bytes, start, end)
    } catch (error) {
      this.#eventFailed(error)
    }
    this.#isEntered = false
  }

  drained(connection: ClientConnection): void {
    if (this.#isOver) return
    try {
      this.replica.drained(connection)
    } catch (error) {
      this.#eventFailed(error)
    }
  }

  disconnected(connection: ClientConnection): void {
    if (this.#isOver) return
    try {
      this.replica.disconnected(connection)
    } catch (error) {
      this.#eventFailed(error)
    }
  }

  hasSession(connection: ClientConnection): boolean {
    return connection.sessionId !== 0n
  }

  answer(...request: Parameters<ClientPortHandler<ClientConnection>['answer']>): WordAnswer {
    try {
      return this.#options.answerWord?.(...request) ?? ''
    } catch (error) {
      this.#eventFailed(error)
      return ''
    }
  }

  #eventFailed(error: unknown): void {
    if (!isStoreFailure(error)) throw error
    this.failed(error)
  }

  #begin(): void {
    this.#isEntered = true
    this.#nowMs = undefined
    this.#nowWallMs = undefined
  }

  #end(): void {
    this.#isOver = true
    this.#timers.cancelAll()
    this.#stopKeepingAlive?.()
    this.#ended()
  }
}
