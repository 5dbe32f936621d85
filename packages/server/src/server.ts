/**
 * One running server, standalone or an ensemble member: its lock, disk, replica and ports. They are opened in that order and closed in
 * reverse.
 */
import type { ServerConfig } from '@quorate/config'
import { assignLive, isKeeperWord, type LiveConfig } from '@quorate/config/internal'
import type { LogCode, Membership } from '@quorate/consensus'
import type { ReplicaOptions, ServerReplica, ServerReplicaParts } from '@quorate/replica'
import type { AgentFactory } from './autopilot/agent-factory.ts'
import { recordFailedLogin } from './audit/peer-logins.ts'
import { BackupSwitch } from './backup/backup-switch.ts'
import { LoadSamples } from './diagnosis/load-samples.ts'
import { MemberReports } from './diagnosis/member-reports.ts'
import { ServerDiagnosis } from './diagnosis/server-diagnosis.ts'
import { type SyncMode, SyncPolicy } from './disk/sync-mode.ts'
import { Ensemble } from './ensemble/ensemble.ts'
import { InspectedMember } from './ensemble/inspected-member.ts'
import { monotonicMs, Ticker } from './event-loop/timers.ts'
import { forgetRequests } from './forget/forget-requests.ts'
import { admn } from './four-letter-words/admin-word.ts'
import { answerWord } from './four-letter-words/answer.ts'
import type { ServerMode } from './four-letter-words/inspected-server.ts'
import { KeeperWords } from './four-letter-words/keeper-words.ts'
import { replicaFailure } from './lifecycle/replica-failure.ts'
import type { ServerError } from './lifecycle/server-error.ts'
import { loadModules, type OptionalModules, type ServerOptions } from './lifecycle/server-inputs.ts'
import type { RunningServer } from './lifecycle/running-server.ts'
import {
  clientPortOptionsOf,
  replicaOptionsOf,
  tickerIntervalMs,
} from './lifecycle/server-options.ts'
import { ConnectionShedding } from './network/client-port/connection-shedding.ts'
import { RateLimitedLog } from './logging/rate-limited-log.ts'
import type { LogLine, LogSink } from './logging/server-log.ts'
import { ServerReports } from './logging/server-reports.ts'
import { type Machine, thisMachine } from './machine.ts'
import { Maintenance } from './maintenance/maintenance.ts'
import { withinBudget } from './memory/memory-budget.ts'
import { MemoryMonitor } from './memory/memory-monitor.ts'
import { DigestSamples, ObservedHistory } from './monitoring/digest-samples.ts'
import { ServerHealth } from './monitoring/server-health.ts'
import { ServerProgress } from './monitoring/server-progress.ts'
import { ServerInspection } from './monitoring/server-inspection.ts'
import { ServerMeters } from './monitoring/server-meters.ts'
import { ServerMetrics } from './monitoring/server-metrics.ts'
import type { ServerOperations } from './monitoring/server-operations.ts'
import { termObservers } from './monitoring/term-observers.ts'
import {
  type BoundAddress,
  ClientPort,
  type ServedConnection,
} from './network/client-port/client-port.ts'
import { limitConnections } from './network/descriptor-shares.ts'
import type { PartitionHost } from './partitions/partition-host.ts'
import { ReplicaDriver, type ReplicaDriverOptions } from './replica-driver.ts'
import { openSecurity, type ServerSecurity } from './lifecycle/server-security.ts'
import { openDirectories, withAbsolutePaths } from './storage/open-directories.ts'
import type { Releasable } from './storage/data-lock.ts'
import { claimDirectory } from './storage/engine-check.ts'
import { ReplicaFiles } from './storage/replica-files.ts'
import { RequestedSnapshots } from './storage/requested-snapshots.ts'

export class Server implements RunningServer {
  /** Resolves with the error if the server stops because of a failure. */
  readonly failure: Promise<ServerError>
  readonly operations: ServerOperations
  /** The server's own copy, which a reload changes in place. */
  readonly #config: ServerConfig
  /** Undefined if the caller holds the lock. */
  readonly #lock: Releasable | undefined
  readonly #security: ServerSecurity
  readonly #ownsSecurity: boolean
  readonly #unlimitedLog: LogSink<LogCode>
  readonly #log: LogSink<LogCode>
  readonly #meters = new ServerMeters(monotonicMs())
  readonly #stopped = new AbortController()
  readonly #digests = new DigestSamples()
  readonly #syncPolicy = new SyncPolicy(() => this.#clientPort.connectionCount)
  readonly #memory: MemoryMonitor
  readonly #reports: ServerReports
  readonly #diagnosis: ServerDiagnosis
  /** Undefined on a standalone server. */
  readonly #ensemble: Ensemble | undefined
  readonly #files: ReplicaFiles
  readonly #driver: ReplicaDriver
  readonly #clientPort: ClientPort<ServedConnection>
  readonly #progress: ServerProgress
  readonly #health: ServerHealth
  readonly #inspection: ServerInspection
  readonly #snapshots: RequestedSnapshots
  readonly #keeperWords: KeeperWords
  readonly #backups: BackupSwitch
  /** Undefined unless the server is partitioned. It is created together with the replica. */
  #partitions: PartitionHost | undefined
  #bound: BoundAddress = { address: '', port: 0 }
  #ticker: Ticker | undefined
  #stopFollowing: (() => void) | undefined
  #isRecovered = false
  #stopping: Promise<void> | undefined
  #reportFailure: (error: ServerError) => void = () => {}

  /**
   * Loads the data and opens the ports. When this resolves, a standalone server is serving, and a member has begun leader election.
   * @throws ServerError; nothing is left running or locked
   */
  static async start(options: ServerOptions): Promise<Server> {
    const { machine = thisMachine, isLocked = false } = options
    const config = withinBudget(withAbsolutePaths(options.config), options.log)
    const lock = isLocked ? undefined : openDirectories(config, machine, options.log)
    limitConnections(config)
    let security = options.security
    let server: Server | undefined
    try {
      security ??= await openSecurity(config, options.log)
      if (!isLocked) {
        const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
        await claimDirectory(disk, { ...config, ensemble: options.ensemble }, machine.directoryTree)
      }
      const { superDigest } = security.administrator ?? config
      const own = { ...options, config: { ...config, superDigest } }
      server = new Server(own, lock, security, await loadModules(own))
      await server.#open(options.reloader)
      security.audit?.serverStarted()
      return server
    } catch (error) {
      if (server === undefined) {
        if (options.security === undefined) security?.close()
        lock?.release()
      } else await server.stop()
      throw error
    }
  }

  private constructor(
    options: ServerOptions,
    lock: Releasable | undefined,
    security: ServerSecurity,
    { newAgent, Partitions, tracer }: OptionalModules,
  ) {
    const { config, machine = thisMachine, isDiskless = false } = options
    const log = (this.#log = new RateLimitedLog(options.log, monotonicMs))
    this.#config = config
    this.#lock = lock
    this.#security = security
    this.#ownsSecurity = options.security === undefined
    this.#unlimitedLog = options.log
    this.#memory = new MemoryMonitor({ config, log, gauge: machine.memory })
    this.#reports = new ServerReports({ log, meters: this.#meters, config })
    this.#diagnosis = new ServerDiagnosis({
      config,
      serverId: options.ensemble?.serverId ?? 0,
      hasObserverMasters: (options.ensemble?.observerMasterPort ?? 0) !== 0,
      log,
      tracer,
      replica: () => this.#driver.replica,
      memberships: () => this.#ensemble?.memberships,
    })
    this.failure = new Promise((resolve) => (this.#reportFailure = resolve))
    this.#ensemble =
      options.ensemble &&
      new Ensemble({
        config: options.ensemble,
        security,
        machine,
        log,
        loginFailed: (ip) => recordFailedLogin(this.operations, 'peer', ip),
        unlimitedLog: options.log,
        peerProof: options.peerProof,
        driver: () => this.#driver,
        diagnosis: this.#diagnosis,
        partitions: () => this.#partitions?.node,
        membershipChanged: options.membershipChanged,
        answer: async (question) =>
          (await this.operations.members.reply(question)) ??
          (await this.operations.maintenance.answer(question)) ??
          options.reloader?.answer(question) ??
          this.#backups.schedule?.answer(question),
      })
    this.#files = new ReplicaFiles({
      config,
      machine,
      log,
      meters: this.#meters,
      isDiskless,
      reports: this.#reports,
      chooseSyncMode: () => this.#chooseSyncMode(),
      synced: (durationMs) => this.#synced(durationMs),
    })
    const compose: ReplicaDriverOptions['compose'] =
      Partitions && ((root) => this.#partition(Partitions, root, machine))
    this.#driver = this.#newDriver(isDiskless, compose)
    this.#clientPort = new ClientPort<ServedConnection>(
      { ...clientPortOptionsOf(config), tls: security.clientTls, acceptJoin: options.acceptJoin },
      this.#partitions ?? this.#driver,
    )
    this.#progress = this.#newProgress()
    this.#health = this.#newHealth(isDiskless)
    this.#snapshots = new RequestedSnapshots(this.#driver, this.#files.snapshots, this.failure)
    this.#backups = this.#newBackups()
    this.#inspection = this.#newInspection(isDiskless, options)
    this.operations = this.#newOperations(newAgent)
    this.#keeperWords = new KeeperWords({ ...this.operations, config, log, driver: this.#driver })
  }

  #newBackups(): BackupSwitch {
    const ensemble = this.#ensemble
    const driver = this.#driver
    const partitions = this.#partitions
    const snapshots = this.#snapshots
    const health = this.#health
    const log = this.#unlimitedLog
    const parts = { ensemble, driver, partitions, snapshots, health, log, memory: this.#memory }
    return new BackupSwitch(this.#config, parts)
  }

  /** The parts that are not called here read the shared configuration whenever they need a value. */
  #reload(live: LiveConfig): Promise<void> {
    assignLive(this.#config, live)
    this.operations.shedding.timeoutMs = live.drainTimeoutMs!
    this.#clientPort.reloaded(clientPortOptionsOf(this.#config))
    this.#diagnosis.reloaded()
    this.#files.reloaded(this.#config, this.#driver.replica)
    this.#partitions?.reload(live)
    return this.#backups.reloaded()
  }

  #newProgress(): ServerProgress {
    return new ServerProgress({
      driver: this.#driver,
      config: this.#config,
      ensemble: this.#ensemble,
      groups: this.#partitions?.figures,
      log: this.#log,
      notify: (serverId) => this.operations.members.reportLag(serverId),
    })
  }

  #newHealth(isDiskless: boolean): ServerHealth {
    return new ServerHealth({
      progress: this.#progress,
      space: this.#files.space.warning,
      meters: this.#meters,
      memory: this.#memory.pressure,
      driver: this.#driver,
      tickTimeMs: this.#config.tickTimeMs,
      isDiskless,
      ensemble: this.#ensemble,
      partitions: this.#partitions?.node,
      figures: this.#partitions?.figures,
      agent: () => this.operations.autopilot,
      isDraining: () => this.operations.shedding.isDraining,
    })
  }

  #newInspection(isDiskless: boolean, { peerProof }: ServerOptions): ServerInspection {
    const ensemble = this.#ensemble
    const passwords = this.#security.sessionKeys?.passwords()
    return new ServerInspection({
      config: this.#config,
      meters: this.#meters,
      disk: this.#files.snapshots.disk,
      stores: this.#files.stores?.files,
      partitions: this.#partitions,
      backups: this.#backups,
      // A standalone server of Apache ZooKeeper reports 0 too.
      serverId: ensemble?.config.serverId ?? 0,
      driver: this.#driver,
      isDiskless,
      member: ensemble && new InspectedMember(this.#driver, ensemble),
      health: this.#health,
      digests: this.#digests,
      port: this.#clientPort,
      clientPortNumber: () => this.port,
      exposure: { server: this, ensemble: ensemble?.config, passwords, peerProof },
    })
  }

  #newOperations(newAgent: AgentFactory | undefined): ServerOperations {
    const ensemble = this.#ensemble
    const driver = this.#driver
    const log = this.#unlimitedLog
    const partitions = this.#partitions
    const health = this.#health
    const backups = this.#backups
    const inspection = this.#inspection
    const { tickTimeMs, drainTimeoutMs } = this.#config
    const shedding = new ConnectionShedding(this.#clientPort, {
      timeoutMs: drainTimeoutMs,
      enter: (event) => driver.enter(event),
      isInEnsemble: () => ensemble !== undefined && driver.replica.state !== 'read-only',
      ownsEphemerals: (id) =>
        driver.ownsEphemerals(id) || (partitions?.ownsEphemerals(id) ?? false),
    })
    const parts = { ensemble, driver, partitions, health, shedding, backups, log, tickTimeMs }
    const openConnection: ServerOperations['openConnection'] = (peer, listener) =>
      this.#clientPort.openConnection(peer, listener)
    const latencies = this.#partitions?.node.gateway.traffic.requestLatencies
    const metrics = new ServerMetrics(driver.replica, inspection, this.#security, latencies)
    const loadHistory = new LoadSamples(inspection, metrics)
    const records = { diagnosis: this.#diagnosis, inspection, loadHistory, partitions }
    return {
      ...(ensemble &&
        newAgent?.({ ensemble, driver, log, openConnection, shedding, partitions, health })),
      ...records,
      admission: partitions?.node.gateway.admission ?? driver.replica.inspection.admission,
      openConnection,
      maintenance: new Maintenance(parts),
      livenessProbed: () => this.#syncPolicy.livenessProbed(),
      members: new MemberReports({
        ...records,
        config: this.#config,
        questions: ensemble?.questions,
        lagReported: () => this.#progress.lagReported(),
        driver,
      }),
      audit: this.#security.audit?.record,
      memory: this.#memory,
      metrics,
      shedding,
      superDigest: this.#config.superDigest,
      snapshots: this.#snapshots,
      get backups() {
        return backups.schedule
      },
    }
  }

  /** The address the client port is bound to. */
  get address(): string {
    return (this.#ensemble?.bound ?? this.#bound).address
  }

  get port(): number {
    return (this.#ensemble?.bound ?? this.#bound).port
  }

  /** See {@link RunningServer.securePort}. */
  get securePort(): number | undefined {
    return this.#clientPort.securePort
  }

  /** The committed configuration of a member. */
  get membership(): Membership | undefined {
    return this.#ensemble?.memberships.committed
  }

  /** See `Engine.offerMembership`. */
  offerMembership(membership: Membership): void {
    this.#driver.enter(() => this.#driver.replica.offerMembership(membership))
  }

  /** See {@link RunningServer.mode}. */
  get mode(): ServerMode | undefined {
    return this.#driver.isServing ? this.#inspection.mode : undefined
  }

  /** See {@link RunningServer.stop}. */
  async stop(): Promise<void> {
    this.#stopping ??= this.#shutDown()
    await this.#stopping
  }

  /** See {@link RunningServer.halt}. */
  async halt(): Promise<void> {
    this.#closePorts()
    this.#clientPort.destroyAll()
    this.#ensemble?.destroyConnections()
    await this.stop()
  }

  /** Whether this is a standalone server that is loading its data. It has no clients or peers to attend to meanwhile. */
  get #isOffline(): boolean {
    return this.#ensemble === undefined && !this.#isRecovered
  }

  #synced(durationMs: number): void {
    if (this.#isOffline) return
    this.#syncPolicy.recordSync(durationMs)
    this.#diagnosis.synced(durationMs)
    this.#reports.synced(durationMs)
  }

  #chooseSyncMode(): SyncMode {
    // A member's pings and elections, and the traffic of data groups, must go on while the disk works.
    if (this.#ensemble !== undefined || this.#partitions !== undefined) return 'threaded'
    return this.#isOffline ? 'blocking' : this.#syncPolicy.choose()
  }

  /** @returns the root group's replica */
  #partition(
    Partitions: typeof PartitionHost,
    root: ServerReplicaParts,
    machine: Machine,
  ): ServerReplica {
    this.#partitions = new Partitions({
      config: this.#config,
      settings: this.#config.partitions!,
      root,
      tracer: this.#diagnosis.tracer,
      memorySlots: this.#memory.pressure.slots,
      spaceSums: this.#files.space.ledger.sums,
      machine,
      log: this.#unlimitedLog,
      driver: () => this.#driver,
      registry: () => this.operations.autopilot?.registry(),
      isDraining: (id, voters) => this.operations.maintenance.declinesLeadership(id, voters),
      failed: (error) => this.#stopFor(error),
    })
    return this.#partitions.node.root
  }

  #newDriver(isDiskless: boolean, compose: ReplicaDriverOptions['compose']): ReplicaDriver {
    const config = this.#config
    const ensemble = this.#ensemble
    const timer = this.#diagnosis.tracer?.txns
    return new ReplicaDriver({
      ...this.#files.driverOptions({ write: (line) => this.#report(line) }),
      compose,
      replica: (driver) => ({
        driver,
        options: this.#replicaOptions(),
        isDiskless,
        storage: this.#files.storage,
        ensemble: ensemble?.replicaParts(config, isDiskless),
      }),
      leaderServes: ensemble?.config.leaderServes,
      historyObserver: new ObservedHistory({
        digests: config.digestEnabled ? this.#digests : undefined,
        ensemble: ensemble?.terms,
        timer,
      }),
      termObserver: termObservers(this.#diagnosis, ensemble?.terms, timer),
      eventEnded: () => {
        this.#diagnosis.eventEnded()
        ensemble?.eventEnded()
      },
      answerWord: (word, argument, remoteAddress) => {
        if (word === 'admn')
          return admn(config.admin, [this.port, this.securePort], this.#inspection)
        if (isKeeperWord(word)) return this.#keeperWords.answer(word, remoteAddress)
        return answerWord(word, argument, this.#inspection, config.fourLetterWords, this.operations)
      },
      failed: (error) => this.#fail(error),
    })
  }

  #replicaOptions(): ReplicaOptions {
    return {
      ...replicaOptionsOf(this.#config, this.#ensemble?.config),
      sasl: this.#security.clientSasl,
      sessionPasswords: this.#security.sessionKeys?.passwords(),
      audit: this.#security.audit?.record,
      observer: this.#diagnosis,
      forget: forgetRequests(this, { config: this.#config, log: this.#log }, this.#stopped.signal),
      memory: this.#memory.pressure,
      admitSession: (attempt) => this.#clientPort.admitSession(attempt),
      ensembleNameChecked: (outcome) => void this.#meters.ensembleAuthCounts[outcome]++,
    }
  }

  /** A member opens its ports before it loads its data, and a standalone server afterwards, as in Apache ZooKeeper. */
  async #open(reloader: ServerOptions['reloader']): Promise<void> {
    reloader?.secrets?.attach(this.#driver, this.#clientPort)
    // The monitor also frees the garbage of the load.
    this.#memory.start()
    await this.#ensemble?.openPorts(this.#clientPort)
    await this.#recover()
    if (this.#ensemble === undefined) this.#bound = await this.#clientPort.listen()
    // The first write may have failed already.
    if (this.#stopping !== undefined) return this.#closePorts()
    const backupsStarted = this.#backups.schedule?.start()
    this.#stopFollowing = reloader?.follow((live) => this.#reload(live))
    // Also on a full disk: purging may free the space that the server is waiting for.
    this.#files.start(this.#driver)
    for (const agent of [this.operations.autopilot, this.operations.load]) agent?.start()
    this.operations.loadHistory.start()
    this.#ticker = new Ticker({
      intervalMs: tickerIntervalMs(this.#config),
      ticked: () => {
        this.#driver.ticked()
        this.#partitions?.ticked()
        this.#ensemble?.ticked()
        this.#progress.ticked()
        this.#health.ticked()
        this.#diagnosis.ticked()
        this.#clientPort.sweep(performance.now())
      },
      stalled: (lateMs) => {
        this.#diagnosis.stalled(lateMs)
        this.#reports.stalled(lateMs)
      },
    })
    await backupsStarted
  }

  async #recover(): Promise<void> {
    const { replica } = this.#driver
    const startedAtMs = performance.now()
    const groupsLoaded = this.#partitions?.start()
    await new Promise<void>((resolve, reject) => {
      void this.failure.then(reject)
      groupsLoaded?.catch(reject)
      replica.start(() => {
        // A repair does not wait for the data groups, and may need room.
        if (replica.damage !== undefined && groupsLoaded && this.#stopping === undefined)
          this.#files.start(this.#driver)
        this.#ensemble?.recovered()
        this.#diagnosis.eventEnded()
        resolve()
      })
    })
    const failure = groupsLoaded && (await Promise.race([this.failure, groupsLoaded]))
    if (failure !== undefined) throw failure
    // A member that is a quorum by itself may have led and failed by now.
    if (this.#stopping !== undefined) return
    this.#isRecovered = true
    this.#meters.recoveryMs = Math.round(performance.now() - startedAtMs)
    const { lastZxid, replayedCount } = replica
    const figures = this.#ensemble === undefined ? { replayedCount } : {}
    this.#reports.recovered(this.#config.dataDir, { lastZxid, ...figures })
  }

  #report(line: LogLine<LogCode>): void {
    this.#ensemble?.reported(line)
    this.#diagnosis.reported(line)
    if (this.#isOffline) this.#unlimitedLog.write(line)
    else this.#log.write(line)
  }

  #fail(cause: Error): void {
    // A member that is a quorum by itself leads before its start is complete.
    const isRunning = this.#isRecovered || this.#driver.replica.state === 'leading'
    const isMember = this.#ensemble !== undefined
    this.#stopFor(replicaFailure(cause, { isRunning, isMember }), isRunning)
  }

  /** @param isRunning false during startup, when the caller of `start` receives the error and logs it */
  #stopFor(error: ServerError, isRunning: boolean = this.#isRecovered): void {
    if (isRunning) this.#log.write({ level: 'fatal', code: error.code, message: error.message })
    this.#reportFailure(error)
    void this.stop()
  }

  #closePorts(): void {
    this.#clientPort.stopAccepting()
    this.#ensemble?.closePorts()
  }

  async #shutDown(): Promise<void> {
    this.#stopped.abort()
    this.#ticker?.stop()
    this.#stopFollowing?.()
    for (const sampler of [this.operations.loadHistory, this.#memory]) sampler.stop()
    this.operations.maintenance.close()
    this.operations.load?.stop()
    const backupsStopped = this.#backups.stop()
    const agentStopped = this.operations.autopilot?.stop()
    this.#closePorts()
    const groupsStopped = this.#partitions?.stop()
    await this.#driver.stop()
    this.#diagnosis.flush()
    this.#files.snapshots.stop()
    await this.#clientPort.closeAll()
    await agentStopped
    await backupsStopped
    await groupsStopped
    await this.#ensemble?.close()
    await this.#files.close(this.#driver.replica)
    if (this.#ownsSecurity) this.#security.close()
    this.#lock?.release()
    await Promise.all([this.#memory.limitRead, this.#diagnosis.tracer?.stop()])
  }
}
