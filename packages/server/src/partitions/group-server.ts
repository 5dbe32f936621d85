/** Runs one replica of a data group with the same driver and files as the root group's. Its owner provides all links. */
import { assignLive, type LiveConfig } from '@quorate/config/reload/live-config'
import type {
  Dialling,
  DialListener,
  PeerLink,
  PeerLinkListener,
} from '@quorate/consensus/engine/peer-link'
import { GroupReplica } from '@quorate/partition/hosting/group-replica'
import type { LinkKind } from '@quorate/partition/hosting/local-replicas'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { ServerDriver } from '@quorate/replica/composition/server-driver'
import type { ServerReplicaParts } from '@quorate/replica/composition/server-replica'
import type { EnsembleParts } from '@quorate/replica/member/ensemble-deployment'
import type { TxnTracer } from '../core/tracer.ts'
import { isDiskFull } from '../disk/disk-full.ts'
import { TermRecord } from '../ensemble/term-record.ts'
import { monotonicMs, Ticker } from '../event-loop/timers.ts'
import { hasMetDamage } from '../lifecycle/damage-restarts.ts'
import { runningFailure, ServerError } from '../lifecycle/server-error.ts'
import { replicaOptionsOf, tickerIntervalMs } from '../lifecycle/server-options.ts'
import { RateLimitedLog } from '../logging/rate-limited-log.ts'
import type { LogSink } from '../logging/server-log.ts'
import { ServerReports } from '../logging/server-reports.ts'
import type { Machine } from '../machine.ts'
import type { FileMembershipStore } from '../membership-store/file-membership-store.ts'
import { memoryBudgetOf } from '../memory/memory-budget.ts'
import { SharedPressure } from '../memory/shared-pressure.ts'
import { DigestSamples, ObservedLedger } from '../monitoring/digest-samples.ts'
import { groupFiguresOf } from '../monitoring/group-figures.ts'
import { ServerMeters } from '../monitoring/server-meters.ts'
import { termObservers } from '../monitoring/term-observers.ts'
import { ReplicaDriver } from '../replica-driver.ts'
import { claimEngine } from '../storage/engine-check.ts'
import { writeLayoutId } from '../storage/group-directories.ts'
import { recoveryFailed } from '../storage/recovery-failure.ts'
import { ReplicaFiles } from '../storage/replica-files.ts'
import { openMemberships, writeFirstMembership } from './group-memberships.ts'
import type { GroupReport, GroupSetup } from './group-messages.ts'

export interface GroupOwner {
  readonly machine: Machine
  report(report: GroupReport): void
  /** Connects to the group's replica on another server. The events of the attempt and of its link must run within `enter`. */
  dial(kind: LinkKind, serverId: number, listener: DialListener): Dialling
}

/** What the features of a data group are built from. */
export interface GroupParts {
  readonly setup: GroupSetup
  readonly log: LogSink
  readonly pressure: SharedPressure
  readonly report: (report: GroupReport) => void
}

/** The steps are those of a server's `Feature`. */
export interface GroupFeatures {
  /** Undefined unless tracing is on. */
  readonly tracer: TxnTracer | undefined
  opening(): void
  ticked(): void
  stop(): void
}

export type OpenGroupFeatures = (parts: GroupParts) => Promise<GroupFeatures>

export class GroupServer {
  readonly #setup: GroupSetup
  readonly #owner: GroupOwner
  readonly #meters = new ServerMeters(monotonicMs())
  readonly #digests = new DigestSamples()
  readonly #log: LogSink
  readonly #pressure: SharedPressure
  readonly #features: GroupFeatures
  readonly #reports: ServerReports
  readonly #files: ReplicaFiles
  /** Undefined on a standalone server. */
  readonly #memberships: FileMembershipStore | undefined
  readonly #terms: TermRecord | undefined
  readonly #driver: ReplicaDriver
  #group!: GroupReplica
  #ticker: Ticker | undefined
  #isRecovered = false
  #isStopping = false

  /** Resolves with undefined if it fails. Every outcome is reported to the owner, and the last report is `stopped`. */
  static async open(
    setup: GroupSetup,
    owner: GroupOwner,
    openFeatures: OpenGroupFeatures,
  ): Promise<GroupServer | undefined> {
    const { config, ensemble, firstMembership } = setup
    try {
      const disk = owner.machine.openDisk({ chooseSyncMode: () => 'threaded' })
      if (firstMembership !== undefined) {
        await writeLayoutId(disk, config.dataDir, setup.layoutId)
        await writeFirstMembership(disk, config.dataDir, firstMembership)
      }
      await claimEngine(disk, { ...config, ensemble })
      const parts = partsOf(setup, owner)
      return new GroupServer(parts, owner, await openFeatures(parts))
    } catch (error) {
      owner.report(failureOf(error instanceof ServerError ? error : recoveryFailed(error)))
      owner.report({ type: 'stopped' })
      return undefined
    }
  }

  private constructor(parts: GroupParts, owner: GroupOwner, features: GroupFeatures) {
    const { setup, log } = parts
    const { config, ensemble } = setup
    const meters = this.#meters
    const reports = new ServerReports({ log, meters, config })
    this.#setup = setup
    this.#owner = owner
    this.#log = log
    this.#pressure = parts.pressure
    this.#features = features
    this.#reports = reports
    this.#files = new ReplicaFiles({
      config,
      machine: owner.machine,
      log,
      meters,
      reports,
      spaceSums: setup.spaceSums,
      chooseSyncMode: () => 'threaded',
      synced: (durationMs) => reports.synced(durationMs),
    })
    this.#memberships =
      ensemble &&
      openMemberships({
        disk: this.#files.snapshots.disk,
        directory: config.dataDir,
        serverId: ensemble.engine.serverId,
        log,
      })
    const replica = (): ReplicaDriver['replica'] => this.#driver.replica
    this.#terms = ensemble && new TermRecord({ serverId: ensemble.engine.serverId, log, replica })
    this.#driver = this.#newDriver(features.tracer)
  }

  /** Runs an event of the replica, unless the replica has stopped. */
  enter(event: () => void): void {
    this.#driver.enter(event)
  }

  /** Call it within {@link enter}. */
  accept(kind: LinkKind, link: PeerLink): PeerLinkListener {
    return this.#group.accept(kind, link)
  }

  reload(live: LiveConfig): void {
    assignLive(this.#setup.config, live)
    this.#files.reloaded(this.#setup.config, this.#driver.replica)
  }

  archived(zxid: Zxid): void {
    this.#files.space.archivedZxid = () => zxid
  }

  #newDriver(timer: TxnTracer | undefined): ReplicaDriver {
    const { group, patterns, config } = this.#setup
    const terms = this.#terms
    const write: LogSink['write'] = (line) => {
      if (line.code === 'LEARNER_SYNC') terms?.meters.learnerSynchronised(line.fields?.['kind'])
      this.#log.write(line)
    }
    return new ReplicaDriver({
      ...this.#files.driverOptions({ write }),
      replica: (driver) => this.#replicaParts(driver),
      compose: (parts) => {
        this.#group = new GroupReplica({ group, patterns: new UnitPatterns(patterns), parts })
        return this.#group.replica
      },
      ledgerObserver: new ObservedLedger({
        digests: config.digestEnabled ? this.#digests : undefined,
        ensemble: terms,
        timer,
      }),
      termObserver: termObservers(terms, timer),
      eventEnded: () => this.#isRecovered && terms?.meters.observe(this.#driver.replica.state),
      failed: (error) => this.#fail(error),
    })
  }

  #replicaParts(driver: ServerDriver): ServerReplicaParts {
    const { config, ensemble, isAudited } = this.#setup
    return {
      driver,
      options: {
        ...replicaOptionsOf(config),
        ...(ensemble && { serverId: ensemble.engine.serverId }),
        memory: this.#pressure,
        audit: isAudited ? (events) => this.#owner.report({ type: 'audit', events }) : undefined,
      },
      storage: this.#files.storage,
      ensemble: ensemble && { ...ensemble, isReadOnlyModeEnabled: false, peers: this.#peers() },
    }
  }

  #peers(): EnsembleParts['peers'] {
    const memberships = this.#memberships!
    return {
      memberships,
      membershipWrites: memberships.writes,
      dial: (port, serverId, listener) =>
        this.#owner.dial(port === 'election' ? port : 'quorum', serverId, listener),
      dialChanges: (serverId, listener) => this.#owner.dial('changes', serverId, listener),
    }
  }

  start(): void {
    const { config } = this.#setup
    const { replica } = this.#driver
    const startedAtMs = performance.now()
    this.#features.opening()
    replica.start(() => {
      if (this.#isStopping) return
      this.#isRecovered = true
      this.#meters.recoveryMs = Math.round(performance.now() - startedAtMs)
      this.#reports.recovered(config.dataDir, { lastZxid: replica.lastZxid })
      this.#files.start(this.#driver)
      this.#ticker = new Ticker({
        intervalMs: tickerIntervalMs(config),
        ticked: () => {
          this.#features.ticked()
          this.#driver.ticked()
          this.enter(() => this.#reportFigures())
        },
        stalled: (lateMs) => this.#reports.stalled(lateMs),
      })
      // The server notices a blocked thread by the age of its last report.
      this.#reportFigures()
      this.#owner.report({ type: 'loaded' })
    })
  }

  #reportFigures(): void {
    const { replica } = this.#driver
    const { config } = this.#setup
    const figures = groupFiguresOf({
      replica,
      isRoot: false,
      meters: this.#meters,
      terms: this.#terms,
      config,
    })
    this.#owner.report({ type: 'figures', figures, digests: this.#digests.take() })
  }

  #fail(cause: Error): void {
    const isRunning = this.#isRecovered || this.#driver.replica.state === 'leading'
    const isMember = this.#setup.ensemble !== undefined
    this.#owner.report(
      failureOf(isRunning ? runningFailure(cause, isMember) : recoveryFailed(cause)),
    )
    void this.stop()
  }

  async stop(): Promise<void> {
    if (this.#isStopping) return
    this.#isStopping = true
    this.#ticker?.stop()
    this.#features.stop()
    this.#driver.enter(() => this.#group.closeChannels())
    await this.#driver.stop()
    this.#files.snapshots.stop()
    const writes = this.#memberships?.writes
    if (writes !== undefined) await new Promise<void>((resolve) => writes.whenIdle(resolve))
    await this.#files.close(this.#driver.replica)
    this.#owner.report({ type: 'stopped' })
  }
}

function partsOf(setup: GroupSetup, owner: GroupOwner): GroupParts {
  const report = (it: GroupReport): void => owner.report(it)
  const log = new RateLimitedLog({ write: (line) => report({ type: 'log', line }) }, monotonicMs)
  const pressure = new SharedPressure(memoryBudgetOf(setup.config), setup.memorySlots)
  return { setup, log, pressure, report }
}

function failureOf(error: ServerError): GroupReport {
  const { code, exitCode, message } = error
  return {
    type: 'failed',
    failure: {
      code,
      exitCode,
      message,
      isDiskFull: isDiskFull(error),
      hasMetDamage: hasMetDamage(error),
    },
  }
}
