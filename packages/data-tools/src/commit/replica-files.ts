/**
 * Changes the files of one replica of a stopped server: its only one, or one group of a partitioned server. Each change is durable when
 * it returns, and can be repeated after a crash. The disk must be a blocking one.
 */
import { basename, dirname } from 'node:path'
import { partitionGuardName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import { groupsDirectory, partitionMarkerName } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { type Entries, ledgerEntries, moveAside } from '@quorate/log/directory/ledger-aside'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import {
  formatHardState,
  type HardState,
  hardStateFileName,
  memberHardState,
} from '@quorate/consensus/engine/hard-state'
import { readSmallFile, writeEngineMarker } from '@quorate/server/storage/data-engine'
import { type Directories, logMarkerPath, logMarkerText } from '@quorate/server/storage/log-marker'

/** The folder in `version-2` that keeps the files which a commit into this epoch has replaced. */
export function replacedFolderName(epoch: number): string {
  return `replaced-${epoch}`
}

export class ReplicaFiles {
  readonly places: Directories
  /** Its `version-2` in dataDir. The names of files are relative to it. */
  readonly directory: string
  readonly #disk: Disk

  constructor(disk: Disk, places: Directories) {
    this.places = places
    this.directory = versionDirectory(places.dataDir)
    this.#disk = disk
  }

  has(name: string): boolean {
    return this.#disk.list(this.directory).includes(name)
  }

  read(name: string): string | undefined {
    return readSmallFile(this.#disk, this.directory, name)
  }

  write(name: string, text: string): void {
    writeText(this.#disk, `${this.directory}/${name}`, text)
  }

  remove(name: string): void {
    if (this.has(name)) this.#disk.remove(`${this.directory}/${name}`)
    this.syncNames()
  }

  /** A killed run may have renamed or removed files without making that durable. */
  syncNames(): void {
    this.#disk.syncNames(this.directory, rethrow)
  }

  moveLedgerAside(epoch: number): void {
    for (const entries of ledgerEntries(this.#disk, this.places)) this.moveAside(epoch, entries)
  }

  /** Moves the server's data groups, and the files that mark it as partitioned. */
  movePartitionsAside(epoch: number): void {
    for (const root of new Set([this.places.dataDir, this.places.dataLogDir])) {
      const from = versionDirectory(root)
      const groups = groupsDirectory(root)
      const hasGroups = this.#disk.list(groups).length > 0
      this.moveAside(epoch, { root, from: root, names: hasGroups ? [basename(groups)] : [] })
      const found = this.#disk.list(from)
      const names = [partitionMarkerName, partitionGuardName].filter((it) => found.includes(it))
      this.moveAside(epoch, { root, from, names })
    }
  }

  /** Each volume keeps its own files, in a subdirectory of its `version-2`. */
  moveAside(epoch: number, entries: Entries): void {
    moveAside(this.#disk, entries, `${versionDirectory(entries.root)}/${replacedFolderName(epoch)}`)
  }

  /** Without this, the first start with another ledger would warn that the old log is missing. */
  resetLogMarker(): void {
    const { dataDir, dataLogDir } = this.places
    writeText(this.#disk, logMarkerPath(dataDir), logMarkerText(dataLogDir, null, dataDir))
  }

  /** Writes all of the engine's state except `currentEpoch`. Without a consensus ID, the first leader creates one. */
  writeEngineState(engine: ConsensusName, epoch: number, clusterId?: string): void {
    if (engine === 'zab') this.write('acceptedEpoch', String(epoch))
    else this.remove('acceptedEpoch')
    if (engine === 'zab' || clusterId === undefined) this.remove(hardStateFileName)
    else this.writeHardState(memberHardState({ engine, clusterId, epoch }))
  }

  writeHardState(state: HardState): void {
    this.write(hardStateFileName, formatHardState(state))
  }

  /** Also replaces the marker with which a conversion or a restore blocks the server. */
  writeCurrentEpoch(engine: ConsensusName, epoch: number): void {
    if (engine === 'zab') this.write('currentEpoch', String(epoch))
    else writeEngineMarker(this.#disk, this.places.dataDir, engine, rethrow)
  }
}

/** Replaces a file atomically, and creates its directory if necessary. */
export function writeText(disk: Disk, path: string, text: string): void {
  disk.makeDirectory(dirname(path))
  writeFileAtomically(disk, path, Buffer.from(text), rethrow)
}

export function writeJson(disk: Disk, path: string, value: object): void {
  writeText(disk, path, `${JSON.stringify(value, undefined, 2)}\n`)
}
