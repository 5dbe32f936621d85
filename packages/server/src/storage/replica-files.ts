/** The log, snapshots and store of one replica: a server's only one, or one group of a partitioned server. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { Disk } from '@quorate/log/disk/disk'
import { whenDiskIdle } from '@quorate/log/disk/background'
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import type { ServerReplica } from '@quorate/replica/composition/server-replica'
import { BackgroundFiles } from '../disk/background-files.ts'
import { isDiskFull } from '../disk/disk-full.ts'
import type { SyncMode } from '../disk/sync-mode.ts'
import { storageOf } from '../lifecycle/server-options.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ServerReports } from '../logging/server-reports.ts'
import type { Machine } from '../machine.ts'
import type { ServerMeters } from '../monitoring/server-meters.ts'
import type { ReplicaDriver, ReplicaDriverOptions } from '../replica-driver.ts'
import { FileCheck } from './file-check/file-check.ts'
import { LogMarkerWriter } from './log-marker.ts'
import { withLogAdvice } from './misplaced-log.ts'
import { SnapshotManager } from './snapshot-manager.ts'
import { LoadAllowance } from './space/load-allowance.ts'
import { SpaceManager } from './space/space-manager.ts'
import { type TreeStores, treeStoresOf } from './tree-stores.ts'
import { keepCheckpoint } from './undo/kept-files.ts'

export interface ReplicaFilesOptions {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly log: LogSink
  readonly meters: ServerMeters
  readonly reports: ServerReports
  /** Whether the disk is full. No store is opened then. Default false. */
  readonly isDiskless?: boolean
  /** Set for a data group. See `SpaceTally`. */
  readonly spaceSums?: BigInt64Array
  readonly chooseSyncMode: () => SyncMode
  /** Called after each fsync of the log. */
  readonly synced: (durationMs: number) => void
}

export class ReplicaFiles {
  readonly disk: Disk
  /** Undefined unless the tree is kept in a store, or is to be converted from one. */
  readonly stores: TreeStores | undefined
  readonly snapshots: SnapshotManager
  readonly space: SpaceManager
  /** For the replica. */
  readonly storage: DiskStorage &
    Required<
      Pick<
        DiskStorage,
        | 'backgroundDisk'
        | 'store'
        | 'checkpointSaved'
        | 'explainDamage'
        | 'findLostFiles'
        | 'journal'
      >
    >
  readonly #parts: ReplicaFilesOptions
  readonly #marker: LogMarkerWriter
  #check: FileCheck | undefined
  #purge: Promise<unknown> | undefined

  /** @throws ServerError STORAGE_UNAVAILABLE */
  constructor(parts: ReplicaFilesOptions) {
    const { config, machine, reports } = parts
    const disk = machine.openDisk({ chooseSyncMode: () => 'threaded', hasBackground: true })
    const space = new SpaceManager({
      ...parts,
      disk,
      compact: () => this.stores?.files.compact(),
    })
    this.space = space
    const isStoreDeleted = async (): Promise<boolean> =>
      (await this.stores?.files.isDeleted()) === true
    this.snapshots = new SnapshotManager({ ...parts, disk, space, isStoreDeleted })
    this.#parts = parts
    this.#marker = new LogMarkerWriter(this.snapshots.disk, config)
    this.disk = machine.openDisk({
      isLogDirect: config.isLogDirect,
      guardLog: (file) => space.gate.guard(file),
      onFileChanged: (path) => this.#marker.fileChanged(path),
      onDirectRefused: (path) => reports.directRefused(path),
      chooseSyncMode: parts.chooseSyncMode,
      onSynced: parts.synced,
    } satisfies Required<Omit<Parameters<Machine['openDisk']>[0], 'hasBackground'>>)
    const keep = (path: string): void => {
      if (space.manager?.journalSpan !== undefined) keepCheckpoint(config, path)
    }
    this.stores =
      parts.isDiskless === true ? undefined : treeStoresOf(config, machine, this.disk, keep)
    const loading = new LoadAllowance(() => machine.freeBytes(config.dataDir))
    this.storage = {
      ...storageOf(config, this.disk, {
        digestMismatched: (mismatch) => reports.digestMismatched(mismatch),
        softQuotaExceeded: (excess) => reports.softQuotaExceeded(excess),
      }),
      backgroundDisk: this.snapshots.disk,
      store: this.stores?.options,
      checkpointSaved: () => space.filesSuperseded(),
      explainDamage: (problem) => withLogAdvice(this.disk, config, problem),
      // Apache ZooKeeper leaves no data groups.
      findLostFiles: () =>
        parts.spaceSums === undefined ? machine.findLostFiles(this.disk, config) : undefined,
      journal: {
        ...config.history,
        allowedBytes: (bytes) => space.manager?.historyBytesMax ?? loading.historyBytesMax(bytes),
        isDiskFull,
      },
    }
  }

  /** @param log receives the replica's reports */
  driverOptions(
    log: LogSink,
  ): Required<Pick<ReplicaDriverOptions, 'log' | 'writeSnapshot' | 'abortSnapshot' | 'space'>> {
    const { snapshots, space } = this
    return {
      log,
      space,
      writeSnapshot: (image, ended) => snapshots.take(image, ended),
      abortSnapshot: () => snapshots.abort(),
    }
  }

  /** Starts the care of disk space and the background check, unless they run. Call this when the replica has loaded its data. */
  start(driver: ReplicaDriver): void {
    const { snapshots } = this
    const { upkeep } = driver.replica
    const { machine, isDiskless = false } = this.#parts
    const hasRealFiles =
      snapshots.disk.background instanceof BackgroundFiles && machine.openStores === undefined
    const isDisputed = driver.replica.inspection.disputeState !== undefined
    if (isDiskless && !isDisputed) this.#purge = this.space.purge()
    if (upkeep === undefined || isDiskless || this.space.manager !== undefined) return
    this.space.start(driver, { hasRealFiles })
    if (!hasRealFiles) return
    this.#check = new FileCheck({
      ...this.#parts,
      driver,
      upkeep,
      space: this.space,
      isRoot: this.#parts.spaceSums === undefined,
      tally: this.space.tally,
      snapshots,
      fileChanged: (path) => this.#marker.fileChanged(path),
    })
  }

  /** See `FileCheck.started`. */
  get checkStarted(): Promise<void> | undefined {
    return this.#check?.started
  }

  /** Call this after the configuration has been changed in place. */
  reloaded({ history }: ServerConfig, replica: ServerReplica): void {
    replica.changeJournal?.setRetention(history)
    void this.space.review()
  }

  /** Call this after the replica has stopped or failed. It resolves when the files no longer change. */
  async close(replica: ServerReplica): Promise<void> {
    await Promise.all([this.space.stop(), this.#check?.stop(), this.#purge])
    await new Promise<void>((resolve) => replica.whenLogIdle(resolve))
    await new Promise<void>((resolve) => whenDiskIdle(this.snapshots.disk, resolve))
    await this.stores?.files.close()
  }
}
