/**
 * One server of an ensemble, as a pure composition: its history on disk, the election's connections, the engine, and what serves
 * clients now, if anything does. The driver enters it by one call at a time.
 *
 * 1. Clients are served in a term, by a service made for it over the tree as it is then; when the term ends all of them are cut off.
 *    Without a term they are served by a read-only service, if that is wanted, or not at all.
 * 2. The tree changes in a term only by what the term delivers; outside of one no client sees it change.
 * 3. A snapshot being written is given up before the history changes under it.
 */
import {
  type ConsensusHost,
  type ConsensusName,
  createEngine,
  type Engine,
  EngineError,
  type EngineStatus,
  type LeaderHost,
  type LeaderTerm,
  type LearnerHost,
  type LearnerTerm,
  type LearnerView,
  type LogCode,
  membershipInNode,
  type PeerLink,
  type PeerLinkListener,
  type PeerPort,
  type Proposal,
  type Term,
  type ZabOptions,
} from '@quorate/consensus'
import { LoadProgressReporter } from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import type { Tree } from '@quorate/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import { ClientService, serviceMemory, type ServicePorts } from '../client-service.ts'
import type { ClientLink } from '../driver-port.ts'
import type { ServerView, SessionsView, WatchesView } from '../monitoring/inspection.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import type { ReplyOrder } from '../connection/reply-order.ts'
import type { Authority, AuthorityHost } from '../roles/authority.ts'
import { LeaderAuthority } from '../roles/leader-authority.ts'
import { LearnerAuthority } from '../roles/learner-authority.ts'
import { ReadOnlyAuthority } from '../roles/read-only-authority.ts'
import { SessionIds } from '../sessions/session-ids.ts'
import { DiskHistory, type DiskHistoryOptions } from '../history/disk-history.ts'
import type { MemberDriver } from './member-driver.ts'
import { DisklessHistory } from '../history/diskless-history.ts'
import { peerPortsOf } from './engine-ports.ts'
import { HeldLink } from './held-link.ts'
import type { MemberHistory } from '../history/member-history.ts'
import { MemberSnapshots } from '../history/member-snapshots.ts'
import { LeaderEntrance, LearnerEntrance, type TermEntry } from './term-hosts.ts'

export type MemberState = 'looking' | 'leading' | 'following' | 'observing' | 'read-only'

export interface EnsembleMemberOptions {
  readonly replica: ReplicaOptions
  /** Default `zab`. */
  readonly consensus?: ConsensusName
  /** The options of the engine, whichever it is. Its server id and tick are the replica's. */
  readonly zab: ZabOptions
  /** How long a peer of the election may take to say who it is. */
  readonly electionHandshakeTimeoutMs: number
  /** Whether peers of the election are told all addresses of this server, and not just the first (`multiAddress.enabled`). */
  readonly saysAllAddresses: boolean
  /** Whether clients may read while there is no leader (`readonlymode.enabled`). */
  readonly isReadOnlyModeEnabled: boolean
  /** What of the history is not the driver's affair: how it is written and read. */
  readonly history: Pick<
    DiskHistoryOptions,
    | 'treeOptions'
    | 'logOptions'
    | 'snapshotOptions'
    | 'decompressor'
    | 'trustsEmptySnapshot'
    | 'loadSliceBytes'
  >
}

/** Before this no server serves reads only, however short its ticks. */
const readOnlyDelayMsMin = 2_000

export class EnsembleMember implements ConsensusHost, TermEntry, ServicePorts {
  readonly consensus: ConsensusName
  readonly #options: EnsembleMemberOptions
  readonly #driver: MemberDriver<LogCode>
  readonly #history: MemberHistory
  /** Undefined: its disk takes nothing. */
  readonly #snapshots: MemberSnapshots | undefined
  readonly #sessionIds: SessionIds
  readonly #memory = serviceMemory()
  #engine: Engine | undefined
  #service: ClientService | undefined
  /** Its sessions' leftovers are to be cleaned with the first turn of its term. */
  #newLeader: LeaderAuthority | undefined
  #isTurnEndRequested = false
  #isStopped = false
  /** Since when there is neither leader nor role, ms. */
  #lookingSinceMs: number | undefined

  constructor(options: EnsembleMemberOptions, anyDriver: MemberDriver) {
    const driver: MemberDriver<LogCode> = anyDriver
    this.consensus = options.consensus ?? 'zab'
    this.#options = options
    this.#driver = driver
    const { platform, serverId } = options.replica
    const { disk, dataDirectory, logDirectory, membershipWrites } = driver
    const progress = new LoadProgressReporter((event) => driver.report(event))
    const historyOptions: DiskHistoryOptions = {
      ...options.history,
      disk,
      dataDirectory,
      logDirectory,
      membershipWrites,
      platform,
      recentCountMax: options.zab.commitLogCount,
      keepsEpochFiles: this.consensus === 'zab',
      failed: (error) => driver.failed(error),
      abortSnapshot: () => this.#historyChanges(),
      reported: ({ type, file, offset, reason }) =>
        driver.report({
          level: 'warn',
          code: type === 'tailCut' ? 'LOG_TAIL_CUT' : 'SNAPSHOT_SKIPPED',
          message: `${file}: ${reason}`,
          fields: { file, offset },
        }),
      observer: driver.historyObserver,
      pauseLoad: (load) => {
        progress.sliceLoaded(load.progress, driver.monotonicMs)
        driver.after(0, () => load.resume())
      },
    }
    if (options.zab.isDiskless) this.#history = new DisklessHistory(historyOptions)
    else {
      const history = new DiskHistory(historyOptions)
      this.#history = history
      this.#snapshots = new MemberSnapshots(options.replica, driver, history)
    }
    this.#sessionIds = new SessionIds({ serverId, wallMs: driver.wallMs })
  }

  /** What the server is; it serves clients in this state only while {@link isServing}. */
  get state(): MemberState {
    const state = this.#engine?.state ?? 'looking'
    return state === 'looking' && this.#service !== undefined ? 'read-only' : state
  }

  /** Whether clients may come. */
  get isServing(): boolean {
    return this.#service !== undefined
  }

  /** Of the last transaction that clients can see. */
  get lastZxid(): Zxid {
    return this.tree.lastZxid
  }

  get tree(): Tree {
    return this.#history.tree
  }

  /** Recovers what is on disk and looks for a leader. A disk that fails is told to the driver, and `done` is never called. */
  start(done: () => void): void {
    this.#history.start(() => {
      if (this.#isStopped) return
      this.#snapshots?.started()
      try {
        this.#engine = this.#createEngine()
      } catch (error) {
        if (error instanceof EngineError) return this.#driver.failed(error)
        throw error
      }
      this.#engine.start()
      done()
    })
  }

  /** Leaves the ensemble; calls `done` when what was logged is durable. */
  stop(done: () => void): void {
    this.#isStopped = true
    this.#endService()
    this.#snapshots?.abort()
    const close = (): void => this.#history.close(done)
    if (this.#engine === undefined) close()
    else this.#engine.stop(close)
  }

  /** See {@link MemberHistory.whenLogIdle}. */
  whenLogIdle(done: () => void): void {
    this.#history.whenLogIdle(done)
  }

  /** @deprecated Use {@link whenLogIdle}. */
  whenLogRests(done: () => void): void {
    this.whenLogIdle(done)
  }

  // What happens.

  /** A server has connected to one of the peer ports. */
  accept(port: PeerPort, link: PeerLink): PeerLinkListener {
    if (this.#engine === undefined || this.#isStopped) return refused(link)
    return this.#engine.accept(port, link)
  }

  learnerConnected(link: PeerLink): PeerLinkListener {
    return this.accept('quorum', link)
  }

  observerConnected(link: PeerLink): PeerLinkListener {
    return this.accept('observer-master', link)
  }

  electionConnected(link: PeerLink): PeerLinkListener {
    return this.accept('election', link)
  }

  /** See {@link Engine.transferLeadership}. */
  transferLeadership(successorId?: number): boolean {
    return this.#engine?.transferLeadership(successorId) ?? false
  }

  /** @returns undefined when nobody serves now: the driver closes the connection */
  clientConnected(link: ClientLink): ClientConnection | undefined {
    this.entered()
    return this.#service?.connected(link)
  }

  /** The client sent `bytes[start, end)`, which the caller may use again afterwards. */
  received(connection: ClientConnection, bytes: Uint8Array, start: number, end: number): void {
    this.entered()
    if (!connection.isClosed) this.#service?.received(connection, bytes, start, end)
  }

  drained(connection: ClientConnection): void {
    this.entered()
    if (!connection.isClosed) this.#service?.drained(connection)
  }

  disconnected(connection: ClientConnection): void {
    this.entered()
    if (this.#service?.has(connection) === true) this.#service.disconnected(connection)
  }

  turnEnded(): void {
    this.#isTurnEndRequested = false
    this.entered()
    this.#newLeader?.expireOrphans()
    this.#newLeader = undefined
    this.#service?.turnEnded()
    this.#engine?.turnEnded()
    this.#snapshots?.takeDue()
  }

  /** Some time has passed: expire sessions, clean containers and TTL nodes. Call it every half tick. */
  ticked(): void {
    this.entered()
    this.#service?.ticked()
    if (this.#options.isReadOnlyModeEnabled) this.#considerReadOnly()
  }

  // What it shows.

  connections(): Iterable<ClientConnection> {
    return this.#service?.connections() ?? []
  }

  view(): ServerView {
    const present = { outstandingCount: 0, sessionCount: this.tree.timeoutMsBySession.size }
    return this.#service?.view() ?? this.#memory.stats.view(this.tree, present)
  }

  /** Undefined until the history is loaded. */
  engineStatus(): EngineStatus | undefined {
    return this.#engine?.status()
  }

  /** The learners of this leader; of a follower the observers that it serves. */
  learners(): Iterable<LearnerView> {
    return this.engineStatus()?.learners ?? []
  }

  /** When that server's last election notification arrived, on the monotonic clock; undefined if none has. */
  lastHeardAtMs(serverId: number): number | undefined {
    return this.engineStatus()?.lastContactMsByServerId.get(serverId)
  }

  /** Syncs and linearizable reads that wait at this leader. */
  get pendingSyncCount(): number {
    return this.engineStatus()?.pendingSyncCount ?? 0
  }

  /** Who serves this observer, its leader or a follower in its place; undefined when it does not observe. */
  get observerMasterId(): number | undefined {
    return this.engineStatus()?.observerMasterId
  }

  /** Undefined while nobody is served. */
  sessionsView(): SessionsView | undefined {
    return this.#service?.sessionsView()
  }

  /** Undefined while nobody is served. */
  watchesView(): WatchesView | undefined {
    return this.#service?.watchesView()
  }

  /** Counters by Apache's metric names; those of the service begin anew with each term. */
  counters(): Readonly<Record<string, number>> {
    const { waits, refusals } = this.#service?.throttleCounts ?? { waits: 0, refusals: 0 }
    return {
      ...this.#memory.stats.counters,
      request_throttle_wait_count: waits,
      throttled_ops: refusals,
    }
  }

  /** `srst`: the server's latencies and counts start anew. */
  resetStats(): void {
    this.#memory.stats.reset()
  }

  // What the engine tells.

  leadingStarted(term: LeaderTerm): LeaderHost {
    const { tree } = this
    const { replica } = this.#options
    const sessionIds = this.#sessionIds
    const { authority } = this.#serve(
      (host, order) =>
        new LeaderAuthority({
          host,
          order,
          tree,
          options: replica,
          sessionIds,
          term,
          isAlone: false,
        }),
    )
    this.#newLeader = authority
    this.#termStarted(term, this.#options.replica.serverId)
    return new LeaderEntrance(authority, this)
  }

  learningStarted(term: LearnerTerm): LearnerHost {
    const { tree } = this
    const { replica } = this.#options
    const sessionIds = this.#sessionIds
    const { authority } = this.#serve(
      (host, order) =>
        new LearnerAuthority({ host, order, tree, options: replica, sessionIds, term }),
    )
    this.#termStarted(term, term.leaderId)
    return new LearnerEntrance(authority, this)
  }

  termEnded(): void {
    this.#endService()
    this.#driver.termObserver?.termEnded()
  }

  membershipChanged(text: string): void {
    this.#showMembership(text)
  }

  requestTurnEnd(): void {
    if (this.#isTurnEndRequested || this.#isStopped) return
    this.#isTurnEndRequested = true
    this.#driver.requestTurnEnd()
  }

  // What a term and a service tell.

  entered(): void {
    // A leader was found: what it sends changes the tree from here on.
    if (this.#service?.authority.isReadOnly === true && this.#engine?.state !== 'looking')
      this.#endService()
    this.#service?.advanceClock(this.#driver.monotonicMs, this.#driver.wallMs)
  }

  applied({ zxid, bytes }: Proposal): void {
    this.#driver.historyObserver?.applied(zxid, bytes, 0, bytes.length, false)
    this.requestTurnEnd()
  }

  txnApplied(lengthBytes: number): void {
    this.#snapshots?.txnApplied(lengthBytes)
  }

  reconfigAnswered(connection: ClientConnection): void {
    if (!(connection.link instanceof HeldLink))
      connection.link = new HeldLink(connection.link, this.#driver)
  }

  after(delayMs: number, run: () => void): void {
    this.#driver.after(delayMs, () => {
      this.entered()
      run()
    })
  }

  report(report: Parameters<MemberDriver['report']>[0]): void {
    // A caller outside Quorate may have codes of its own.
    const driver: MemberDriver = this.#driver
    driver.report(report)
  }

  #serve<A extends Authority>(
    authority: (host: AuthorityHost, order: ReplyOrder) => A,
  ): ClientService<A> {
    this.#endService()
    this.#showMembership(this.#driver.memberships.committed.text)
    const { monotonicMs, wallMs } = this.#driver
    const service = new ClientService({
      options: this.#options.replica,
      tree: this.tree,
      ports: this,
      memory: this.#memory,
      now: { monotonicMs, wallMs },
      authority,
    })
    this.#service = service
    return service
  }

  #endService(): void {
    this.#newLeader = undefined
    this.#service?.stop()
    this.#service = undefined
  }

  #termStarted(term: Term, leaderId: number): void {
    this.#lookingSinceMs = undefined
    const { lostAclIds } = this.tree
    if (lostAclIds.length > 0)
      this.#driver.report({
        level: 'warn',
        code: 'ACL_LOST',
        message:
          'Some nodes refer to ACLs that are missing from the snapshot. These nodes are inaccessible ' +
          'until a superuser sets their ACLs.',
        fields: { aclIds: lostAclIds.slice(0, 16) },
      })
    if (this.#options.zab.isDiskless)
      this.#driver.report({
        level: 'warn',
        code: 'SERVING_WITHOUT_DISK',
        message:
          'The disk is full. This server is acting as an observer: it serves reads and forwards writes, but does not vote or count ' +
          'towards commits. It resumes its normal role when disk space is available.',
      })
    this.#driver.termObserver?.termStarted(term.role, term.epoch, leaderId)
    this.requestTurnEnd()
  }

  /** Snapshots and read-only clients have no place where the history is about to change. */
  #historyChanges(): void {
    this.#snapshots?.abort()
    this.#endService()
  }

  #considerReadOnly(): void {
    if (this.#engine?.state !== 'looking') {
      this.#lookingSinceMs = undefined
      return
    }
    const { monotonicMs } = this.#driver
    this.#lookingSinceMs ??= monotonicMs
    const delayMs = Math.max(readOnlyDelayMsMin, this.#options.replica.tickTimeMs)
    if (this.#service !== undefined || monotonicMs - this.#lookingSinceMs < delayMs) return
    // The tree may be about to change, or to be loaded anew, which takes as long as the disk does.
    if (this.#engine.isSettling) return
    const { tree } = this
    const { replica } = this.#options
    const sessionIds = this.#sessionIds
    this.#serve(
      (host, order) => new ReadOnlyAuthority({ host, order, tree, options: replica, sessionIds }),
    )
  }

  /**
   * Clients read the membership from its node, which no transaction fills before the first reconfiguration. A later one stays there: this
   * server does not know yet that it is in force, and has it from nowhere else once another one is proposed.
   */
  #showMembership(text: string): void {
    const { replica, zab } = this.#options
    const { version } = this.#driver.memberships.committed
    const inState = zab.reconfigEnabled ? membershipInNode(this.#history.membershipText) : undefined
    if (inState !== undefined && inState.version > version) return
    this.tree.showMembership(replica.platform.utf8Encode(text), version)
  }

  #createEngine(): Engine {
    const { replica, zab, electionHandshakeTimeoutMs, saysAllAddresses } = this.#options
    const history = this.#history
    return createEngine(
      this.consensus,
      { ...zab, electionHandshakeTimeoutMs, saysAllAddresses },
      {
        ...peerPortsOf(this.#driver),
        log: history,
        snapshots: history,
        hardState: history,
        host: this,
        platform: replica.platform,
        random: replica.random,
      },
    )
  }
}

/** Who comes too early, or too late, tries again. */
function refused(link: PeerLink): PeerLinkListener {
  link.close()
  return { received() {}, drained() {}, closed() {} }
}
