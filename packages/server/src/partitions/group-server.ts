/** Runs one replica of a data group with the same driver and files as the root group's. It has no sockets: all links use the pipe. */
import type { MessagePort } from 'node:worker_threads'
import type { Dialling, DialListener, LogCode } from '@quorate/consensus'
import { GroupReplica, type LinkKind, UnitPatterns } from '@quorate/partition'
import type { EnsembleParts, ServerDriver, ServerReplicaParts } from '@quorate/replica'
import { isDiskFull } from '../disk/disk-full.ts'
import { TermRecord } from '../ensemble/term-record.ts'
import { monotonicMs, Ticker } from '../event-loop/timers.ts'
import { runningFailure, ServerError } from '../lifecycle/server-error.ts'
import { replicaOptionsOf, tickerIntervalMs } from '../lifecycle/server-options.ts'
import { RateLimitedLog } from '../logging/rate-limited-log.ts'
import type { LogSink } from '../logging/server-log.ts'
import { ServerReports } from '../logging/server-reports.ts'
import type { Machine } from '../machine.ts'
import type { FileMembershipStore } from '../membership-store/file-membership-store.ts'
import { ServerMeters } from '../monitoring/server-meters.ts'
import { ReplicaDriver } from '../replica-driver.ts'
import { claimEngine } from '../storage/engine-check.ts'
import { writeLayoutId } from '../storage/group-directories.ts'
import { recoveryFailed } from '../storage/recovered-tree.ts'
import { ReplicaFiles } from '../storage/replica-files.ts'
import { openMemberships, writeFirstMembership } from './group-memberships.ts'
import type { FromGroup, GroupSetup, ToGroup } from './group-messages.ts'
import { ThreadPipe } from './pipe/thread-pipe.ts'

export class GroupServer {
  readonly #setup: GroupSetup
  readonly #port: MessagePort
  readonly #meters = new ServerMeters(monotonicMs())
  readonly #log: LogSink<LogCode>
  readonly #reports: ServerReports
  readonly #files: ReplicaFiles
  /** Undefined on a standalone server. */
  readonly #memberships: FileMembershipStore | undefined
  readonly #driver: ReplicaDriver
  readonly #pipe: ThreadPipe<ToGroup, FromGroup>
  readonly #dials: GroupDials
  #group!: GroupReplica
  #ticker: Ticker | undefined
  #isRecovered = false
  #isStopping = false

  /** Starts the group. Every outcome is reported through the port, and the last message is `stopped`. */
  static async run(setup: GroupSetup, port: MessagePort, machine: Machine): Promise<void> {
    const { config, ensemble, firstMembership } = setup
    let server: GroupServer
    try {
      const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
      if (firstMembership !== undefined) {
        await writeLayoutId(disk, config.dataDir, setup.layoutId)
        await writeFirstMembership(disk, config.dataDir, firstMembership)
      }
      await claimEngine(disk, { ...config, ensemble })
      server = new GroupServer(setup, port, machine)
    } catch (error) {
      port.postMessage(failureOf(error instanceof ServerError ? error : recoveryFailed(error)))
      return port.postMessage({ type: 'stopped' } satisfies FromGroup)
    }
    server.#start()
  }

  private constructor(setup: GroupSetup, port: MessagePort, machine: Machine) {
    const { config, ensemble } = setup
    const meters = this.#meters
    this.#setup = setup
    this.#port = port
    const log = new RateLimitedLog(
      { write: (line) => this.#post({ type: 'log', line }) },
      monotonicMs,
    )
    const reports = new ServerReports({ log, meters, fsyncWarningMs: config.fsyncWarningMs })
    this.#log = log
    this.#reports = reports
    this.#files = new ReplicaFiles({
      config,
      machine,
      log,
      meters,
      reports,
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
    this.#driver = this.#newDriver()
    const enter = (event: () => void): void => this.#driver.enter(event)
    this.#pipe = new ThreadPipe({ port, enter, received: (message) => this.#received(message) })
    this.#dials = new GroupDials(this.#pipe, enter)
  }

  #newDriver(): ReplicaDriver {
    const { group, patterns, ensemble } = this.#setup
    const log = this.#log
    const replica = (): ReplicaDriver['replica'] => this.#driver.replica
    return new ReplicaDriver({
      ...this.#files.driverOptions(log),
      replica: (driver) => this.#replicaParts(driver),
      compose: (parts) => {
        this.#group = new GroupReplica({ group, patterns: new UnitPatterns(patterns), parts })
        return this.#group.replica
      },
      termObserver:
        ensemble && new TermRecord({ serverId: ensemble.engine.serverId, log, replica }),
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
        audit: isAudited ? (events) => this.#pipe.send({ type: 'audit', events }) : undefined,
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
        this.#dials.dial(port === 'election' ? port : 'quorum', serverId, listener),
    }
  }

  #start(): void {
    const { config } = this.#setup
    const { replica } = this.#driver
    const startedAtMs = performance.now()
    replica.start(() => {
      if (this.#isStopping) return
      this.#isRecovered = true
      this.#meters.recoveryMs = Math.round(performance.now() - startedAtMs)
      this.#reports.recovered(config.dataDir, { lastZxid: replica.lastZxid })
      this.#files.snapshots.startPurging()
      this.#ticker = new Ticker({
        intervalMs: tickerIntervalMs(config),
        ticked: () => this.#driver.ticked(),
        stalled: (lateMs) => this.#reports.stalled(lateMs),
      })
      this.#pipe.send({ type: 'loaded' })
    })
  }

  #received(message: ToGroup): void {
    if (message.type === 'stop') return void this.#stop()
    if (message.type === 'opened') return this.#dials.opened(message.linkId)
    if (message.type === 'unreachable') return this.#dials.failed(message.linkId, message.reason)
    const link = this.#pipe.open(message.linkId)
    link.remoteAddress = message.remoteAddress
    link.mayClaim = (serverId) => serverId === message.serverId
    link.offer(() => this.#group.accept(message.kind, link))
  }

  /** For messages whose order with the bytes of links does not matter. They may be sent before the pipe exists. */
  #post(message: FromGroup): void {
    this.#port.postMessage(message)
  }

  #fail(cause: Error): void {
    const isRunning = this.#isRecovered || this.#driver.replica.state === 'leading'
    const isMember = this.#setup.ensemble !== undefined
    this.#post(failureOf(isRunning ? runningFailure(cause, isMember) : recoveryFailed(cause)))
    void this.#stop()
  }

  async #stop(): Promise<void> {
    if (this.#isStopping) return
    this.#isStopping = true
    this.#ticker?.stop()
    this.#driver.enter(() => this.#group.closeChannels())
    await this.#driver.stop()
    this.#files.snapshots.stop()
    const writes = this.#memberships?.writes
    if (writes !== undefined) await new Promise<void>((resolve) => writes.whenIdle(resolve))
    await this.#files.close(this.#driver.replica)
    this.#pipe.send({ type: 'stopped' })
  }
}

function failureOf(error: ServerError): FromGroup {
  const { code, exitCode, message } = error
  return { type: 'failed', failure: { code, exitCode, message, isDiskFull: isDiskFull(error) } }
}

/** The attempts of a data group's engine to connect to its peers. The main thread owns the sockets, and dials on the group's behalf. */
class GroupDials {
  readonly #pipe: ThreadPipe<ToGroup, FromGroup>
  readonly #enter: (event: () => void) => void
  readonly #listenerByLinkId = new Map<number, DialListener>()
  #lastLinkId = 0

  constructor(pipe: ThreadPipe<ToGroup, FromGroup>, enter: (event: () => void) => void) {
    this.#pipe = pipe
    this.#enter = enter
  }

  dial(kind: LinkKind, serverId: number, listener: DialListener): Dialling {
    const linkId = (this.#lastLinkId = (this.#lastLinkId + 2) >>> 0)
    this.#listenerByLinkId.set(linkId, listener)
    this.#pipe.send({ type: 'dial', linkId, kind, serverId })
    return {
      cancel: () => {
        if (this.#listenerByLinkId.delete(linkId)) this.#pipe.send({ type: 'cancel', linkId })
      },
    }
  }

  opened(linkId: number): void {
    const listener = this.#take(linkId)
    const link = this.#pipe.open(linkId)
    if (listener === undefined) link.close()
    else link.offer(() => listener.opened(link))
  }

  failed(linkId: number, reason: string): void {
    const listener = this.#take(linkId)
    this.#enter(() => listener?.failed(reason))
  }

  /** Undefined if the attempt was cancelled while the answer was on its way. */
  #take(linkId: number): DialListener | undefined {
    const listener = this.#listenerByLinkId.get(linkId)
    this.#listenerByLinkId.delete(linkId)
    return listener
  }
}
