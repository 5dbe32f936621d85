/** Builds the parts that every server needs, and connects them to each other. `Server` starts and stops them. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { EffectiveSetting } from '@quorate/config/settings/settings'
import { assignLive, type LiveConfig } from '@quorate/config/reload/live-config'
import type { ServerReplica, ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import { recordFailedLogin } from '../audit/peer-logins.ts'
import { type SyncMode, SyncPolicy } from '../disk/sync-mode.ts'
import { Ensemble } from '../ensemble/ensemble.ts'
import { InspectedMember } from '../ensemble/inspected-member.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import { WordService } from '../four-letter-words/word-service.ts'
import { replicaFailure } from '../lifecycle/replica-failure.ts'
import type { ServerError } from '../lifecycle/server-error.ts'
import type { ServerOptions } from '../lifecycle/server-inputs.ts'
import { clientPortOptionsOf, replicaOptionsOf } from '../lifecycle/server-options.ts'
import type { ServerSecurity } from '../lifecycle/server-security.ts'
import { RateLimitedLog } from '../logging/rate-limited-log.ts'
import type { LogLine, LogSink } from '../logging/server-log.ts'
import { ServerReports } from '../logging/server-reports.ts'
import { type Machine, thisMachine } from '../machine.ts'
import { memoryBudgetOf } from '../memory/memory-budget.ts'
import { SharedPressure } from '../memory/shared-pressure.ts'
import { DigestSamples, ObservedLedger } from '../monitoring/digest-samples.ts'
import { ServerHealth } from '../monitoring/server-health.ts'
import { ServerInspection } from '../monitoring/server-inspection.ts'
import { ServerMeters } from '../monitoring/server-meters.ts'
import { ServerMetrics } from '../monitoring/server-metrics.ts'
import { ServerProgress } from '../monitoring/server-progress.ts'
import { termObservers } from '../monitoring/term-observers.ts'
import {
  type BoundAddress,
  ClientPort,
  type ServedConnection,
} from '../network/client-port/client-port.ts'
import { ConnectionShedding } from '../network/client-port/connection-shedding.ts'
import type { OpenGroupFeatures } from '../partitions/group-server.ts'
import type { PartitionHost } from '../partitions/partition-host.ts'
import { ReplicaDriver } from '../replica-driver.ts'
import { ReplicaFiles } from '../storage/replica-files.ts'
import { RequestedSnapshots } from '../storage/requested-snapshots.ts'
import { FeatureList } from './feature-list.ts'
import { ServerObservers, slowRequestMsOf } from './server-observers.ts'
import type { Tracer } from './tracer.ts'

export interface CoreOptions extends ServerOptions {
  readonly security: ServerSecurity
  /** Undefined unless tracing is on. */
  readonly tracer: Tracer | undefined
  readonly openGroupFeatures: OpenGroupFeatures
}

export class ServerCore {
  /** The server's own copy, which a reload changes in place. */
  readonly config: ServerConfig
  readonly machine: Machine
  readonly security: ServerSecurity
  readonly log: RateLimitedLog
  readonly unlimitedLog: LogSink
  readonly observers: ServerObservers
  readonly features: FeatureList
  readonly pressure: SharedPressure
  /** Undefined on a standalone server. */
  readonly ensemble: Ensemble | undefined
  readonly files: ReplicaFiles
  readonly driver: ReplicaDriver
  readonly clientPort: ClientPort<ServedConnection>
  readonly shedding: ConnectionShedding
  readonly snapshots: RequestedSnapshots
  readonly progress: ServerProgress
  readonly health: ServerHealth
  readonly inspection: ServerInspection
  readonly metrics: ServerMetrics
  readonly syncPolicy: SyncPolicy = new SyncPolicy(() => this.clientPort.connectionCount)
  /** Resolves with the error if the server cannot continue. */
  readonly failure: Promise<ServerError>
  /** Called at once in that case. The owner must stop the server. */
  failed: () => void = () => {}
  readonly #options: CoreOptions
  readonly #meters = new ServerMeters(monotonicMs())
  readonly #digests = new DigestSamples()
  readonly #failure = Promise.withResolvers<ServerError>()
  readonly #reports: ServerReports
  readonly #words: WordService
  #partitions: PartitionHost | undefined
  #bound: BoundAddress = { address: '', port: 0 }
  #isRecovered = false

  /** Nothing is open or running when this resolves. */
  static async create(options: CoreOptions): Promise<ServerCore> {
    const module = options.config.partitions && (await import('../partitions/partition-host.ts'))
    return new ServerCore(options, module?.PartitionHost)
  }

  private constructor(options: CoreOptions, Partitions: typeof PartitionHost | undefined) {
    const { config, security } = options
    this.#options = options
    this.config = config
    this.machine = options.machine ?? thisMachine
    this.security = security
    this.failure = this.#failure.promise
    this.log = new RateLimitedLog(options.log, monotonicMs)
    this.unlimitedLog = options.log
    this.observers = new ServerObservers(slowRequestMsOf(config), options.tracer)
    this.features = new FeatureList(this.observers)
    this.pressure = new SharedPressure(memoryBudgetOf(config))
    this.#reports = new ServerReports({ log: this.log, meters: this.#meters, config })
    this.ensemble = this.#newEnsemble()
    this.files = this.#newFiles()
    this.driver = this.#newDriver(Partitions)
    this.clientPort = new ClientPort<ServedConnection>(
      { ...clientPortOptionsOf(config), tls: security.clientTls, acceptJoin: options.acceptJoin },
      this.#partitions ?? this.driver,
    )
    this.shedding = this.#newShedding()
    this.snapshots = new RequestedSnapshots(this.driver, this.files.snapshots, this.failure)
    this.progress = this.#newProgress()
    this.health = this.#newHealth()
    this.inspection = this.#newInspection()
    this.#words = new WordService(this)
    const latencies = this.#partitions?.node.gateway.traffic.requestLatencies
    this.metrics = new ServerMetrics(this.driver.replica, this.inspection, security, latencies)
  }

  /** The digest identity of the superuser, who may come from a password file instead of the configuration. Never log it. */
  get superDigest(): string | undefined {
    return (this.security.administrator ?? this.config).superDigest
  }

  /** Undefined unless the server is partitioned. */
  get partitions(): PartitionHost | undefined {
    return this.#partitions
  }

  /** The settings in effect, with secrets hidden. Undefined on an embedded server. */
  get settings(): readonly EffectiveSetting[] | undefined {
    return this.#options.reloader?.state.settings
  }

  /** The address that the client port is bound to. */
  get bound(): BoundAddress {
    return this.ensemble?.bound ?? this.#bound
  }

  /** Opens the client port of a standalone server. */
  async listen(): Promise<void> {
    this.#bound = await this.clientPort.listen()
  }

  /** The data has been loaded, in this time. */
  recovered(durationMs: number): void {
    this.#isRecovered = true
    this.#meters.recoveryMs = Math.round(durationMs)
    const { lastZxid, replayedCount } = this.driver.replica
    const figures = this.ensemble === undefined ? { replayedCount } : {}
    this.#reports.recovered(this.config.dataDir, { lastZxid, ...figures })
  }

  ticked(): void {
    this.driver.ticked()
    this.#partitions?.ticked()
    this.ensemble?.ticked()
    this.progress.ticked()
    this.health.ticked()
    this.features.ticked()
    this.clientPort.sweep(performance.now())
  }

  stalled(lateMs: number): void {
    this.observers.stalled(lateMs)
    this.#reports.stalled(lateMs)
  }

  /** The parts that are not called here read the shared configuration whenever they need a value. */
  async reload(live: LiveConfig): Promise<void> {
    assignLive(this.config, live)
    this.shedding.timeoutMs = live.drainTimeoutMs
    this.observers.slowRequestMs = slowRequestMsOf(this.config)
    this.clientPort.reloaded(clientPortOptionsOf(this.config))
    this.files.reloaded(this.config, this.driver.replica)
    this.#partitions?.reload(live)
    await this.features.reloaded()
  }

  #newEnsemble(): Ensemble | undefined {
    const { ensemble: config, peerProof, membershipChanged } = this.#options
    if (config === undefined) return undefined
    return new Ensemble({
      config,
      security: this.security,
      machine: this.machine,
      log: this.log,
      unlimitedLog: this.unlimitedLog,
      peerProof,
      membershipChanged,
      observer: this.observers,
      driver: () => this.driver,
      partitions: () => this.#partitions?.node,
      answer: (question) => this.features.answer(question),
      loginFailed: (ip) => recordFailedLogin(this, 'peer', ip),
    })
  }

  #newFiles(): ReplicaFiles {
    return new ReplicaFiles({
      config: this.config,
      machine: this.machine,
      log: this.log,
      meters: this.#meters,
      isDiskless: this.#isDiskless,
      reports: this.#reports,
      chooseSyncMode: () => this.#chooseSyncMode(),
      synced: (durationMs) => this.#synced(durationMs),
    })
  }

  #newDriver(Partitions: typeof PartitionHost | undefined): ReplicaDriver {
    const { config, ensemble, observers } = this
    const timer = this.#options.tracer?.txns
    return new ReplicaDriver({
      ...this.files.driverOptions({ write: (line) => this.#report(line) }),
      compose: Partitions && ((root) => this.#partition(Partitions, root)),
      replica: (driver) => ({
        driver,
        options: this.#replicaOptions(),
        isDiskless: this.#isDiskless,
        storage: this.files.storage,
        ensemble: ensemble?.replicaParts(config, this.#isDiskless),
      }),
      leaderServes: ensemble?.config.leaderServes,
      ledgerObserver: new ObservedLedger({
        digests: config.digestEnabled ? this.#digests : undefined,
        ensemble: ensemble?.terms,
        timer,
      }),
      termObserver: termObservers(observers, ensemble?.terms, timer),
      eventEnded: () => {
        observers.eventEnded()
        ensemble?.eventEnded()
      },
      answerWord: (word, argument, address) => this.#words.answer(word, argument, address),
      failed: (error) => this.#replicaFailed(error),
    })
  }

  #replicaOptions(): ReplicaOptions {
    const { security, features } = this
    return {
      ...replicaOptionsOf(this.config, this.ensemble?.config),
      sasl: security.clientSasl,
      sessionPasswords: security.sessionKeys?.secret.passwords,
      cursorSigner: this.config.allowsAnonymousHistory
        ? undefined
        : security.sessionKeys!.secret.cursorSigner,
      audit: security.audit?.record,
      observer: this.observers,
      forget: (client, path) => features.required('forget')(client, path),
      memory: this.pressure,
      admitSession: (attempt) => this.clientPort.admitSession(attempt),
      membersKeepBursts: () => features.required('membersKeepBursts')(),
      ensembleNameChecked: (outcome) => void this.#meters.counters[`ensemble_auth_${outcome}`]++,
    }
  }

  /** @returns the root group's replica */
  #partition(Partitions: typeof PartitionHost, root: ServerReplicaParts): ServerReplica {
    const { features } = this
    this.#partitions = new Partitions({
      config: this.config,
      settings: this.config.partitions!,
      root,
      tracer: this.#options.tracer,
      openFeatures: this.#options.openGroupFeatures,
      memorySlots: this.pressure.slots,
      spaceSums: this.files.space.tally.sums,
      machine: this.machine,
      log: this.unlimitedLog,
      driver: () => this.driver,
      registry: () => features.services.autopilot?.registry(),
      isDraining: (id, voters) => features.required('declinesLeadership')(id, voters),
      failed: (error) => this.#fail(error, this.#isRecovered),
    })
    return this.#partitions.node.root
  }

  #newShedding(): ConnectionShedding {
    const { driver, ensemble, partitions } = this
    return new ConnectionShedding(this.clientPort, {
      timeoutMs: this.config.drainTimeoutMs,
      enter: (event) => driver.enter(event),
      isInEnsemble: () => ensemble !== undefined && driver.replica.state !== 'read-only',
      ownsEphemerals: (id) =>
        driver.ownsEphemerals(id) || (partitions?.ownsEphemerals(id) ?? false),
    })
  }

  #newProgress(): ServerProgress {
    return new ServerProgress({
      driver: this.driver,
      config: this.config,
      ensemble: this.ensemble,
      groups: this.#partitions?.figures,
      log: this.log,
      notify: (serverId) => this.features.required('reportLag')(serverId),
    })
  }

  #newHealth(): ServerHealth {
    return new ServerHealth({
      progress: this.progress,
      space: this.files.space.warning,
      memory: this.pressure,
      driver: this.driver,
      tickTimeMs: this.config.tickTimeMs,
      isDiskless: this.#isDiskless,
      ensemble: this.ensemble,
      partitions: this.#partitions?.node,
      figures: this.#partitions?.figures,
      agent: () => this.features.services.autopilot,
      isDraining: () => this.shedding.isDraining,
    })
  }

  #newInspection(): ServerInspection {
    const { ensemble } = this
    return new ServerInspection({
      config: this.config,
      meters: this.#meters,
      disk: this.files.snapshots.disk,
      stores: this.files.stores?.files,
      partitions: this.#partitions,
      services: this.features.services,
      // A standalone server of Apache ZooKeeper reports 0 too.
      serverId: ensemble?.config.serverId ?? 0,
      driver: this.driver,
      isDiskless: this.#isDiskless,
      member: ensemble && new InspectedMember(this.driver, ensemble),
      memberships: ensemble?.memberships,
      health: this.health,
      digests: this.#digests,
      port: this.clientPort,
      shedding: this.shedding,
      clientPortNumber: () => this.bound.port,
      exposure: {
        address: () => this.bound.address,
        ensemble: ensemble?.config,
        passwords: this.security.sessionKeys?.secret.passwords,
        peerProof: this.#options.peerProof,
      },
    })
  }

  get #isDiskless(): boolean {
    return this.#options.isDiskless === true
  }

  /** Whether this is a standalone server that is loading its data. It has no clients or peers to attend to meanwhile. */
  get #isOffline(): boolean {
    return this.ensemble === undefined && !this.#isRecovered
  }

  #chooseSyncMode(): SyncMode {
    // A member's pings and elections, and the traffic of data groups, must go on while the disk works.
    if (this.ensemble !== undefined || this.#partitions !== undefined) return 'threaded'
    return this.#isOffline ? 'blocking' : this.syncPolicy.choose()
  }

  #synced(durationMs: number): void {
    if (this.#isOffline) return
    this.syncPolicy.recordSync(durationMs)
    this.observers.synced(durationMs)
    this.#reports.synced(durationMs)
  }

  #report(line: LogLine): void {
    this.ensemble?.reported(line)
    this.observers.reported(line)
    if (this.#isOffline) this.unlimitedLog.write(line)
    else this.log.write(line)
  }

  #replicaFailed(cause: Error): void {
    // A member that is a quorum by itself leads before its start is complete.
    const isRunning = this.#isRecovered || this.driver.replica.state === 'leading'
    const isMember = this.ensemble !== undefined
    this.#fail(replicaFailure(cause, { isRunning, isMember }), isRunning)
  }

  /** @param isRunning false during startup, when the caller of `Server.start` receives the error and logs it */
  #fail(error: ServerError, isRunning: boolean): void {
    if (isRunning) this.log.write({ level: 'fatal', code: error.code, message: error.message })
    this.#failure.resolve(error)
    this.failed()
  }
}
