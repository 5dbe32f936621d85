/**
 * The files of one replica, running or not. It takes their inventory, and carries out what the rule of removal decides.
 *
 * 1. The snapshots on which a removal relies are checked first. One that fails no longer counts, and the rule decides again.
 * 2. Logs and snapshots go in one chain of background calls, for which a truncation or an installation waits.
 * 3. Whatever the configuration would have kept is reported.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { parseSnapshotName, type SnapshotFile } from '@quorate/log/disk/data-directories'
import type { Disk, DiskCall, Done, Reply } from '@quorate/log/disk/disk'
import { asError } from '@quorate/log/log-error'
import { folderOf } from '@quorate/log/directory/file-kinds'
import {
  type Inventory,
  type ListedFile,
  listFiles,
  type ReplicaPlaces,
  type StoredFile,
} from '@quorate/log/directory/inventory'
import type { Reason, Removal, Retention, Situation } from '@quorate/log/directory/removal'
import { isCheckpoint } from '@quorate/log/directory/undo-files'
import { inBackground } from '@quorate/log/disk/background'
import { whenRead } from '@quorate/log/disk/fetched-disk'
import { readableOf } from '@quorate/log/recovery/purge'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { ServerDriver } from '../composition/server-driver.ts'
import { UnloadableSnapshots } from '../persistence/damage/unloadable-snapshots.ts'
import { called, type Task } from './disk-task.ts'

export interface DirectoryPort extends Pick<ServerDriver, 'report' | 'wallMs' | 'monotonicMs'> {
  readonly disk: Disk
  /** It is read at each decision, so it may change. */
  readonly config: ReplicaPlaces &
    Retention & { readonly history?: { readonly bytesMax: number } | undefined }
  readonly isStored: boolean
  readonly hasOneVolume: boolean
  measure(files: readonly ListedFile[], done: Reply<Inventory>): void
  /** Reads a whole snapshot or marker, and replies whether it is intact. */
  verify(snapshot: SnapshotFile, done: Reply<boolean>): void
  /** Removes a store or a checkpoint. */
  removeFolder(folder: StoredFile, done: Done): void
}

const retryMs = 10_000
const reportIntervalMs = 3_600_000
/** Their removals are logged with the names of the files, as are all that leave fewer snapshots. */
const reportedReasons: ReadonlySet<Reason> = new Set([
  'purge',
  'oldRepair',
  'inherited',
  'unarchived',
  'lent',
])

export class DataDirectory {
  readonly #port: DirectoryPort
  readonly #unloadable: UnloadableSnapshots
  readonly #failedAtMsByReason = new Map<Reason, number>()
  readonly #reportedAtMsByMessage = new Map<string, number>()

  constructor(port: DirectoryPort, unloadable: UnloadableSnapshots = new UnloadableSnapshots()) {
    this.#port = port
    this.#unloadable = unloadable
  }

  /** What holds for a replica that a full disk has stopped. A running one knows more. */
  situation(data: Situation['data']): Situation {
    const { config, isStored, wallMs, monotonicMs } = this.#port
    const failed = [...this.#failedAtMsByReason].filter(([, atMs]) => monotonicMs - atMs < retryMs)
    return {
      data,
      activity: 'stopped',
      retention: config,
      isStored,
      isPurgeDue: false,
      hasOpenFinding: false,
      unloadable: this.#unloadable.paths,
      lentZxid: Infinity,
      archivedZxid: Infinity,
      journal: config.history?.bytesMax === 0 ? 'off' : 'unknown',
      undoExcess: undefined,
      ownZxidMax: Infinity,
      postponed: failed.map(([reason]) => reason),
      nowMs: wallMs,
      shortages: [],
    }
  }

  /** On a single volume, every file counts as one of `data`. */
  *inventory(): Task<Inventory> {
    const port = this.#port
    const listed = yield* this.#read((disk) => listFiles(disk, port.config))
    const files = yield* called<Inventory>((done) => port.measure(listed, done))
    return port.hasOneVolume ? files.map((file) => ({ ...file, volume: 'data' })) : files
  }

  /**
   * A failure is reported, and postpones such removals.
   * @param isValid whether the situation of the decision still holds
   * @param freed called for each file that is gone, and was not moved
   */
  *carryOut(
    removal: Removal,
    isValid: () => boolean,
    freed?: (file: StoredFile) => void,
  ): Task<void> {
    try {
      if (!(yield* this.#check(removal))) return
      for (const file of removal.files) {
        if (!isValid()) return
        if (isSimulated())
          assertInvariant(!removal.remaining?.includes(file), 'a checked snapshot stays')
        yield* this.#remove(file, removal)
        if (removal.moved?.includes(file) !== true) freed?.(file)
      }
      this.#reportRemoved(removal)
    } catch (error) {
      this.#failedAtMsByReason.set(removal.reason, this.#port.monotonicMs)
      if (isValid()) this.reportFailure(asError(error))
    }
  }

  reportFailure({ message: cause }: Error): void {
    const message = `Cannot remove old snapshots and logs (${cause}). Fix the disk error or remove the files manually.`
    this.#warn('PURGE_FAILED', message)
  }

  *#check({ remaining = [], verified }: Removal): Task<boolean> {
    const port = this.#port
    const snapshots = remaining.map(asSnapshot)
    this.#unloadable.checkStarted(remaining.map(({ path }) => path))
    const complete = yield* this.#read((disk) => readableOf(disk, snapshots))
    const failed = snapshots.filter((file) => !complete.includes(file))
    if (verified !== undefined && failed.length === 0) {
      const base = asSnapshot(verified)
      // The snapshot may have got its name a moment ago.
      yield* called((done) => port.disk.syncNames(folderOf('snapshot', port.config.dataDir), done))
      if (!(yield* called<boolean>((done) => port.verify(base, done)))) failed.push(base)
    }
    if (failed.length > 0) codeProbe('history.removal-finds-bad-snapshot')
    for (const { path } of failed) this.#unloadable.checkFailed(path)
    return failed.length === 0
  }

  *#remove(file: StoredFile, { moved = [] }: Removal): Task<void> {
    const { disk, config } = this.#port
    const { kind, name, path } = file
    if (isCheckpoint(file) || ['damagedStore', 'unmarkedStore', 'trash'].includes(kind)) {
      yield* called((done) => this.#port.removeFolder(file, done))
      return
    }
    const errorOf = (call: DiskCall): Task<(Error & { code?: string }) | undefined> =>
      called((done) => inBackground(disk, call, (error) => done(undefined, error)))
    if (moved.includes(file)) {
      const folder = folderOf('undoLog', kind === 'log' ? config.dataLogDir : config.dataDir)
      yield* errorOf(['makeDirectory', folder])
      yield* errorOf(['rename', path, `${folder}/${name}`])
    }
    // A rename may fail, and does nothing if the target is a link to the same file. An operator may have been faster, too.
    const error = yield* errorOf(['remove', path])
    if (error !== undefined && error.code !== 'ENOENT') throw error
  }

  #read<T>(read: (disk: Disk) => T): Task<T> {
    return called((done) => whenRead(this.#port.disk, read, done))
  }

  #reportRemoved({ reason, files, remaining }: Removal): void {
    if (remaining !== undefined || reportedReasons.has(reason)) {
      const message = `Removed ${files.length} old snapshot and log files.`
      const fields = { files: files.map(({ name }) => name) }
      this.#port.report({ level: 'info', code: 'PURGED', message, fields })
    }
    const fewer = `keeps ${remaining?.length} of ${this.#port.config.snapRetainCount} snapshots (autopurge.snapRetainCount), with their logs`
    const lossByReason: Partial<Record<Reason, string>> = {
      undo: 'keeps fewer old files for an undo ("quorate status" shows how far one reaches)',
      inherited: 'has removed old files of Apache ZooKeeper from the folder inherited',
      unarchived: 'has removed logs that the backups have not archived',
      retained: fewer,
      leftover: `has removed ${files[0]!.path}`,
      fallback: fewer,
      lent: 'has removed logs with the values of retained changes',
    }
    const shortened = `For lack of disk space, the server ${lossByReason[reason]}. The tree is complete. To retain more, enlarge the volume.`
    if (reason in lossByReason) this.#warn('RETENTION_SHORTENED', shortened)
    const dropped =
      'Dropped the retained changes, because the disk is full. No data is lost, but a change stream may be unable to resume.'
    if (reason === 'journal') this.#warn('CHANGES_DROPPED', dropped)
  }

  #warn(code: LogCode, message: string): void {
    const nowMs = this.#port.monotonicMs
    const reported = this.#reportedAtMsByMessage
    for (const [each, atMs] of reported) if (nowMs - atMs >= reportIntervalMs) reported.delete(each)
    if (reported.has(message)) return
    reported.set(message, nowMs)
    this.#port.report({ level: 'warn', code, message })
  }
}

function asSnapshot(file: StoredFile): SnapshotFile {
  return { ...file, ...parseSnapshotName(file.name)! }
}
