/** The form of a standalone replica whose caller recovers the tree and writes the log. It adds no behaviour to `ServerReplica`. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Tree } from '@quorate/tree/tree'
import { ServerReplica } from '../composition/server-replica.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ClientLink } from '../driver-port.ts'
import { DriverHistory, type ReplicaDriver } from './driver-history.ts'
import type { Replayed } from '../persistence/snapshot-schedule.ts'
import type { Counters, ServerView, SessionsView, WatchesView } from '../monitoring/inspection.ts'
import type { ReplicaOptions } from '../replica-options.ts'

/** @deprecated Use {@link ServerReplica}, which also recovers the tree and writes the log. */
export class Replica {
  readonly #history: DriverHistory
  readonly #replica: ServerReplica
  readonly #now: { monotonicMs: number; wallMs: number }
  #snapshotEnded: (() => void) | undefined

  /**
   * @param tree the tree recovered from disk
   * @param start the current time, as for {@link advanceClock}, and what recovery replayed. With `isDiskless` only reads are served
   */
  constructor(
    options: ReplicaOptions,
    driver: ReplicaDriver,
    tree: Tree,
    start: {
      readonly monotonicMs: number
      readonly wallMs: number
      readonly isDiskless?: boolean
    } & Partial<Replayed>,
  ) {
    const now = { monotonicMs: start.monotonicMs, wallMs: start.wallMs }
    this.#now = now
    this.#history = new DriverHistory(driver, tree, start)
    this.#replica = new ServerReplica({
      options,
      storage: this.#history,
      isDiskless: start.isDiskless === true,
      driver: {
        get monotonicMs() {
          return now.monotonicMs
        },
        get wallMs() {
          return now.wallMs
        },
        after(delayMs, run) {
          driver.after?.(delayMs, run)
          return { cancel() {} }
        },
        requestTurnEnd: () => driver.requestTurnEnd(),
        writeSnapshot: (image, ended) => {
          this.#snapshotEnded = ended
          driver.takeSnapshot(image)
        },
        abortSnapshot() {},
        report: (report) => driver.report(report),
        failed(error) {
          throw error
        },
      },
    })
    this.#replica.start(() => {})
  }

  get lastZxid(): Zxid {
    return this.#replica.lastZxid
  }

  /** Call this before every event, with milliseconds on a monotonic clock and since 1970. */
  advanceClock(monotonicMs: number, wallMs: number): void {
    this.#now.monotonicMs = monotonicMs
    this.#now.wallMs = wallMs
  }

  connected(link: ClientLink): ClientConnection {
    return this.#replica.clientConnected(link)!
  }

  /** The client sent `bytes[start, end)`, which the caller may reuse afterwards. */
  received(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    this.#replica.received(connection, bytes, start, end)
  }

  disconnected(connection: ClientConnection): void {
    this.#replica.disconnected(connection)
  }

  /** The client has read everything that was queued for it. */
  drained(connection: ClientConnection): void {
    this.#replica.drained(connection)
  }

  /** Completes the call of `ReplicaDriver.sync` that is in flight. */
  synced(upTo: Zxid): void {
    this.#history.synced(upTo)
  }

  turnEnded(): void {
    this.#replica.turnEnded()
  }

  /** Expires sessions, and deletes empty containers and expired TTL nodes. Call it every half tick. */
  ticked(): void {
    this.#replica.ticked()
  }

  /** The requested snapshot is on disk, or could not be written. */
  snapshotEnded(): void {
    this.#snapshotEnded?.()
  }

  connections(): Iterable<ClientConnection> {
    return this.#replica.inspection.connections()
  }

  view(): ServerView {
    return this.#replica.inspection.view()
  }

  sessionsView(): SessionsView {
    return this.#replica.inspection.sessionsView()!
  }

  watchesView(): WatchesView {
    return this.#replica.inspection.watchesView()!
  }

  counters(): Counters {
    return this.#replica.inspection.counters()
  }

  resetStats(): void {
    this.#replica.inspection.resetStats()
  }
}
