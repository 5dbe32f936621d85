/**
 * Writes the snapshots that the replica asks for.
 *
 * Compatibility: a snapshot that cannot be written is logged and retried at the next snapshot, since all of its data
 * is also in the log; Apache ZooKeeper stops with exit code 10.
 */
import type { ServerConfig } from '@quorate/config/server-config'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { snappyStreamCompressor } from '@quorate/log/snapshot/snappy-writer'
import { SnapshotWriter, type SnapshotWriterOptions } from '@quorate/log/snapshot/snapshot-writer'
import { folderOf } from '@quorate/log/directory/file-kinds'
import type { SnapshotImage } from '@quorate/tree/snapshot/snapshot-image'
import { compress } from 'snappyjs'
import { describeDiskError } from '../disk/disk-full.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ServerMeters } from '../monitoring/server-meters.ts'
import { SnapshotJob } from './snapshot-job.ts'
import { SnapshotPacer } from './snapshot-pacer.ts'
import type { SpaceManager } from './space/space-manager.ts'
import { isStoredMode } from './tree-stores.ts'
import { newGzipCompressor } from '../platform/native-gzip.ts'

export class SnapshotManager {
  /** The last snapshot that ended, and why it failed if it did. */
  last: { readonly path: string; readonly error: Error | undefined } | undefined
  readonly isStoreDeleted: () => Promise<boolean>
  readonly #space: SpaceManager
  readonly #config: ServerConfig
  readonly #log: LogSink
  readonly #meters: ServerMeters
  /** Snapshots are large and no request waits for them, so their file calls never block the event loop. */
  readonly #disk: Disk
  #job: SnapshotJob | undefined

  constructor(parts: {
    readonly config: ServerConfig
    readonly disk: Disk
    readonly space: SpaceManager
    readonly log: LogSink
    readonly meters: ServerMeters
    readonly isStoreDeleted: () => Promise<boolean>
  }) {
    this.isStoreDeleted = parts.isStoreDeleted
    this.#config = parts.config
    this.#log = parts.log
    this.#meters = parts.meters
    this.#disk = parts.disk
    this.#space = parts.space
  }

  /** The disk that holds the snapshots. */
  get disk(): Disk {
    return this.#disk
  }

  take(image: SnapshotImage, ended: () => void): void {
    const startedAtMs = performance.now()
    const writer = new SnapshotWriter(this.#disk, this.#directory(), image, {
      writesDigest: this.#config.digestEnabled,
      writesLastZxid: this.#config.snapshotsHaveLastZxid,
      ...compressionOptions(this.#config),
    })
    const jobEnded = (error: Error | undefined): void => {
      this.last = { path: writer.path, error }
      const durationMs = performance.now() - startedAtMs
      if (error === undefined) this.#reportWritten(writer, durationMs)
      else this.#reportFailed(writer, error)
      if (error === undefined) this.#space.manager?.snapshotWritten(writer.path)
      this.#space.snapshotEnded(error)
      // Whoever has asked for an export must find only the new one.
      const { manager } = this.#space
      if (manager !== undefined && isStoredMode(this.#config)) manager.review(finish)
      else finish()
    }
    const finish = (): void => {
      if (this.#job !== job) return
      this.#job = undefined
      ended()
    }
    const pacer = new SnapshotPacer(image, () => this.#space.isSnapshotUrgent)
    const job = new SnapshotJob(writer, jobEnded, pacer, () =>
      this.#space.admitSlice(writer.writtenBytes),
    )
    this.#job = job
  }

  /** With RocksDB, snapshots are taken only on request. They stay out of version-2, or the next start would load one, not the store. */
  #directory(): string {
    const { dataDir } = this.#config
    if (!isStoredMode(this.#config)) return versionDirectory(dataDir)
    try {
      this.#disk.makeDirectory(folderOf('export', dataDir))
    } catch {
      // Writing the snapshot fails too, and is reported.
    }
    return folderOf('export', dataDir)
  }

  #reportWritten(writer: SnapshotWriter, durationMs: number): void {
    this.#meters.snapshotTime.record(durationMs)
    this.#log.write({
      level: 'info',
      code: 'SNAPSHOT_WRITTEN',
      message: `Wrote snapshot ${writer.path}`,
      fields: { bytes: writer.writtenBytes, durationMs: Math.round(durationMs) },
    })
  }

  #reportFailed(writer: SnapshotWriter, error: Error): void {
    this.#log.write({
      level: 'error',
      code: 'SNAPSHOT_FAILED',
      message: `Cannot write snapshot ${writer.path} (${describeDiskError(error)}). The server keeps running. Its transaction log still holds all data, unless that was deleted. Fix the disk error.`,
    })
  }

  /** Aborts the snapshot in progress, if any, without calling its `ended`. */
  abort(): void {
    this.#job?.stop()
    this.#job = undefined
  }

  stop(): void {
    void this.#space.stop()
    this.abort()
  }
}

/** The compressor that `snapshot.compression.method` selects. Each {@link SnapshotWriter} needs its own. */
export function compressionOptions(
  config: ServerConfig,
): Partial<Pick<SnapshotWriterOptions, 'gzip' | 'snappy'>> {
  if (config.snapshotCompression === 'gz') return { gzip: newGzipCompressor() }
  return config.snapshotCompression === 'snappy' ? { snappy: snappyStreamCompressor(compress) } : {}
}
