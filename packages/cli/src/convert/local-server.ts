/**
 * The files of one stopped server during a conversion. Each step can be repeated after a crash.
 *
 * 1. The record exists before the marker `converting` is written, and until after it is replaced. Quorate refuses to start with
 *    either; Apache ZooKeeper and Quorate 0.1.0 notice only the marker.
 * 2. The conversion is in progress only while both exist. With a record alone, the server may have run since, so its data is left as it is.
 */
import { randomBytes } from 'node:crypto'
import {
  type Disk,
  isPartitioned,
  rethrow,
  versionDirectory,
  writeEpoch,
  writeFileAtomically,
} from '@quorate/log'
import { counterOf, epochOf, type Zxid } from '@quorate/protocol'
import {
  type ConsensusName,
  conversionFileName,
  formatHardState,
  hardStateFileName,
  memberHardState,
  type Membership,
  membershipInNode,
  readEngineMarker,
  readSmallFile,
  readStoredEngine,
  writeEngineMarker,
} from '@quorate/server'
import { epochsOf, type HistoryPlaces, surveyTransactions } from '../recover/history-survey.ts'
import {
  type ConversionRecord,
  type Decision,
  readRecord,
  recordPath,
  type Roster,
  type ServerReport,
  writeJson,
} from './conversion-files.ts'
import { contradiction, rosterText } from './conversion-plan.ts'
import type { Request } from './convert-arguments.ts'
import { ConvertError } from './convert-error.ts'
import { copyHistory, type HistoryFiles, moveHistoryAside, settleHistory } from './history-files.ts'

/** A server as its configuration describes it. */
export interface ConfiguredServer extends HistoryPlaces {
  readonly serverId: number
  readonly configFile: string
  /** The active configuration, and the one that was proposed last. */
  readonly committed: Membership
  readonly lastSeen: Membership
  readonly isReconfigEnabled: boolean
}

export class LocalServer {
  readonly configured: ConfiguredServer
  /** Findings about its files that the operator should see. */
  notices: readonly string[] = []
  readonly #disk: Disk
  readonly #directory: string
  #record: ConversionRecord | undefined

  /** Only reads. @throws ConvertError CONVERT_SERVER_UNUSABLE */
  constructor(disk: Disk, configured: ConfiguredServer) {
    this.configured = configured
    this.#disk = disk
    this.#directory = versionDirectory(configured.dataDir)
    if (this.#reading(() => isPartitioned(disk, configured.dataDir)))
      throw new ConvertError(
        'CONVERT_SERVER_UNUSABLE',
        `The data in ${configured.dataDir} is partitioned, and only its root group would be converted. Take a backup with "quorate backup", and restore it into an ensemble with the other engine.`,
      )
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

  /** The server's cluster ID. Valid only while no conversion is in progress. */
  get clusterId(): string | undefined {
    const { hardState } = this.#reading(() => readStoredEngine(this.#disk, this.configured))
    return hardState?.standing === 'member' ? hardState.clusterId : undefined
  }

  /** Reads the server's whole history. Valid only while no conversion is in progress. */
  survey({ to, without }: Request): ServerReport {
    const { configured } = this
    const history = surveyTransactions(this.#disk, configured)
    if (history.problem !== undefined) throw this.#unusable(history.problem)
    const { lastZxid } = history
    const found = this.#reading(() => readStoredEngine(this.#disk, configured))
    const epochs = this.#reading(() => epochsOf(this.#disk, configured, found, lastZxid))
    this.#checkNoReconfiguration(membershipInNode(history.membershipText))
    this.notices = lastZxid === 0 ? [] : history.notices
    return {
      format: 1,
      serverId: this.id,
      token: randomBytes(8).toString('hex'),
      from: found.engine ?? null,
      clusterId: this.clusterId ?? null,
      to,
      ...rosterOf(configured.committed),
      without,
      // A server that was catching up has transactions of a later epoch than it has stored, and all committed ones before them.
      historyEpoch: Math.max(epochs.currentEpoch, epochOf(lastZxid)),
      highestEpoch: Math.max(epochs.acceptedEpoch, epochOf(configured.lastSeen.version)),
      lastZxid,
      lastTimeMs: history.lastTimeMs ?? null,
      isIntact: found.engine !== undefined && found.hardState?.standing !== 'joining',
    }
  }

  freeze(report: ServerReport, command: string): void {
    settleHistory(this.#disk, this.configured)
    const currentEpochBefore = readSmallFile(this.#disk, this.#directory, 'currentEpoch') ?? null
    this.#write({ format: 1, phase: 'frozen', command, report, currentEpochBefore, decision: null })
    writeEngineMarker(this.#disk, this.configured.dataDir, 'converting', rethrow)
  }

  /** A killed run may have renamed files without making that durable, and other servers are about to rely on them. */
  syncNames(): void {
    this.#disk.syncNames(this.#directory, rethrow)
  }

  accept(decision: Decision): void {
    if (this.#record!.phase === 'frozen')
      this.#write({ ...this.#record!, phase: 'decided', decision })
  }

  /** @param source is called only if this server lacks the chosen history */
  install(source: () => HistoryFiles): void {
    const record = this.#record!
    if (record.phase === 'installed') return
    const decision = record.decision!
    if (record.report.lastZxid !== decision.lastZxid) {
      const files = source()
      if (record.phase === 'decided') {
        moveHistoryAside(this.#disk, this.configured, replacedFolderName(decision))
        this.#write({ ...record, phase: 'cleared' })
      }
      copyHistory(this.#disk, files, this.configured)
      this.#remove(this.configured.dataDir, 'quorate.lastlog')
    }
    this.#writeEngineState(record.report.to, decision)
    this.#write({ ...record, phase: 'installed' })
  }

  /** Lets the server start with the new engine. */
  release(): void {
    const { report, decision } = this.#record!
    if (report.to === 'zab') this.#writeEpoch('currentEpoch', decision!.epoch)
    else writeEngineMarker(this.#disk, this.configured.dataDir, report.to, rethrow)
    this.removeRecord()
  }

  /** Aborts the conversion of this server, so that it can start with its old engine. */
  thaw(): void {
    const before = this.#record!.currentEpochBefore
    if (before === null) this.#remove(this.#directory, 'currentEpoch')
    else this.#writeText('currentEpoch', before)
    this.removeRecord()
  }

  /** Deletes `conversion.json`. Call it only when `currentEpoch` does not hold the marker `converting`. */
  removeRecord(): void {
    this.#record = undefined
    if (!this.#disk.list(this.#directory).includes(conversionFileName)) return
    this.#remove(this.#directory, 'currentEpoch.tmp')
    this.#remove(this.#directory, conversionFileName)
  }

  #writeEngineState(engine: ConsensusName, decision: Decision): void {
    if (engine === 'zab') this.#writeEpoch('acceptedEpoch', decision.epoch)
    else this.#remove(this.#directory, 'acceptedEpoch')
    const clusterId = storedClusterId(engine, decision)
    if (engine === 'zab' || clusterId === undefined)
      this.#remove(this.#directory, hardStateFileName)
    else {
      const state = memberHardState({ engine, clusterId, epoch: decision.epoch })
      this.#writeText(hardStateFileName, formatHardState(state))
    }
  }

  /** The new engines use other rules for a change that is in progress, so it must be resolved by the engine that began it. */
  #checkNoReconfiguration(inHistory: Membership | undefined): void {
    const { committed, lastSeen, isReconfigEnabled } = this.configured
    const isPending = ({ version }: { readonly version: Zxid }): boolean =>
      version > committed.version && counterOf(version) !== 0
    const pending = [lastSeen, inHistory].find((one) => one !== undefined && isPending(one))
    if (!isReconfigEnabled || pending === undefined) return
    throw contradiction(
      `Server ${this.id} has an unfinished reconfiguration to the ${rosterText(rosterOf(pending))}. Run the ensemble until the change has completed, then stop it and try again.`,
    )
  }

  #write(record: ConversionRecord): void {
    writeJson(this.#disk, recordPath(this.configured.dataDir), record)
    this.#record = record
  }

  #writeEpoch(name: 'currentEpoch' | 'acceptedEpoch', value: number): void {
    writeEpoch(this.#disk, this.#directory, { name, value }, rethrow)
  }

  #writeText(name: string, text: string): void {
    writeFileAtomically(this.#disk, `${this.#directory}/${name}`, Buffer.from(text), rethrow)
  }

  #remove(directory: string, name: string): void {
    if (this.#disk.list(directory).includes(name)) this.#disk.remove(`${directory}/${name}`)
    this.#disk.syncNames(directory, rethrow)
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
      `The data of server ${this.id} in ${this.configured.dataDir} cannot be used: ${problem.replace(/\.$/, '')}. Repair its files, or leave it out with --without ${this.id}.`,
      { cause },
    )
  }
}

/** The cluster ID to store. Undefined for Zab, and for an ensemble without data, whose first leader creates the ID. */
export function storedClusterId(engine: ConsensusName, decision: Decision): string | undefined {
  return engine === 'zab' || decision.lastZxid === 0 ? undefined : decision.clusterId
}

/** The folder in `version-2` that keeps a history which was replaced. */
export function replacedFolderName({ epoch }: Decision): string {
  return `replaced-${epoch}`
}

function rosterOf({ memberById }: Membership): Roster {
  const ids = [...memberById.keys()].toSorted((a, b) => a - b)
  return {
    voters: ids.filter((id) => memberById.get(id)!.isVoter),
    observers: ids.filter((id) => !memberById.get(id)!.isVoter),
  }
}
