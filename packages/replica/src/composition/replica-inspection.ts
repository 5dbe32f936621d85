/** The state of a replica that the four-letter words report, and the log that backups read. */
import type { EngineStatus } from '@quorate/consensus/engine/engine'
import { type Progress, ProgressWatch } from '@quorate/consensus/quorum/progress-watch'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { AccessState } from '../access/access-state.ts'
import { noRefusals } from '../access/refusals.ts'
import { type AdmissionView, noTraffic } from '../admission/traffic-report.ts'
import type { ClientConnection } from '../connection/client-connection.ts'
import { frontMetrics, type FrontStats } from '../front/front-stats.ts'
import { DiskLedger } from '../persistence/disk-ledger.ts'
import { fetchLogPage, type LogCursor, type LogPage } from '../persistence/log-page.ts'
import { type KeeperFlags, keeperFlags } from '../keeper/keeper-flags.ts'
import type { Counters, ServerView, SessionsView, WatchesView } from '../monitoring/inspection.ts'
import { mntrNumbers } from '../monitoring/metric-set.ts'
import type { RequestLatenciesView } from '../monitoring/request-latencies.ts'
import type { DisputeState } from '../member/digests/digest-dispute.ts'
import type { TermHost } from './term-host.ts'
import { type MeasuredTerms, termMetrics } from './term-metrics.ts'

const logReadCountMax = 32

export class ReplicaInspection {
  readonly #terms: TermHost
  readonly #progress: ProgressWatch
  #logReadCount = 0

  constructor(terms: TermHost) {
    this.#terms = terms
    this.#progress = new ProgressWatch(terms.options.tickTimeMs)
  }

  /** Includes the connections that are held between terms. */
  connections(): Iterable<ClientConnection> {
    return this.#terms.connectedService?.connections() ?? []
  }

  /** The open connection of a session to this server. */
  connectionOf(id: SessionId): ClientConnection | undefined {
    const connection = this.#terms.connectedService?.connectionOf(id)
    return connection?.isClosed === false ? connection : undefined
  }

  /** Undefined unless this member's tree is in a digest dispute. */
  get disputeState(): DisputeState | undefined {
    return this.#terms.digests?.state
  }

  /** Whether another voter has a different tree, and no majority has this one. */
  get isTreeContradicted(): boolean {
    return this.#terms.digests?.isContradicted === true
  }

  /** The leader's ID if it runs Apache ZooKeeper, or if this observer's master does. */
  get apacheLeaderId(): number | undefined {
    return this.#terms.apacheLeaderId
  }

  /**
   * Reads the next committed transactions from the log, after a barrier. `done` receives undefined if this replica has no leader or no
   * log, or if its disk fails or too many reads wait for it. It is not called if the term ends before the barrier.
   * @param started called at the barrier
   */
  readLog(after: LogCursor, done: (page: LogPage | undefined) => void, started?: () => void): void {
    const terms = this.#terms
    const { ledger } = terms.deployment
    if (!(ledger instanceof DiskLedger)) return done(undefined)
    const read = (): void => {
      if (this.#logReadCount === logReadCountMax) return done(undefined)
      this.#logReadCount++
      started?.()
      const range = { after, committedZxid: terms.tree.lastZxid, durableZxid: ledger.durableZxid }
      fetchLogPage(ledger.backgroundFiles, range, (page) => {
        this.#logReadCount--
        done(page)
      })
    }
    if (!terms.barrier(read)) done(undefined)
  }

  /** See `LeaderTerm.catchUp`. Any server but a leader calls `reached` at once. */
  catchUp(reached: () => void): void {
    const term = this.#terms.service?.authority.leaderTerm
    if (term === undefined) reached()
    else term.catchUp(reached)
  }

  view(): ServerView {
    const { service, stats, tree } = this.#terms
    const present = { outstandingCount: 0, sessionCount: tree.timeoutMsBySession.size }
    if (service === undefined)
      for (const held of this.connections()) present.outstandingCount += held.outstandingCount
    let localSessionCount = 0
    for (const bucket of service?.authority.localSessionsByExpiryMs?.values() ?? [])
      localSessionCount += bucket.size
    return { ...(service?.view() ?? stats.view(tree, present)), localSessionCount }
  }

  /** Undefined while no clients are served. */
  sessionsView(): SessionsView | undefined {
    return this.#terms.service?.sessionsView()
  }

  /** Undefined while no clients are served. */
  watchesView(): WatchesView | undefined {
    return this.#terms.service?.watchesView()
  }

  /** Counters by Apache ZooKeeper's metric names. The throttling counters are reset whenever the server has closed all its connections. */
  counters(): Counters {
    const measurements = termMetrics.measure(this.#terms)
    frontMetrics.measure(this.traffic, measurements)
    return { ...Object.fromEntries(mntrNumbers(measurements)), commit_count: this.appliedCount }
  }

  get admission(): AdmissionView {
    const terms = this.#terms
    return {
      counters: terms.stats.front.admissions,
      report() {
        terms.entered()
        return terms.connectedService?.front.admission.report() ?? noTraffic
      },
      refusals: () => terms.connectedService?.front.admission.refusals() ?? noRefusals,
    }
  }

  /** The source of `termMetrics`. */
  get measured(): MeasuredTerms {
    return this.#terms
  }

  /** The statistics of this replica's connections. */
  get traffic(): FrontStats {
    return this.#terms.stats.front
  }

  /** The transactions that this replica has applied while it served. */
  get appliedCount(): number {
    return this.#terms.stats.counters.commit_count
  }

  get access(): Readonly<AccessState> {
    return this.#terms.stats.access
  }

  /** Unlike {@link access}, it is also known before the first term. */
  get enforcesGrants(): boolean {
    return this.#terms.enforcesGrants()
  }

  /** For the gateway. Undefined while no clients are served. */
  get storedLimits(): Uint8Array | undefined {
    return this.#terms.service?.storedLimits?.value
  }

  /** What `/keeper/feature_flags` holds. Undefined while no clients are served. */
  get keeperFlags(): KeeperFlags | undefined {
    const { options, tree, service } = this.#terms
    return service && keeperFlags({ options, tree, authority: service.authority })
  }

  /** The last transaction in the log, which may be uncommitted. */
  get lastLoggedZxid(): Zxid {
    const { ledger } = this.#terms.deployment
    return (ledger instanceof DiskLedger ? ledger : ledger.tree).lastZxid
  }

  /** At most half a tick old. */
  get progress(): Progress {
    return this.#progress.progress
  }

  /** The replica calls it every half tick. */
  sampleProgress({ learners }: EngineStatus): void {
    const { deployment, driver, isInTerm, tree } = this.#terms
    const disk = deployment.ledger instanceof DiskLedger ? deployment.ledger : undefined
    this.#progress.sample({
      nowMs: driver.monotonicMs,
      logStep: disk?.logStep,
      durableZxid: disk?.durableZxid ?? 0,
      committedZxid: isInTerm ? tree.lastZxid : undefined,
      learners,
    })
  }

  requestLatencies(): RequestLatenciesView {
    return this.#terms.stats.front.requestLatencies
  }

  /** Resets the latencies and counts, as the word `srst` does. */
  resetStats(): void {
    this.#terms.stats.front.reset()
  }
}
