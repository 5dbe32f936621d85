/**
 * The backend of a partitioned server's front end. It is a proxy: each connection has a lane to every group that it uses, and each
 * group treats that lane as an ordinary client. The connections outlive the terms of the groups.
 */
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ClientLink } from '@quorate/replica/driver-port'
import type { AdmissionView } from '@quorate/replica/admission/traffic-report'
import { changeLimitDefaults } from '@quorate/replica/change-streams/serving/change-source'
import { type Backend, FrontEnd } from '@quorate/replica/front/front-end'
import { FrontStats } from '@quorate/replica/front/front-stats'
import { zeroCounts } from '@quorate/replica/monitoring/metric-set'
import { WatchTable } from '@quorate/tree/watches/watch-table'
import { Reclaimer } from '@quorate/tree/store/reclaimer'
import { isInUse } from '../model/owners.ts'
import type { PlacementChange } from '../ports/placement.ts'
import { ChangeFeeds } from './changes/change-feeds.ts'
import { type ConnectionHost, GatewayConnection } from './connection/gateway-connection.ts'
import { gatewayCounts } from './gateway-counts.ts'
import type { GatewayCounters, GatewayParts } from './gateway-parts.ts'
import type { SharedResources } from './shared-resources.ts'
import { GatewayWatches } from './watches/gateway-watches.ts'

export type { GatewayConnection }

const longWatchPathBytesDefault = 256 * 1_048_576

export class Gateway {
  readonly #shared: SharedResources
  readonly #host: ConnectionHost
  readonly #front: FrontEnd<GatewayConnection>
  readonly #connectionsBySession = new Map<SessionId, GatewayConnection>()
  readonly #reclaimer: Reclaimer
  readonly #stopListening: () => void
  #isReviewDue = false
  #isTurnEndDue = false
  #isStopped = false

  constructor(parts: GatewayParts) {
    this.#front = new FrontEnd(this.#backend(parts), parts.options, new FrontStats())
    this.#shared = {
      ...parts,
      counters: zeroCounts(gatewayCounts),
      front: this.#front,
      changeFeeds: new ChangeFeeds(parts, {
        ...changeLimitDefaults,
        ...parts.options.changeLimits,
      }),
      watchTable: new WatchTable(),
      inFlight: { count: 0, bytes: 0 },
      held: { bytes: 0 },
    }
    this.#reclaimer = new Reclaimer(() => this.#shared.watchTable.reclaim())
    this.#host = {
      requestTurnEnd: this.#requestTurnEnd,
      established: (connection) => this.#connectionsBySession.set(connection.sessionId, connection),
      closed: (connection) => this.#forget(connection),
    }
    this.#stopListening = parts.placement.listen((kind) => this.#placementChanged(kind))
  }

  get counters(): Readonly<GatewayCounters> {
    return this.#shared.counters
  }

  get traffic(): FrontStats {
    return this.#front.stats
  }

  /** It is for Quorate's other packages, is unsupported, and may change in any release. */
  get admission(): AdmissionView {
    return this.#front.admission
  }

  get watches(): GatewayWatches {
    const { watchTable: table } = this.#shared
    return new GatewayWatches(this.#front, { table })
  }

  /** Undefined unless the session is connected to this server. */
  watchesOf(id: SessionId): GatewayWatches | undefined {
    const connection = this.#connectionsBySession.get(id)
    return connection && new GatewayWatches([connection])
  }

  /** The requests that have been sent to a group and are not answered yet. */
  get outstandingCount(): number {
    return this.#shared.inFlight.count
  }

  /** The change streams that have a pending request. */
  get waitingStreamCount(): number {
    return this.#shared.changeFeeds.streamCount
  }

  /** @returns undefined after {@link stop}; the driver then closes the connection */
  connected(link: ClientLink): GatewayConnection | undefined {
    if (this.#isStopped) return undefined
    const connection = new GatewayConnection(link, this.#shared, this.#host)
    this.#front.open(connection)
    return connection
  }

  /** The client sent `bytes[start, end)`, which the caller may reuse afterwards. */
  serveInput(connection: GatewayConnection, bytes: Uint8Array, start: number, end: number): void {
    if (!connection.isClosed) connection.timestampInput(bytes, start, end)
    this.#front.boundMemory(connection)
  }

  /** The client has read everything that was queued for it. */
  drained(connection: GatewayConnection): void {
    this.#front.drained(connection)
  }

  disconnected(connection: GatewayConnection): void {
    if (!connection.isClosed) connection.disconnected()
  }

  /** Call it every half tick. */
  ticked(): void {
    const { nowMs } = this.#shared.environment.clock
    this.#front.ticked()
    for (const connection of this.#front) connection.ticked(nowMs)
    this.#front.dropSilent(this.#connectionsBySession.values())
    this.#boundWatchPaths()
    this.#reclaimer.run(this.#shared.environment.clock)
    this.#review()
  }

  /**
   * This server's replica of the root group has lost its leader, and holds its lanes.
   * @param contactMs when it last heard from that leader
   */
  rootHeld(contactMs: number): void {
    for (const connection of this.#front) connection.rootHeld(contactMs)
  }

  /** This server's replica of the root group has lost its leader, whether it holds its lanes or not. */
  rootTermEnded(): void {
    this.#front.leases.termEnded()
  }

  /** Closes all connections. */
  stop(): void {
    this.#isStopped = true
    this.#stopListening()
    this.#shared.changeFeeds.stop()
    for (const connection of this.#front) connection.close()
  }

  connections(): Iterable<GatewayConnection> {
    return this.#front
  }

  readonly #requestTurnEnd = (): void => {
    if (this.#isTurnEndDue) return
    this.#isTurnEndDue = true
    this.#shared.environment.defer(() => {
      this.#isTurnEndDue = false
      this.#front.turnEnded()
    })
  }

  #backend(parts: GatewayParts): Backend<GatewayConnection> {
    const { environment, options, placement, storedLimits, rootService } = parts
    return {
      clock: new (class {
        get nowMs(): number {
          return environment.clock.nowMs
        }
        get wallMs(): number {
          return environment.wallMs()
        }
      })(),
      storedLimits,
      accessPolicy: parts.accessPolicy,
      sendEvent: (connection, type, path) => connection.sendWithheldEvent(type, path),
      isFull: () => {
        const { count, bytes } = this.#shared.inFlight
        const countMax = options.globalOutstandingLimit
        if (count > countMax && count > countMax * (placement.groups.length + 1)) return true
        return bytes > options.outstandingBytesMax
      },
      requestTurnEnd: this.#requestTurnEnd,
      after: (delayMs, run) => void environment.clock.after(delayMs, run),
      report: (report) => environment.report(report),
      watchCountOf: (connection) => new GatewayWatches([connection]).totalCount,
      *watchedPathsOf(connection) {
        for (const [path] of new GatewayWatches([connection]).entries()) {
          const bytes = utf8Encode(path)
          yield { bytes, start: 0, end: bytes.length }
        }
      },
      resume: (connection) => connection.takeInput(),
      backlogBegan: (connection) => connection.backlogBegan(),
      backlogEnded: (connection) => connection.drained(),
      backlogShrank: (connection) => connection.touch(),
      holdOverflowed() {},
      drop: (connection, code, reason) => connection.drop(code, reason),
      touch({ sessionId }) {
        rootService?.()?.touch(sessionId)
        return rootService !== undefined || parts.hasExpired(sessionId)
      },
      isInTerm: ({ sessionId }) => rootService?.()?.serves(sessionId) === true,
      confirmTouches: (confirmed) =>
        rootService!()!.confirmTouches((graceMs) => environment.defer(() => confirmed(graceMs))),
    }
  }

  /** The groups bound their own watches, but the gateway also keeps those that have fired without an event. */
  #boundWatchPaths(): void {
    const { options, placement } = this.#shared
    const lengthMax =
      (options.longWatchPathBytesMax ?? longWatchPathBytesDefault) * (placement.groups.length + 1)
    const holders = [...this.#front].filter((it) => it.longWatchPathLength > 0)
    let length = holders.reduce((sum, it) => sum + it.longWatchPathLength, 0)
    for (const connection of holders.toSorted(
      (a, b) => b.longWatchPathLength - a.longWatchPathLength,
    )) {
      if (length <= lengthMax) return
      length -= connection.longWatchPathLength
      connection.drop(
        'WATCH_LIMIT_REACHED',
        `The long watched paths of all clients exceed ${lengthMax} characters, and this client has the most`,
      )
    }
  }

  #forget(connection: GatewayConnection): void {
    this.#front.forget(connection)
    if (this.#connectionsBySession.get(connection.sessionId) === connection)
      this.#connectionsBySession.delete(connection.sessionId)
  }

  #placementChanged(kind: PlacementChange): void {
    if (kind === 'checkpoint' || this.#isReviewDue) return
    this.#isReviewDue = true
    this.#shared.environment.defer(() => {
      this.#isReviewDue = false
      this.#review()
    })
  }

  /** Disconnects the clients whose sessions are expiring, and leaves the groups that are about to be removed. */
  #review(): void {
    const { placement } = this.#shared
    for (const id of placement.closingSessions)
      this.#connectionsBySession.get(id)?.closeIfSessionEnded()
    for (const { id, isRetiring } of placement.groups)
      if (isRetiring === true && !isInUse(placement, id))
        for (const connection of this.#front) connection.leave(id)
  }
}
