/**
 * The files of one stopped server during a conversion. Each step can be repeated after a crash.
 *
 * 1. The record exists before the marker `converting` is written, and until after it is replaced. Quorate refuses to start with
 *    either; Apache ZooKeeper and Quorate 0.1.0 notice only the marker.
 * 2. The conversion is in progress only while both exist. With a record alone, the server may have run since, so its data is left as it is.
 * 3. The data groups of a partitioned server have no record or marker of their own, because they start only after the root group's check.
 */
import { randomBytes } from 'node:crypto'
import type { Disk } from '@quorate/log/disk/disk'
import {
  groupsDirectory,
  readPartitionMarker,
  writePartitionMarker,
} from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import {
  conversionFileName,
  readEngineMarker,
  readStoredEngine,
  writeEngineMarker,
} from '@quorate/server/storage/data-engine'
import { type DirectoryTree, GroupDirectories } from '@quorate/server/storage/group-directories'
import { checkRecoveryFinished } from '@quorate/server/storage/partition-check'
import { ReplicaFiles, writeJson } from '../commit/replica-files.ts'
import {
  copyLedger,
  type LedgerFiles,
  placesOfGroup,
  settleLedger,
} from '../history/ledger-files.ts'
import type { StoppedServer } from '../servers/stopped-servers.ts'
import type { Memberships } from '../servers/stored-config.ts'
import {
  type ConversionRecord,
  type Decision,
  type GroupDecision,
  type LedgerDecision,
  type PartitionDecision,
  type PartitionReport,
  readRecord,
  recordPath,
  type ReplicaReport,
  type Roster,
  type ServerReport,
} from './conversion-files.ts'
import { type ConversionRequest, holds, rosterText } from './conversion-plan.ts'
import { contradiction, ConvertError } from './convert-error.ts'
import { LayoutTrace } from './layout-trace.ts'
import { isPending, surveyReplica } from './replica-survey.ts'

/** A server as its configuration describes it. */
export interface ConfiguredServer extends StoppedServer, Memberships {
  readonly serverId: number
  /** Undefined if the data directory was named. */
  readonly configFile: string | undefined
  readonly isReconfigEnabled: boolean
  /** Lists its data groups. Default: on the real file system. */
  readonly directoryTree?: DirectoryTree
}

export class LocalServer {
  readonly configured: ConfiguredServer
  /** Findings about its files that the operator should see. */
  notices: readonly string[] = []
  readonly #disk: Disk
  readonly #root: ReplicaFiles
  readonly #groups: GroupDirectories
  #record: ConversionRecord | undefined

  /** Only reads. @throws ConvertError CONVERT_SERVER_UNUSABLE */
  constructor(disk: Disk, configured: ConfiguredServer) {
    this.configured = configured
    this.#disk = disk
    this.#root = new ReplicaFiles(disk, configured)
    this.#groups = new GroupDirectories(disk, configured, configured.directoryTree)
    this.#reading(() => checkRecoveryFinished(disk, configured.dataDir))
    const record = readRecord(disk, configured.dataDir)
    if (this.#reading(() => readEngineMarker(disk, configured.dataDir)) !== 'converting') return
    if (record === undefined)
      throw this.#unusable(`it is marked as being converted, but ${conversionFileName} is missing`)
    if (record.report.serverId !== configured.serverId)
      throw this.#unusable(`its ${conversionFileName} belongs to server ${record.report.serverId}`)
    this.#record = record
  }

  get id(): number {
    return this.configured.serverId
  }

  /** The progress of this server's conversion. Undefined unless one is in progress. */
  get record(): ConversionRecord | undefined {
    return this.#record
  }

  /** The server's consensus engine, or undefined if it has no data. Valid only while no conversion is in progress. */
  get engine(): ConsensusName | undefined {
    return this.#reading(() => readStoredEngine(this.#disk, this.configured).engine)
  }

  /** The server's consensus ID. Valid only while no conversion is in progress. */
  get clusterId(): string | undefined {
    const { hardState } = this.#reading(() => readStoredEngine(this.#disk, this.configured))
    return hardState?.standing === 'member' ? hardState.clusterId : undefined
  }

  /** Reads the server's whole ledger. Valid only while no conversion is in progress. */
  survey({ to, without }: ConversionRequest): ServerReport {
    const { configured } = this
    const marker = this.#reading(() => readPartitionMarker(this.#disk, configured.dataDir))
    const trace = marker && new LayoutTrace()
    const root = this.#reading(() => surveyReplica(this.#disk, configured, configured, trace))
    this.#checkNoReconfiguration(root.logged)
    this.notices = root.notices
    const replicas = this.#reading(() => this.#groups.stored()).map((it) => this.#surveyGroup(it))
    if (marker === undefined && replicas.length > 0)
      throw this.#unusable(
        `${groupsDirectory(configured.dataDir)} holds data groups, but version-2 is not partitioned`,
      )
    const partitions: PartitionReport | undefined = trace && {
      patterns: marker.patterns,
      layoutId: trace.layoutId,
      foundedGroups: trace.foundedGroups,
      replicas,
    }
    return {
      format: partitions === undefined ? 1 : 2,
      serverId: this.id,
      token: randomBytes(8).toString('hex'),
      to,
      ...rosterOf(configured.committed),
      without,
      ...root.report,
      partitions,
    }
  }

  #surveyGroup(group: number): ReplicaReport {
    return this.#reading(() => {
      const committed = this.#groups.membershipOf(group)
      const memberships = { committed, lastSeen: committed }
      const { places } = this.#replica(group)
      const { report, logged, notices } = surveyReplica(this.#disk, places, memberships)
      this.notices = [...this.notices, ...notices.map((notice) => `group ${group}: ${notice}`)]
      const membership = (logged ?? committed).text
      return { group, layoutId: this.#groups.layoutIdOf(group), membership, ...report }
    })
  }

  /** @param report undefined if an earlier run has frozen the server */
  freeze(report: ServerReport | undefined, command: string): void {
    if (report === undefined) return this.#root.syncNames()
    settleLedger(this.#disk, this.configured)
    for (const { group } of report.partitions?.replicas ?? [])
      settleLedger(this.#disk, this.#replica(group).places)
    const currentEpochBefore = this.#root.read('currentEpoch') ?? null
    this.#write({ phase: 'frozen', command, report, currentEpochBefore, decision: null })
    writeEngineMarker(this.#disk, this.configured.dataDir, 'converting', rethrow)
  }

  accept(decision: Decision): void {
    if (this.#record!.phase === 'frozen')
      this.#write({ ...this.#record!, phase: 'decided', decision })
  }

  /** @param source is called only for the groups whose chosen ledger this server lacks */
  install(source: (group: number, chosen: LedgerDecision) => LedgerFiles): void {
    const record = this.#record!
    if (record.phase === 'installed') return
    const { report } = record
    const decision = record.decision!
    const hosted = (decision.partitions?.groups ?? []).filter((it) => isMember(this.id, it))
    const replicaOf = (group: number): ReplicaReport | undefined =>
      report.partitions?.replicas.find((replica) => replica.group === group)
    const copies = [
      ...(report.lastZxid === decision.lastZxid ? [] : [{ ...decision, group: 0 }]),
      ...hosted.filter((chosen) => !holds(replicaOf(chosen.group), chosen)),
    ].map((chosen) => ({
      chosen,
      replica: this.#replica(chosen.group),
      files: source(chosen.group, chosen),
    }))
    if (record.phase === 'decided' && copies.length > 0) {
      for (const { chosen, replica } of copies)
        if (chosen.group === 0 || replicaOf(chosen.group) !== undefined)
          replica.moveLedgerAside(chosen.epoch)
      this.#write({ ...record, phase: 'cleared' })
    }
    for (const { replica, files } of copies) {
      copyLedger(this.#disk, files, replica.places)
      replica.resetLogMarker()
    }
    if (decision.partitions !== undefined) this.#installGroups(decision.partitions, hosted)
    this.#root.writeEngineState(report.to, decision.epoch, storedClusterId(report.to, decision))
    this.#write({ ...record, phase: 'installed' })
  }

  #installGroups(
    { patterns, layoutId }: PartitionDecision,
    hosted: readonly GroupDecision[],
  ): void {
    const { to, partitions } = this.#record!.report
    if (partitions === undefined)
      writePartitionMarker(this.#disk, this.configured, { patterns, serverId: this.id }, rethrow)
    for (const { group, epoch, clusterId, membership } of hosted) {
      this.#replica(group).writeEngineState(to, epoch, clusterId)
      this.#replica(group).writeCurrentEpoch(to, epoch)
      this.#groups.describe(group, { layoutId, membership: parseMembership(membership) }, rethrow)
    }
    // The server starts an empty replica instead, if the root group assigns one to it.
    for (const { group } of partitions?.replicas ?? [])
      if (hosted.every((each) => each.group !== group)) this.#groups.markDeleting(group, rethrow)
  }

  /** Lets the server start with the new engine. */
  release(): void {
    const { report, decision } = this.#record!
    this.#root.writeCurrentEpoch(report.to, decision!.epoch)
    this.removeRecord()
  }

  /** Aborts the conversion of this server, so that it can start with its old engine. */
  thaw(): void {
    const before = this.#record!.currentEpochBefore
    if (before === null) this.#root.remove('currentEpoch')
    else this.#root.write('currentEpoch', before)
    this.removeRecord()
  }

  /** Deletes `conversion.json`. Call it only when `currentEpoch` does not hold the marker `converting`. */
  removeRecord(): void {
    this.#record = undefined
    if (!this.#root.has(conversionFileName)) return
    this.#root.remove('currentEpoch.tmp')
    this.#root.remove(conversionFileName)
  }

  #replica(group: number): ReplicaFiles {
    return new ReplicaFiles(this.#disk, placesOfGroup(this.configured, group))
  }

  /** The new engines use other rules for a change that is in progress, so it must be resolved by the engine that began it. */
  #checkNoReconfiguration(logged: Membership | undefined): void {
    const { committed, lastSeen, isReconfigEnabled } = this.configured
    const pending = isPending(lastSeen, committed) ? lastSeen : logged
    if (!isReconfigEnabled || pending === undefined) return
    throw contradiction(
      `Server ${this.id} has an unfinished reconfiguration to the ${rosterText(rosterOf(pending))}. Run the ensemble until the change has completed, then stop it and try again.`,
    )
  }

  #write(fields: Omit<ConversionRecord, 'format'>): void {
    const format = fields.decision?.partitions === undefined ? fields.report.format : 2
    const record = { ...fields, format }
    writeJson(this.#disk, recordPath(this.configured.dataDir), record)
    this.#record = record
  }

  #reading<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      throw this.#unusable((error as Error).message, error)
    }
  }

  #unusable(problem: string, cause?: unknown): ConvertError {
    return new ConvertError(
      'CONVERT_SERVER_UNUSABLE',
      `The data of server ${this.id} in ${this.configured.dataDir} cannot be used: ${problem.replace(/\.$/, '')}. Start it beside a quorum so that it repairs itself, run "quorate accept-loss" on it, or leave it out with --without ${this.id}.`,
      { cause },
    )
  }
}

/** The consensus ID to store. Undefined for Zab, and for an ensemble without data, whose first leader creates the ID. */
export function storedClusterId(engine: ConsensusName, decision: Decision): string | undefined {
  return engine === 'zab' || decision.lastZxid === 0 ? undefined : decision.clusterId
}

export function isMember(serverId: number, { membership }: GroupDecision): boolean {
  return parseMembership(membership).memberById.has(serverId)
}

export function rosterOf({ memberById }: Membership): Roster {
  const ids = [...memberById.keys()].toSorted((a, b) => a - b)
  return {
    voters: ids.filter((id) => memberById.get(id)!.isVoter),
    observers: ids.filter((id) => !memberById.get(id)!.isVoter),
  }
}
