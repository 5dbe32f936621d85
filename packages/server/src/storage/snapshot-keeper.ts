/**
 * Writes the snapshots that the replica asks for, and removes old snapshots and logs.
 *
 * Compatibility: a snapshot that cannot be written is logged and retried at the next snapshot, since all of its data
 * is also in the log; Apache ZooKeeper stops with exit code 10.
 */
import type { LogCode } from '@quorate/consensus'
import {
  type Disk,
  purge,
  purgeableBytes,
  type PurgeOptions,
  snappyStreamCompressor,
  SnapshotWriter,
  type SnapshotWriterOptions,
  versionDirectory,
} from '@quorate/log'
import type { SnapshotImage } from '@quorate/tree'
import { compress } from 'snappyjs'
import type { ServerConfig } from '../config/server-config.ts'
import { describeDiskError } from '../disk/disk-full.ts'
import type { Machine } from '../machine.ts'
import { nativePlatform } from '../platform/native-platform.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { ServerMeters } from '../monitoring/server-meters.ts'
import { SnapshotJob } from './snapshot-job.ts'
import { SnapshotPacer } from './snapshot-pacer.ts'
import { isStoredMode } from './tree-stores.ts'
import { newGzipCompressor } from '../platform/native-gzip.ts'

/** With RocksDB, checkpoints replace snapshots and do not pass through this class, so the size of old logs is checked periodically. */
const sizeCheckIntervalMs = 5_000

export class SnapshotKeeper {
  /** The last snapshot that ended, and why it failed if it did. */
  last: { readonly path: string; readonly error: Error | undefined } | undefined
  readonly #config: ServerConfig
  readonly #log: LogSink<LogCode>
  readonly #meters: ServerMeters
  /** Snapshots are large and no request waits for them, so their fsyncs never block the event loop. */
  readonly #disk: Disk
  /** The paths of snapshots that failed to load. */
  readonly #unloadable = new Set<string>()
  #purgeTimer: NodeJS.Timeout | undefined
  #sizeTimer: NodeJS.Timeout | undefined
  /** Whether a size-triggered purge may run. False until a periodic purge succeeds, and again after a failure, to limit warnings. */
  #mayPurgeEarly = false
  #job: SnapshotJob | undefined

  constructor(parts: {
    readonly config: ServerConfig
    readonly machine: Machine
    readonly log: LogSink<LogCode>
    readonly meters: ServerMeters
  }) {
    this.#config = parts.config
    this.#log = parts.log
    this.#meters = parts.meters
    this.#disk = parts.machine.openDisk({ chooseSyncMode: () => 'threaded' })
  }

  /** The disk that holds the snapshots. */
  get disk(): Disk {
    return this.#disk
  }

  /**
   * Purges now and then periodically, if purging is enabled. The first purge is immediate because the server may not run for a whole
   * interval.
   */
  startPurging(): void {
    if (this.#config.purgeIntervalMs === 0) return
    this.purge()
    // A timer cannot wait longer than 2^31 - 1 ms.
    const intervalMs = Math.min(this.#config.purgeIntervalMs, 0x7fff_ffff)
    this.#purgeTimer = setInterval(() => this.purge(), intervalMs)
    if (isStoredMode(this.#config))
      this.#sizeTimer = setInterval(() => this.#purgeIfLarge(), sizeCheckIntervalMs)
  }

  take(image: SnapshotImage, ended: () => void): void {
    const startedAtMs = performance.now()
    const writer = new SnapshotWriter(this.#disk, this.#directory(), image, {
      platform: nativePlatform,
      writesDigest: this.#config.digestEnabled,
      writesLastZxid: this.#config.snapshotsHaveLastZxid,
      ...compressionOptions(this.#config),
    })
    const jobEnded = (error: Error | undefined): void => {
      this.#job = undefined
      this.last = { path: writer.path, error }
      const durationMs = performance.now() - startedAtMs
      if (error === undefined) this.#removeOtherExports(writer.path)
      if (error === undefined) this.#reportWritten(writer, durationMs)
      else this.#reportFailed(writer, error)
      this.#purgeIfLarge()
      ended()
    }
    this.#job = new SnapshotJob(writer, jobEnded, new SnapshotPacer(image))
  }

  /** With RocksDB, snapshots are taken only on request. They stay out of version-2, or the next start would load one, not the store. */
  #directory(): string {
    const { dataDir } = this.#config
    if (!isStoredMode(this.#config)) return versionDirectory(dataDir)
    try {
      this.#disk.makeDirectory(exportDirectory(dataDir))
    } catch {
      // Writing the snapshot fails too, and is reported.
    }
    return exportDirectory(dataDir)
  }

  #removeOtherExports(keptPath: string): void {
    if (!isStoredMode(this.#config)) return
    const directory = exportDirectory(this.#config.dataDir)
    try {
      for (const name of this.#disk.list(directory))
        if (name.startsWith('snapshot.') && `${directory}/${name}` !== keptPath)
          this.#disk.remove(`${directory}/${name}`)
    } catch (error) {
      this.#reportNotPurged(error)
    }
  }

  #reportNotPurged(error: unknown): void {
    const message = `Cannot remove old snapshots and logs (${(error as Error).message}). Fix the disk error or remove the files manually.`
    this.#log.write({ level: 'warn', code: 'PURGE_FAILED', message })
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
      message: `Cannot write snapshot ${writer.path} (${describeDiskError(error)}). The server keeps running and the transaction log still holds all data. Fix the disk error.`,
    })
  }

  /**
   * Records a snapshot that failed to load, so that recovery used an older one. The file may still look valid, and must not displace the
   * older one from the snapshots that a purge keeps.
   */
  skipped(path: string): void {
    this.#unloadable.add(path)
  }

  /** Removes the files that recovery from the retained snapshots does not need. */
  purge(): void {
    this.#mayPurgeEarly = false
    try {
      const files = purge(this.#purgeOptions())
      this.#mayPurgeEarly = this.#config.purgeIntervalMs !== 0
      if (files.length === 0) return
      const message = `Removed ${files.length} old snapshot and log files.`
      this.#log.write({
        level: 'info',
        code: 'PURGED',
        message,
        fields: { files: files.map((file) => file.name) },
      })
    } catch (error) {
      this.#reportNotPurged(error)
    }
  }

  #purgeIfLarge(): void {
    const { purgeSizeBytes = 0 } = this.#config
    if (!this.#mayPurgeEarly || purgeSizeBytes === 0) return
    try {
      if (purgeableBytes(this.#purgeOptions()) >= purgeSizeBytes) this.purge()
    } catch (error) {
      this.#mayPurgeEarly = false
      this.#reportNotPurged(error)
    }
  }

  #purgeOptions(): PurgeOptions {
    const { dataDir, dataLogDir, snapRetainCount } = this.#config
    return {
      disk: this.#disk,
      dataDirectory: versionDirectory(dataDir),
      logDirectory: versionDirectory(dataLogDir),
      retainCount: snapRetainCount + this.#unloadable.size,
    }
  }

  /** Aborts the snapshot in progress, if any, without calling its `ended`. */
  abort(): void {
    this.#job?.stop()
    this.#job = undefined
  }

  stop(): void {
    clearInterval(this.#purgeTimer)
    clearInterval(this.#sizeTimer)
    this.abort()
  }
}

function exportDirectory(dataDir: string): string {
  return `${dataDir}/export`
}

/** The compressor that `snapshot.compression.method` selects. Each {@link SnapshotWriter} needs its own. */
export function compressionOptions(
  config: ServerConfig,
): Partial<Pick<SnapshotWriterOptions, 'gzip' | 'snappy'>> {
  if (config.compressesSnapshots) return { gzip: newGzipCompressor() }
  return config.snapshotCompression === 'snappy' ? { snappy: snappyStreamCompressor(compress) } : {}
}
