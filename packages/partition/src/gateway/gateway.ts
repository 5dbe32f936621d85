/**
 * Owns the client connections of a partitioned server. It is a proxy: each connection has a lane to every group that it uses, and each
 * group treats that lane as an ordinary client. The connections outlive the terms of the groups.
 */
import type { SessionId } from '@quorate/protocol'
import { type ClientLink, ReplyBuffers, SilentConnections, UnreadOutput } from '@quorate/replica'
import {
  Admission,
  type AdmissionView,
  BatchReads,
  changeLimitDefaults,
  noAdmissions,
  SessionLeases,
} from '@quorate/replica/internal'
import { isInUse } from '../model/owners.ts'
import type { PlacementChange } from '../ports/placement.ts'
import { ChangeFeeds } from './changes/change-feeds.ts'
import { type ConnectionHost, GatewayConnection } from './connection/gateway-connection.ts'
import type { GatewayCounters, GatewayParts } from './gateway-parts.ts'
import { GatewayTraffic, type SharedResources } from './shared-resources.ts'
import { GatewayWatches } from './watches/gateway-watches.ts'

export type { GatewayConnection }

const longWatchPathBytesDefault = 256 * 1_048_576

export class Gateway {
  readonly #shared: SharedResources
  readonly #host: ConnectionHost
  readonly #connections = new Set<GatewayConnection>()
  readonly #connectionsBySession = new Map<SessionId, GatewayConnection>()
  readonly #unread: UnreadOutput<GatewayConnection>
  readonly #silent: SilentConnections<GatewayConnection>
  readonly #stopListening: () => void
  /** The connections with output that has not been flushed. */
  #dirty: GatewayConnection[] = []
  #isReviewDue = false
  #isTurnEndDue = false
  #isStopped = false

  constructor(parts: GatewayParts) {
    const { options, environment, placement } = parts
    this.#shared = {
      ...parts,
      counters: { switches: 0, barriers: 0, retries: 0, handovers: 0, refusedMultis: 0 },
      admission: this.#newAdmission(parts),
      traffic: new GatewayTraffic(),
      buffers: new ReplyBuffers(),
      changeFeeds: new ChangeFeeds(parts, {
        ...changeLimitDefaults,
        ...parts.options.changeLimits,
      }),
      batchReads: new BatchReads(options),
      inFlight: { count: 0, bytes: 0 },
      held: { bytes: 0 },
    }
    this.#unread = new UnreadOutput(options.queuedBytesTotalMax)
    this.#silent = new SilentConnections(options.tickTimeMs, environment.clock.nowMs)
    this.#host = {
      leases: this.#newLeases(parts),
      scheduleFlush: (connection) => this.#flushLater(connection),
      backlogGrew: (connection) => this.#boundUnreadOutput(connection),
      established: (connection) => this.#connectionsBySession.set(connection.sessionId, connection),
      closed: (connection) => this.#forget(connection),
    }
    this.#stopListening = placement.listen((kind) => this.#placementChanged(kind))
  }

  get counters(): Readonly<GatewayCounters> {
    return this.#shared.counters
  }

  get traffic(): GatewayTraffic {
    return this.#shared.traffic
  }

  /** It is for Quorate's other packages, is unsupported, and may change in any release. */
  get admission(): AdmissionView {
    return this.#shared.admission
  }

  get watches(): GatewayWatches {
    return new GatewayWatches(this.#connections)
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
    this.#connections.add(connection)
    return connection
  }

  /** The client sent `bytes[start, end)`, which the caller may reuse afterwards. */
  received(connection: GatewayConnection, bytes: Uint8Array, start: number, end: number): void {
    if (!connection.isClosed) connection.received(bytes, start, end)
  }

  /** The client has read everything that was queued for it. */
  drained(connection: GatewayConnection): void {
    if (connection.isClosed || !connection.flow.isBacklogged || connection.lease.withheldBytes > 0)
      return
    this.#unread.forget(connection)
    connection.drained()
  }

  disconnected(connection: GatewayConnection): void {
    if (connection.isClosed) return
    this.#unread.forget(connection)
    connection.disconnected()
  }

  /** Call it every half tick. */
  ticked(): void {
    const { nowMs } = this.#shared.environment.clock
    // A client that takes its replies is alive, although its pings are not read before it has them all.
    for (const connection of this.#unread.takers()) {
      connection.touch()
      this.#host.leases.heard(connection)
    }
    for (const connection of this.#connections) connection.ticked(nowMs)
    for (const connection of this.#silent.find(this.#connectionsBySession.values(), nowMs))
      connection.drop(
        'CLIENT_SILENT',
        'The client sent nothing for longer than its session timeout',
      )
    this.#shared.admission.ticked()
    this.#boundWatchPaths()
    this.#review()
  }

  /**
   * This server's replica of the root group has lost its leader, and holds its lanes.
   * @param contactMs when it last heard from that leader
   */
  rootHeld(contactMs: number): void {
    for (const connection of this.#connections) connection.rootHeld(contactMs)
  }

  /** This server's replica of the root group has lost its leader, whether it holds its lanes or not. */
  rootTermEnded(): void {
    this.#host.leases.termEnded()
  }

  /** Closes all connections. */
  stop(): void {
    this.#isStopped = true
    this.#stopListening()
    this.#shared.changeFeeds.stop()
    for (const connection of this.#connections) connection.close()
  }

  connections(): Iterable<GatewayConnection> {
    return this.#connections
  }

  #newAdmission({ environment, options, placement, storedLimits }: GatewayParts): Admission {
    const turnEnded = (): void => {
      this.#isTurnEndDue = false
      this.#shared.admission.turnEnded()
    }
    return new Admission({
      clock: {
        get nowMs(): number {
          return environment.clock.nowMs
        },
        get wallMs(): number {
          return environment.wallMs()
        },
      },
      platform: environment.platform,
      counters: noAdmissions(),
      storedLimits: () => storedLimits?.(),
      isFull: () => {
        const { count, bytes } = this.#shared.inFlight
        const countMax = options.globalOutstandingLimit
        if (count > countMax && count > countMax * (placement.groups.length + 1)) return true
        return bytes > options.outstandingBytesMax
      },
      requestTurnEnd: () => {
        if (!this.#isTurnEndDue) environment.defer(turnEnded)
        this.#isTurnEndDue = true
      },
      after: (delayMs, run) => void environment.clock.after(delayMs, run),
      report: (report) => environment.report(report),
    })
  }

  #newLeases({
    environment,
    options,
    rootService,
  }: GatewayParts): SessionLeases<GatewayConnection> {
    return new SessionLeases({
      clock: environment.clock,
      queuedReplyBytesMax: options.queuedReplyBytesMax,
      after: (delayMs, run) => void environment.clock.after(delayMs, run),
      touch({ sessionId }) {
        rootService?.()?.touch?.(sessionId)
        return rootService !== undefined
      },
      isInTerm: ({ sessionId }) => rootService!()?.serves?.(sessionId) === true,
      confirmTouches: (confirmed) =>
        rootService!()!.confirmTouches!((graceMs) => environment.defer(() => confirmed(graceMs))),
      isInputPaused: (connection) => connection.isInputPaused,
      drained: (connection) => this.drained(connection),
      drop: (connection, code, reason) => connection.drop(code, reason),
    })
  }

  #flushLater(connection: GatewayConnection): void {
    if (this.#dirty.push(connection) > 1) return
    this.#shared.environment.defer(() => {
      const dirty = this.#dirty
      this.#dirty = []
      for (const each of dirty) each.flush()
    })
  }

  #boundUnreadOutput(connection: GatewayConnection): void {
    const limit = `all clients together exceed the limit of ${this.#shared.options.queuedBytesTotalMax}`
    this.#unread.grew(connection)
    for (let it = this.#unread.victim(); it !== undefined; it = this.#unread.victim())
      it.dropSlowClient(limit)
  }

  /** The groups bound their own watches, but the gateway also keeps those that have fired without an event. */
  #boundWatchPaths(): void {
    const { options, placement } = this.#shared
    const lengthMax =
      (options.longWatchPathBytesMax ?? longWatchPathBytesDefault) * (placement.groups.length + 1)
    const holders = [...this.#connections].filter((it) => it.longWatchPathLength > 0)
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
    this.#connections.delete(connection)
    this.#unread.forget(connection)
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
        for (const connection of this.#connections) connection.leave(id)
  }
}
