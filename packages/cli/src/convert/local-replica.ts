/** The files of one replica of a stopped server: its only one, or one group of a partitioned server. Each step can be repeated. */
import { type Disk, rethrow, versionDirectory, writeEpoch, writeFileAtomically } from '@quorate/log'
import { counterOf, epochOf } from '@quorate/protocol'
import {
  type ConsensusName,
  formatHardState,
  hardStateFileName,
  logMarkerPath,
  logMarkerText,
  memberHardState,
  type Membership,
  membershipInNode,
  readStoredEngine,
  writeEngineMarker,
} from '@quorate/server'
import { epochsOf, type HistoryPlaces, surveyTransactions } from '../recover/history-survey.ts'
import type { MembershipTrace } from '../recover/membership-trace.ts'
import type { HistoryReport } from './conversion-files.ts'
import { copyHistory, type HistoryFiles } from './history-files.ts'

export interface ReplicaSurvey {
  readonly report: HistoryReport
  /** The last reconfiguration in the history, if it is newer than the committed configuration. */
  readonly logged: Membership | undefined
  /** Findings about the files that the operator should see. */
  readonly notices: readonly string[]
}

/** The active configuration, and the one that was proposed last. */
export type Memberships = Readonly<Record<'committed' | 'lastSeen', Membership>>

/** Whether a reconfiguration has proposed the membership, and `committed` does not include it yet. */
export function isPending({ version }: Membership, committed: Membership): boolean {
  return version > committed.version && counterOf(version) !== 0
}

export class LocalReplica {
  readonly places: HistoryPlaces
  /** Its `version-2` in dataDir. */
  readonly directory: string
  readonly #disk: Disk

  constructor(disk: Disk, places: HistoryPlaces) {
    this.places = places
    this.directory = versionDirectory(places.dataDir)
    this.#disk = disk
  }

  /** Reads the whole history. @throws Error if a server would not start from it */
  survey({ committed, lastSeen }: Memberships, trace?: MembershipTrace): ReplicaSurvey {
    const history = surveyTransactions(this.#disk, this.places, trace)
    if (history.problem !== undefined) throw new Error(history.problem)
    const { lastZxid } = history
    const found = readStoredEngine(this.#disk, this.places)
    const { engine, hardState } = found
    const epochs = epochsOf(this.#disk, this.places, found, lastZxid)
    const logged = membershipInNode(history.membershipText)
    return {
      report: {
        from: engine ?? null,
        clusterId: hardState?.standing === 'member' ? hardState.clusterId : null,
        // A server that was catching up has transactions of a later epoch than it has stored, and all committed ones before them.
        historyEpoch: Math.max(epochs.currentEpoch, epochOf(lastZxid)),
        highestEpoch: Math.max(epochs.acceptedEpoch, epochOf(lastSeen.version)),
        lastZxid,
        lastTimeMs: history.lastTimeMs ?? null,
        isIntact: engine !== undefined && hardState?.standing !== 'joining',
      },
      logged: logged && isPending(logged, committed) ? logged : undefined,
      notices: lastZxid === 0 ? [] : history.notices,
    }
  }

  replaceHistory(source: HistoryFiles): void {
    copyHistory(this.#disk, source, this.places)
    const { dataDir, dataLogDir } = this.places
    const marker = Buffer.from(logMarkerText(dataLogDir, null, dataDir))
    writeFileAtomically(this.#disk, logMarkerPath(dataDir), marker, rethrow)
  }

  /** Writes all of the engine's state except `currentEpoch`. Without a consensus ID, the first leader creates one. */
  writeEngineState(engine: ConsensusName, epoch: number, clusterId: string | undefined): void {
    const [disk, directory] = [this.#disk, this.directory]
    if (engine === 'zab')
      writeEpoch(disk, directory, { name: 'acceptedEpoch', value: epoch }, rethrow)
    else removeFile(disk, directory, 'acceptedEpoch')
    if (engine === 'zab' || clusterId === undefined) removeFile(disk, directory, hardStateFileName)
    else {
      const text = formatHardState(memberHardState({ engine, clusterId, epoch }))
      writeFileAtomically(disk, `${directory}/${hardStateFileName}`, Buffer.from(text), rethrow)
    }
  }

  writeCurrentEpoch(engine: ConsensusName, epoch: number): void {
    if (engine === 'zab')
      writeEpoch(this.#disk, this.directory, { name: 'currentEpoch', value: epoch }, rethrow)
    else writeEngineMarker(this.#disk, this.places.dataDir, engine, rethrow)
  }
}

/** Durably, and also if an interrupted run has removed it already. */
export function removeFile(disk: Disk, directory: string, name: string): void {
  if (disk.list(directory).includes(name)) disk.remove(`${directory}/${name}`)
  disk.syncNames(directory, rethrow)
}
