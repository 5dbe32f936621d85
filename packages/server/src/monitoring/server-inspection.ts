/** Exposes the running server's state to the four-letter words. */
import { resolve } from 'node:path'
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import type { ServerConfig } from '@quorate/config/server-config'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import type { PartitionNode } from '@quorate/partition/hosting/partition-node'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import type {
  ConnectionView,
  LatencyView,
  ServerView,
  SessionsView,
  WatchesView,
} from '@quorate/replica/monitoring/inspection'
import type { AccessState } from '@quorate/replica/access/access-state'
import type { Measurements } from '@quorate/replica/monitoring/metric-set'
import { type Exposure, ownRisks } from './open-risks.ts'
import type { FeatureServices } from '../core/feature.ts'
import type { ClientPort, ServedConnection } from '../network/client-port/client-port.ts'
import type { SocketLink } from '../network/client-port/socket-link.ts'
import type { ConnectionShedding } from '../network/client-port/connection-shedding.ts'
import { coreMetrics } from './core-metrics.ts'
import type { Digest, DigestSamples } from './digest-samples.ts'
import { readInBackground } from '../disk/background-files.ts'
import { fileRangeOf, sharedMeasurement, totalSizes } from './file-figures.ts'
import { groupFiguresOf, type HostedFigures, type ReportedGroup } from './group-figures.ts'
import { figuresOf, type MeasuredReplica, type ReplicaFigures } from './replica-figures.ts'
import { MemberMeters } from '../ensemble/member-meters.ts'
import { environmentLines } from './environment.ts'
import type {
  ConfigurationView,
  DirectorySizes,
  EnsembleView,
  EphemeralListing,
  FileRange,
  HealthView,
  InspectedServer,
  ListedConnection,
  ServerMode,
} from '../four-letter-words/inspected-server.ts'
import { mntrValuesOf } from '../four-letter-words/mntr-values.ts'
import { viewMetrics } from '../four-letter-words/view-metrics.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import type { ServerHealth } from './server-health.ts'
import type { ServerMeters } from './server-meters.ts'
import { serverVersion } from './server-version.ts'
import type { MemberReach } from './undo-reach.ts'
import type { PartitionHost } from '../partitions/partition-host.ts'
import { GroupDirectories, realDirectoryTree } from '../storage/group-directories.ts'
import type { Directories } from '../storage/log-marker.ts'
import { StoreFiles } from '../storage/rocksdb/store-files.ts'
import type { MachineStores } from '../storage/tree-stores.ts'
import type { ReplicaDriver } from '../replica-driver.ts'
import type { InspectedMember } from '../ensemble/inspected-member.ts'

export interface InspectionSources {
  readonly config: ServerConfig
  readonly serverId: number
  readonly clientPortNumber: () => number
  readonly exposure?: Exposure
  readonly driver: ReplicaDriver
  readonly isDiskless: boolean
  /** Undefined on a standalone server. */
  readonly member: InspectedMember | undefined
  readonly memberships?: Pick<MembershipStore, 'committed'> | undefined
  readonly digests: DigestSamples
  readonly port: ClientPort<ServedConnection>
  readonly shedding: ConnectionShedding
  readonly disk: Disk
  readonly stores?: MachineStores | undefined
  readonly meters: ServerMeters
  readonly health: ServerHealth
  /** Absent unless the server is partitioned. */
  readonly partitions?: PartitionHost | undefined
  readonly services: FeatureServices
}

export class ServerInspection implements InspectedServer {
  readonly version: string = serverVersion()
  traceMask = 306n
  readonly measureDirectories: () => Promise<DirectorySizes> = sharedMeasurement(
    () => this.#measureDirectories(),
    { dataDirBytes: 0, dataLogDirBytes: 0 },
  )
  readonly fileRange: () => Promise<FileRange> = sharedMeasurement(
    () => fileRangeOf(this.#sources.disk, this.#sources.config),
    {},
  )
  readonly #sources: InspectionSources

  constructor(sources: InspectionSources) {
    this.#sources = sources
  }

  /** The root group's replica. Like the next three members, it is for Quorate's other packages, and may change in any release. */
  get replica(): ServerReplica {
    return this.#sources.driver.replica
  }

  /** The users, grants and failed logins that this server knows. */
  get access(): Readonly<AccessState> {
    return this.replica.inspection.access
  }

  /** 0 on a standalone server. */
  get serverId(): number {
    return this.#sources.serverId
  }

  /** The active configuration; undefined on a standalone server. */
  get membership(): Membership | undefined {
    return this.#sources.memberships?.committed
  }

  get mode(): ServerMode {
    const { member, isDiskless } = this.#sources
    return member?.mode ?? (isDiskless ? 'read-only' : 'standalone')
  }

  get isServing(): boolean {
    const { driver, health } = this.#sources
    return driver.isServing && !health.isLoadingGroups
  }

  get health(): HealthView {
    return this.#sources.health
  }

  get backups(): BackupStatus | undefined {
    return this.#sources.services.backupStatus?.()
  }

  get admitsClients(): boolean {
    return this.#sources.driver.admitsClients
  }

  get configuration(): ConfigurationView {
    const { config, clientPortNumber, serverId, port } = this.#sources
    return {
      clientPort: config.clientTls?.clientPortMode === 'tls' ? -1 : clientPortNumber(),
      secureClientPort: port.securePort,
      dataDir: resolve(versionDirectory(config.dataDir)),
      dataLogDir: resolve(versionDirectory(config.dataLogDir)),
      tickTimeMs: config.tickTimeMs,
      maxClientCnxns: config.maxClientCnxns,
      minSessionTimeoutMs: config.minSessionTimeoutMs,
      maxSessionTimeoutMs: config.maxSessionTimeoutMs,
      listenBacklog: config.listenBacklog,
      serverId,
    }
  }

  get ensemble(): EnsembleView | undefined {
    return this.#sources.member?.ensemble
  }

  get connectionCount(): number {
    return this.#sources.port.connectionCount
  }

  get uptimeMs(): number {
    const { member, meters } = this.#sources
    return monotonicMs() - (member?.termStartedAtMs ?? meters.startedAtMs)
  }

  get slowSyncCount(): number {
    return this.figures().slowSyncCount
  }

  get openRisks(): readonly string[] | undefined {
    const { config, exposure } = this.#sources
    return exposure && ownRisks(config, exposure)
  }

  get undoReach(): MemberReach {
    if (!this.isServing) return undefined
    const journal = this.#sources.driver.replica.changeJournal
    if (journal === undefined) return null
    const groups = [
      ...this.groupFigures().filter((it) => it.serving),
      { group: 0, ...journal.status() },
    ]
    return Object.fromEntries(groups.map((it) => [it.group, it.undoFromMs ?? 0]))
  }

  get enforcesGrants(): boolean {
    return this.#sources.driver.replica.inspection.enforcesGrants
  }

  /** The sums over this server's replicas. */
  figures(): ReplicaFigures {
    return this.#hostedFigures()?.total ?? figuresOf(this.#root)
  }

  /** Each of a partitioned server's replicas. Empty on any other server. */
  groupFigures(): readonly ReportedGroup[] {
    return this.#hostedFigures()?.groups ?? []
  }

  #hostedFigures(): HostedFigures | undefined {
    const figures = this.#sources.partitions?.figures
    figures?.reported(0, groupFiguresOf(this.#root))
    return figures
  }

  get #root(): MeasuredReplica {
    const { driver, meters, member, config } = this.#sources
    return { replica: driver.replica, isRoot: true, meters, terms: member?.terms, config }
  }

  monotonicMs(): number {
    return monotonicMs()
  }

  wallMs(): number {
    return Date.now()
  }

  get unavailableGroupCount(): number | undefined {
    return this.#sources.partitions?.node.totals.unavailableCount
  }

  view(): ServerView {
    const { driver, partitions } = this.#sources
    const root = driver.replica.inspection.view()
    return partitions === undefined ? root : partitionedView(root, partitions.node)
  }

  sessions(): SessionsView {
    return this.#sources.driver.replica.inspection.sessionsView()!
  }

  watches(): WatchesView {
    const { driver, partitions } = this.#sources
    return partitions?.node.gateway.watches ?? driver.replica.inspection.watchesView()!
  }

  listEphemerals(): Promise<EphemeralListing> | undefined {
    return this.#sources.partitions?.listEphemerals()
  }

  *connections(): Iterable<ListedConnection> {
    const { port, config } = this.#sources
    for (const link of port.links()) {
      const view = link.connection ?? sessionlessView(link, config.sessionlessTimeoutMs)
      const interestOps = (link.isReading ? 1 : 0) | (link.queuedBytes > 0 ? 4 : 0)
      yield { view, interestOps, isOnSecurePort: link.isOnSecurePort }
    }
  }

  async #measureDirectories(): Promise<DirectorySizes> {
    const { disk, config, stores } = this.#sources
    const groups = await this.#groupDirectories()
    let storeBytes = (await stores?.measureDiskBytes()) ?? 0
    if (stores !== undefined)
      for (const { dataDir } of groups) storeBytes += await new StoreFiles(dataDir).measureBytes()
    return readInBackground(disk, (view) => totalSizes(view, [config, ...groups], storeBytes))
  }

  async #groupDirectories(): Promise<readonly Directories[]> {
    const { disk, config, partitions } = this.#sources
    if (partitions === undefined || disk.background === undefined)
      return partitions?.groupDirectories ?? []
    return readInBackground(disk, (view) => {
      const groups = new GroupDirectories(view, config, {
        ...realDirectoryTree,
        list: (path) => view.list(path),
      })
      return groups.stored().map((group) => groups.of(group))
    }).catch(() => [])
  }

  groupDigests(): readonly (readonly [number, Iterable<Digest>])[] {
    const figures = this.#sources.partitions?.figures
    const groups = figures?.groups.filter(({ group }) => group !== 0) ?? []
    return groups.map(({ group }) => [group, figures!.digestsOf(group)])
  }

  digests(): Iterable<readonly [Zxid, bigint]> {
    return this.#sources.digests.entries()
  }

  environment(): Iterable<readonly [string, string]> {
    return environmentLines(this.version)
  }

  resetServerStats(): void {
    this.#sources.driver.replica.inspection.resetStats()
    this.#sources.member?.terms.proposalSizes.reset()
    this.#sources.partitions?.node.gateway.traffic.reset()
  }

  /** The values of `mntr` besides those of `viewMetrics`. */
  *metrics(): Iterable<readonly [string, string]> {
    const { config, meters, member } = this.#sources
    const { ensemble } = config
    yield ['quorate_consensus', ensemble === undefined ? 'standalone' : ensemble.consensus]
    const clusterId = member && this.replica.engineStatus()?.clusterId
    if (clusterId !== undefined) yield ['quorate_cluster_id', clusterId]
    yield ['quorate_storage', config.storage.mode]
    yield ['process_uptime', String(Math.round(process.uptime() * 1_000))]
    yield ['startup_load_time', String(meters.recoveryMs)]
    for (const [name, value] of mntrValuesOf(this.#measureParts())) yield [name, String(value)]
  }

  /** The present values of the declared metrics. It is for Quorate's other packages, and may change in any release. */
  measure(): Measurements {
    const measurements = this.#measureParts()
    return this.isServing ? viewMetrics.measure(this, measurements) : measurements
  }

  #measureParts(): Measurements {
    const { member, services } = this.#sources
    const hosted = this.#hostedFigures()
    const measurements = coreMetrics.measure({
      ...this.#sources,
      server: this,
      replica: this.replica,
      uptimeMs: this.uptimeMs,
      // Apache ZooKeeper reports these on a standalone server too, as zeros.
      elections: member?.terms.meters ?? new MemberMeters(monotonicMs),
      figures: hosted?.total ?? figuresOf(this.#root),
      groups: hosted?.groups,
    })
    services.measure?.(measurements)
    return measurements
  }
}

const noLatency: LatencyView = { minMs: 0, averageMs: 0, maxMs: 0, count: 0 }

/** The view of a connection that has not reached the replica: it has sent too few bytes, or a four-letter word. */
function sessionlessView(link: SocketLink<ServedConnection>, timeoutMs: number): ConnectionView {
  return {
    remoteAddress: link.remoteAddress,
    remotePort: link.remotePort,
    sessionId: 0n as SessionId,
    sessionTimeoutMs: timeoutMs,
    establishedAtMs: Math.floor(link.acceptedAtMs),
    outstandingCount: 0,
    receivedCount: link.isWord ? 1 : 0,
    sentCount: 0,
    lastOperation: undefined,
    lastCxid: -1,
    lastZxid: 0,
    lastResponseAtMs: 0,
    lastLatencyMs: 0,
    latency: noLatency,
    isReading: link.isReading,
    resetStats() {
      // There are no statistics to reset yet.
    },
  }
}

/** Adds the data groups and the gateway to the view of the root group's replica. */
function partitionedView(root: ServerView, { totals, gateway }: PartitionNode): ServerView {
  const { traffic, outstandingCount } = gateway
  return {
    ...root,
    ...traffic.view,
    outstandingCount,
    nodeCount: root.nodeCount + totals.nodeCount,
    approximateDataSize: root.approximateDataSize + totals.dataBytes,
    ephemeralCount: root.ephemeralCount + totals.ephemeralCount,
    watchCount: gateway.watches.totalCount,
  }
}
