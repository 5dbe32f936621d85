/** Notices that a running replica's files have been deleted. While its directories do not change, a look costs one `stat` for each. */
import { stat } from 'node:fs/promises'
import type { ServerConfig } from '@quorate/config/server-config'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import { folderOf } from '@quorate/log/directory/file-kinds'
import type { FileUpkeep } from '@quorate/replica/persistence/damage/file-upkeep'
import { hasVanishedFile } from '@quorate/replica/persistence/damage/vanished-files'
import { readInBackground } from '../../disk/background-files.ts'
import { inPoolShare } from '../../disk/pool-shares.ts'
import type { SnapshotManager } from '../snapshot-manager.ts'
import { isStoredMode } from '../tree-stores.ts'
import type { ReplicaPlace } from './replica-place.ts'

export interface WatchParts {
  readonly config: ServerConfig
  readonly upkeep: FileUpkeep
  readonly snapshots: Pick<SnapshotManager, 'isStoreDeleted'>
  readonly place: ReplicaPlace
}

export class FileWatch {
  readonly #parts: WatchParts
  readonly #folders: readonly string[]
  #earlier: { readonly version: string; readonly logs: readonly DataFile[] } | undefined
  /** The state of the folders at the last look. */
  #seen = ''
  /** Timestamps are coarse, so a state counts as examined only once it has lasted from one look to the next. */
  #examined = ''

  constructor(parts: WatchParts) {
    const { dataDir, dataLogDir } = parts.config
    const stores = isStoredMode(parts.config) ? [folderOf('otherStore', dataDir)] : []
    const versions = [dataDir, dataLogDir].map(versionDirectory)
    this.#parts = parts
    this.#folders = [...new Set([dataDir, ...versions, ...stores])]
  }

  /** Resolves with whether files have vanished since the last look. @throws if a directory cannot be read */
  async look(): Promise<boolean> {
    const { upkeep, place, snapshots } = this.#parts
    const version = this.#version
    if (version === undefined) return false
    let state = ''
    // One call at a time, so that a stalled volume holds only one thread.
    for (const folder of this.#folders) state += `${await stateOf(folder)},`
    if (state === this.#examined) return false
    const { durableZxid, backgroundFiles } = upkeep.ledger
    const openLog = upkeep.log.openPath
    const { disk, dataDirectory, logDirectory } = backgroundFiles
    const isInPlace = (await place.isIntact()) && !(await snapshots.isStoreDeleted())
    let hasLoss = !isInPlace
    if (isInPlace) {
      const logs = await readInBackground(disk, (view) => listLogs(view, logDirectory))
      const [snapshot] = await readInBackground(disk, (view) => listSnapshots(view, dataDirectory))
      if (openLog !== upkeep.log.openPath) return false
      const earlierLogs = this.#earlier?.version === version ? this.#earlier.logs : []
      const snapshotZxid = snapshot?.zxid
      hasLoss = hasVanishedFile({ snapshotZxid, logs, earlierLogs, openLog, durableZxid })
      this.#earlier = { version, logs }
      await place.readFiles()
    }
    if (version !== this.#version) return false
    if (hasLoss || state === this.#seen) this.#examined = state
    this.#seen = state
    return hasLoss
  }

  /** While it stays the same, the server itself removes no file that a restart needs. Undefined while it may, or needs none. */
  get #version(): string | undefined {
    const { revision, ledger } = this.#parts.upkeep
    if (revision === undefined || ledger.repair.damage !== undefined) return undefined
    return `${revision} ${ledger.repair.count}`
  }
}

function stateOf(folder: string): Promise<string> {
  return inPoolShare(() => stat(folder, { bigint: true })).then(
    ({ dev, ino, ctimeNs }) => `${dev} ${ino} ${ctimeNs}`,
    () => 'missing',
  )
}
