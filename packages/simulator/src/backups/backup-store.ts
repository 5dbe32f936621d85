/** The directory or bucket of a run's backups. It outlives every ensemble, and records what happens to the manifests. */
import { snapshotName } from '@quorate/log/disk/data-directories'
import {
  type BackupManifest,
  findBackups,
  manifestName,
  parseManifest,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { BackupRemoved } from '../history/backup-observation.ts'
import type { Prng } from '../prng.ts'
import { FolderDisk } from './folder-disk.ts'

/** How the store behaves. Faults change it. */
export interface StoreConditions {
  latencyMostUs: number
  /** The next write of a log file takes this much longer. */
  stallUs: number
  refuseChance: number
  /** Only for a bucket: the chance that a request fails although it takes effect, at once or later. */
  lostReplyChance: number
  /** Only for a directory: the number of changes until its machine loses power. */
  changesToPowerFailure: number
}

export const calmStore: Readonly<StoreConditions> = {
  latencyMostUs: 3_000,
  stallUs: 0,
  refuseChance: 0,
  lostReplyChance: 0,
  changesToPowerFailure: Infinity,
}

export interface StoreListener {
  manifestWritten(backup: StoredBackup): void
  manifestRemoved(removal: Omit<BackupRemoved, 'retainCount'>): void
  powerFailed(): void
}

interface Written {
  readonly manifest: BackupManifest
  /** Tells the requests of different processes apart, and a late request from those that followed it. */
  readonly writer: object
  /** Every end that the backup has offered. */
  readonly endsMs: readonly number[]
}

export class BackupStore {
  readonly isBucket: boolean
  readonly directory: string
  readonly disk: FolderDisk
  readonly conditions: StoreConditions = { ...calmStore }
  /** The backups that have lost a file to a fault. */
  readonly damagedPaths: Set<string> = new Set()
  /** See `TimeOffered`. */
  readonly withdrawnMs: number[] = []
  /** Whether a clock of the present ensemble has stepped. */
  hasWrongClock = false
  listener: StoreListener | undefined
  readonly #writtenByPath = new Map<string, Written>()

  constructor(isBucket: boolean, random: Prng) {
    this.isBucket = isBucket
    this.directory = isBucket ? 's3://bucket/backups' : '/backups'
    this.disk = new FolderDisk({ random: () => random.next() })
  }

  /** Those that `quorate backup --list` shows. */
  get backups(): readonly StoredBackup[] {
    return findBackups(this.disk, this.directory).backups.filter(({ path, manifest }) =>
      this.disk.has(`${path}/${snapshotName(manifest.zxid)}`),
    )
  }

  /** Call it after a file has been written or removed. */
  changed(file: string, writer: object): void {
    if (!file.endsWith(`/${manifestName}`)) return
    const path = file.slice(0, -manifestName.length - 1)
    const before = this.#writtenByPath.get(path)
    const manifest = this.disk.has(file)
      ? parseManifest(utf8Decode(this.disk.contents(file)))
      : undefined
    if (manifest === undefined) return before && this.#removed(path, before)
    const { untilMs } = manifest
    const endsMs = [...(before?.endsMs ?? []), untilMs]
    // A clock that was set back also lowers the end.
    if (before !== undefined && (before.writer !== writer || this.hasWrongClock))
      this.withdrawnMs.push(...endsMs.filter((endMs) => endMs > untilMs))
    this.#writtenByPath.set(path, { manifest, writer, endsMs })
    this.listener?.manifestWritten({ path, manifest })
  }

  losePower(): void {
    this.disk.crash()
    this.listener?.powerFailed()
  }

  /** Deletes a file for good, as a clean-up job might. */
  loseFile(backup: StoredBackup, file: string): void {
    this.disk.remove(file)
    this.disk.syncDirectory(file.slice(0, file.lastIndexOf('/')))
    this.damagedPaths.add(backup.path)
  }

  #removed(path: string, { manifest, endsMs }: Written): void {
    this.#writtenByPath.delete(path)
    this.withdrawnMs.push(...endsMs)
    const remaining = this.backups.filter((other) => other.manifest.history === manifest.history)
    const offeredTime = manifest.untilMs >= manifest.fromMs
    const remainingCount = remaining.length
    this.listener?.manifestRemoved({ type: 'backupRemoved', path, offeredTime, remainingCount })
  }
}
