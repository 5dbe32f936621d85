/**
 * Removes one replica's files for lack of space, the least valuable first.
 *
 * 1. A snapshot that the configuration retains goes only after a newer one has been read back and found intact.
 * 2. The newest checkpoint of a store stays, with its marker and its log. The store is never older.
 * 3. Whatever the configuration would have kept is reported.
 */
import { rm } from 'node:fs/promises'
import type { ServerConfig } from '@quorate/config'
import type { LogCode } from '@quorate/consensus'
import type { SnapshotFile } from '@quorate/log'
import { inPoolShare } from '../../disk/pool-shares.ts'
import type { LogSink } from '../../logging/server-log.ts'
import { CheckPacer } from '../file-check/check-pacer.ts'
import { scanMarker } from '../file-check/small-files.ts'
import { scanSnapshot } from '../file-check/snapshot-scan.ts'
import { StoreFiles } from '../rocksdb/store-files.ts'
import { isStoredMode } from '../tree-stores.ts'
import type { UndoArchive } from '../undo/undo-archive.ts'
import type { Leftover } from './file-survey.ts'
import type { Purger } from './purger.ts'

export interface RetentionParts {
  readonly config: ServerConfig
  readonly purger: Purger
  readonly log: LogSink<LogCode>
  /** Ends the reading of a snapshot. */
  readonly signal?: AbortSignal
  /** Undefined while nothing may be removed. It changes when the history is truncated or replaced. */
  readonly revision: () => number | undefined
}

const reportIntervalMs = 3_600_000

/** An operator who has turned off purges, or early ones, relies on the files. */
export function mayPurgeEarly({ purgeIntervalMs, purgeSizeBytes = 0 }: ServerConfig): boolean {
  return purgeIntervalMs > 0 && purgeSizeBytes > 0
}

/** Each step resolves with whether it has removed anything. */
export class RetentionSteps {
  readonly #parts: RetentionParts
  readonly #store: StoreFiles | undefined
  readonly #reportedAtMsByLoss = new Map<string, number>()

  constructor(parts: RetentionParts) {
    this.#parts = parts
    this.#store = isStoredMode(parts.config) ? new StoreFiles(parts.config.dataDir) : undefined
  }

  /** Removes half of what the next purge would, because backups and lagging members may still want the rest. */
  purgeExpired(snapshots: readonly SnapshotFile[]): Promise<boolean> {
    const { config, purger } = this.#parts
    const extraCount = Math.floor(Math.max(snapshots.length - config.snapRetainCount, 0) / 2)
    return purger.purgeNow({ extraCount })
  }

  /** Removes the oldest snapshot and its logs, if at least `countMin` remain. */
  async dropOldest(snapshots: readonly SnapshotFile[], countMin: number): Promise<boolean> {
    const revision = this.#parts.revision()
    for (let count = snapshots.length - 1; count >= countMin; count--) {
      const oldest = snapshots[count - 1]!
      if (!(await this.#canRecoverFrom(oldest, countMin))) continue
      if (revision === undefined || revision !== this.#parts.revision()) return false
      if (!(await this.#parts.purger.purgeNow({ oldest }))) return false
      await this.#store?.removeCheckpointsBefore(oldest.zxid)
      const { snapRetainCount } = this.#parts.config
      if (count < snapRetainCount)
        this.#report(
          `keeps ${count} of ${snapRetainCount} snapshots (autopurge.snapRetainCount), with their logs`,
        )
      return true
    }
    return false
  }

  /** Removes files that only an undo needs. */
  async dropKept(archive: UndoArchive, which: 'oldest' | 'newest'): Promise<boolean> {
    const isRemoved = await archive.shrink(which)
    if (isRemoved)
      this.#report('keeps fewer old files for an undo ("quorate status" shows how far one reaches)')
    return isRemoved
  }

  /** Removes the logs that only the change history needs. */
  async dropLentLogs(): Promise<boolean> {
    if (this.#parts.revision() === undefined) return false
    const isRemoved = await this.#parts.purger.purgeNow({ ignoresHistory: true })
    if (isRemoved) this.#report('has removed logs with the values of retained changes')
    return isRemoved
  }

  async dropLeftover(leftover: Pick<Leftover, 'path'> | undefined): Promise<boolean> {
    if (leftover === undefined || this.#parts.revision() === undefined) return false
    await inPoolShare(() => rm(leftover.path, { recursive: true, force: true }))
    this.#report(`has removed ${leftover.path}`)
    return true
  }

  async #canRecoverFrom(snapshot: SnapshotFile, countMin: number): Promise<boolean> {
    const { purger, signal } = this.#parts
    const unpaced = new CheckPacer(async () => signal?.throwIfAborted(), 1)
    if (this.#store !== undefined) {
      const checkpoints = (await this.#store.findCheckpoints()).slice(0, countMin)
      return (
        snapshot.zxid <= (checkpoints.at(-1) ?? -1) &&
        (await scanMarker(snapshot, unpaced)) === undefined
      )
    }
    if (purger.isSkipped(snapshot.path)) return false
    if ((await scanSnapshot(snapshot, unpaced)) === undefined) return true
    purger.skipped(snapshot.path)
    return false
  }

  #report(loss: string): void {
    const [nowMs, reported] = [performance.now(), this.#reportedAtMsByLoss]
    for (const [each, atMs] of reported) if (nowMs - atMs >= reportIntervalMs) reported.delete(each)
    if (reported.has(loss)) return
    reported.set(loss, nowMs)
    const message = `For lack of disk space, the server ${loss}. The tree is complete. To retain more, enlarge the volume.`
    this.#parts.log.write({ level: 'warn', code: 'RETENTION_SHORTENED', message })
  }
}
