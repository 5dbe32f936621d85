/** Lists and measures the files of one replica, in the disk's background. */
import type { ServerConfig } from '@quorate/config'
import {
  type DataFile,
  type Disk,
  fileSize,
  listLogs,
  listSnapshots,
  type SnapshotFile,
  versionDirectory,
} from '@quorate/log'
import type { ServerReplica } from '@quorate/replica'
import { readInBackground } from '../../disk/background-files.ts'
import { StoreFiles } from '../rocksdb/store-files.ts'
import { isStoredMode } from '../tree-stores.ts'
import type { KeptUsage } from '../undo/kept-files.ts'
import type { SpaceUsage } from './space-ledger.ts'

/** A file or store that no recovery reads. */
export interface Leftover {
  readonly path: string
  readonly volume: 'data' | 'log'
}

export interface ReplicaSurvey {
  readonly usage: SpaceUsage
  /** Newest first. */
  readonly snapshots: readonly SnapshotFile[]
  readonly exports: readonly Leftover[]
  /** The earliest repair first. */
  readonly setAside: readonly Leftover[]
  /** What later snapshots or checkpoints would release: all logs, and the files that only checkpoints have. */
  readonly pinnedBytes: number
  /** The size of an uncompressed snapshot, at least. */
  readonly treeBytes: number
  readonly storeBytes: number
  readonly lastLogBytes: number
}

/** The lengths, the ACL reference and the Stat of a node in a snapshot. */
const bytesPerNode = 76

export function exportDirectory(dataDir: string): string {
  return `${dataDir}/export`
}

export function treeBytesOf({ tree: { znodes } }: ServerReplica): number {
  return znodes.contentBytes + bytesPerNode * znodes.count
}

export function compressesSnapshots(config: ServerConfig): boolean {
  return config.compressesSnapshots || config.snapshotCompression === 'snappy'
}

export class FileSurvey {
  readonly #disk: Disk
  readonly #config: ServerConfig
  readonly #storeFiles: StoreFiles | undefined
  /** The sizes of finished files. Without purging, there can be thousands. */
  #bytesByPath = new Map<string, number>()
  /** The newest snapshot, and the size of the tree when it was first seen. */
  #newest: { readonly path: string | undefined; readonly treeBytes: number } | undefined

  constructor(disk: Disk, config: ServerConfig) {
    this.#disk = disk
    this.#config = config
    this.#storeFiles = isStoredMode(config) ? new StoreFiles(config.dataDir) : undefined
  }

  async take(replica: ServerReplica, kept: KeptUsage): Promise<ReplicaSurvey> {
    const config = this.#config
    const { sum, logs, snapshots, exports, unfinished, setAside } = await this.#measure()
    const storeFiles = this.#storeFiles
    const storedBytes = (await storeFiles?.measureTables()) ?? 0
    const oldStores = (await storeFiles?.findSetAside()) ?? []
    const storeBytes = replica.storeStatus()?.diskBytes ?? 0
    const treeBytes = treeBytesOf(replica)
    const [newest, newestBytes] = [snapshots[0], sum(snapshots.slice(0, 1))]
    if (this.#newest === undefined || this.#newest.path !== newest?.path)
      this.#newest = { path: newest?.path, treeBytes }
    const snapshotBytes = compressesSnapshots(config)
      ? Math.min(treeBytes, newestBytes + Math.max(treeBytes - this.#newest.treeBytes, 0))
      : treeBytes
    const historyBytes = replica.changeJournal?.fileBytes ?? 0
    const asideLogBytes = sum(setAside.filter(({ volume }) => volume === 'log'))
    const otherBytes = sum([...snapshots, ...exports, ...unfinished, ...setAside]) - asideLogBytes
    return {
      usage: {
        replicaCount: 1,
        logBytes: sum(logs) + asideLogBytes + kept.logBytes,
        dataBytes: otherBytes + storedBytes + historyBytes + kept.dataBytes,
        keptDataBytes: kept.dataBytes,
        keptLogBytes: kept.logBytes,
        recentLogBytes: sum(logs.filter(({ zxid }) => zxid > (newest?.zxid ?? 0))),
        baseBytes: storeFiles
          ? Math.min(storeBytes, treeBytes)
          : Math.max(newestBytes, snapshotBytes),
        copyBytes: storeFiles ? Math.max(storeBytes, treeBytes) : snapshotBytes,
        unfinishedBytes: sum(unfinished),
        historyBytes: replica.changeJournal?.status().diskBytes ?? 0,
      },
      snapshots,
      exports,
      setAside: [...setAside, ...oldStores.map((path) => ({ path, volume: 'data' as const }))],
      pinnedBytes: sum(logs) + Math.max(storedBytes - storeBytes, 0),
      treeBytes,
      storeBytes,
      lastLogBytes: sum(logs.slice(-1)),
    }
  }

  async #measure(): Promise<
    Listing & { readonly sum: (files: readonly { readonly path: string }[]) => number }
  > {
    const listing = await readInBackground(this.#disk, (disk) => listFiles(disk, this.#config))
    for (const { path } of [
      ...listing.logs.slice(-3),
      ...listing.snapshots.slice(0, 1),
      ...listing.unfinished,
    ])
      this.#bytesByPath.delete(path)
    const paths = Object.values(listing).flatMap((files) => files.map(({ path }) => path))
    const bytesByPath = (this.#bytesByPath = await readInBackground(
      this.#disk,
      (disk) =>
        new Map(paths.map((path) => [path, this.#bytesByPath.get(path) ?? fileSize(disk, path)])),
    ))
    return {
      ...listing,
      sum: (files) => files.reduce((sum, { path }) => sum + bytesByPath.get(path)!, 0),
    }
  }
}

type Listing = Pick<ReplicaSurvey, 'snapshots' | 'exports' | 'setAside'> & {
  readonly logs: readonly DataFile[]
  readonly unfinished: readonly Leftover[]
}

export function listFiles(disk: Disk, config: ServerConfig): Listing {
  const [data, log] = [versionDirectory(config.dataDir), versionDirectory(config.dataLogDir)]
  const exported = isStoredMode(config) ? [exportDirectory(config.dataDir)] : []
  const find = (
    directories: string[],
    pattern: RegExp,
    volume: Leftover['volume'] = 'data',
  ): Leftover[] =>
    directories.flatMap((directory) =>
      disk
        .list(directory)
        .filter((name) => pattern.test(name))
        .map((name) => ({ path: `${directory}/${name}`, volume })),
    )
  return {
    logs: listLogs(disk, log),
    snapshots: listSnapshots(disk, data),
    unfinished: find([data, ...exported], /^snapshot\..*\.tmp$/),
    exports: find(exported, /^snapshot\.[0-9a-f]+(\.gz|\.snappy)?$/),
    setAside: [
      ...find([data], /^damaged\.\d+\.snapshot\./),
      ...find([log], /^damaged\.\d+\.log\./, 'log'),
    ].toSorted((a, b) => repairOf(a) - repairOf(b)),
  }
}

function repairOf({ path }: Leftover): number {
  return Number(/damaged\.(\d+)[^/]*$/.exec(path)![1])
}
