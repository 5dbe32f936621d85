/** Logs and counts events about the machine and the tree, for standalone servers and ensemble members. */
import type { ServerConfig } from '@quorate/config/server-config'
import type { TreeOptions } from '@quorate/tree/tree'
import type { LogSink } from './server-log.ts'
import type { ServerMeters } from '../monitoring/server-meters.ts'

type TreeNotice<Name extends 'digestMismatched' | 'softQuotaExceeded'> = Parameters<
  NonNullable<TreeOptions[Name]>
>[0]

export class ServerReports {
  readonly #log: LogSink
  readonly #meters: ServerMeters
  readonly #config: Pick<ServerConfig, 'fsyncWarningMs'>
  #wasDirectRefused = false

  constructor(parts: {
    readonly log: LogSink
    readonly meters: ServerMeters
    readonly config: Pick<ServerConfig, 'fsyncWarningMs'>
  }) {
    this.#log = parts.log
    this.#meters = parts.meters
    this.#config = parts.config
  }

  stalled(lateMs: number): void {
    const message = `The process stalled for ${Math.round(lateMs)} ms. Input received during the stall is processed before any session expires.`
    this.#log.write({ level: 'warn', code: 'PROCESS_STALLED', message })
  }

  synced(durationMs: number): void {
    this.#meters.syncTime.record(durationMs)
    this.#meters.syncDurations.record(durationMs)
    if (durationMs < this.#config.fsyncWarningMs) return
    this.#meters.slowSyncCount++
    const message = `An fsync of the transaction log took ${Math.round(durationMs)} ms, which delays writes. Put the log on a dedicated device (dataLogDir).`
    this.#log.write({ level: 'warn', code: 'FSYNC_SLOW', message })
  }

  directRefused(path: string): void {
    if (this.#wasDirectRefused) return
    this.#wasDirectRefused = true
    const message = `The file system does not support direct writes to ${path}. The log uses the page cache instead, which is equally durable. Set quorate.directLog=false to skip the attempt.`
    this.#log.write({ level: 'info', code: 'LOG_NOT_DIRECT', message })
  }

  recovered(
    dataDir: string,
    figures: { readonly lastZxid: number; readonly replayedCount?: number },
  ): void {
    const lastZxid = `0x${figures.lastZxid.toString(16)}`
    this.#log.write({
      level: 'info',
      code: 'RECOVERED',
      message: `Loaded the data in ${dataDir}.`,
      fields: { ...figures, lastZxid, durationMs: this.#meters.recoveryMs },
    })
  }

  digestMismatched({ zxid, expected, found }: TreeNotice<'digestMismatched'>): void {
    this.#meters.counters.digest_mismatches++
    const message = `Digest mismatch after zxid 0x${zxid.toString(16)}: the data tree has ${found}, but the transaction records ${expected}. The data of this server, or of the server that wrote the transaction, is corrupt. Keep its files. The voters of an ensemble now compare their trees. Compare a standalone server with a backup.`
    this.#log.write({ level: 'error', code: 'DIGEST_MISMATCH', message })
  }

  softQuotaExceeded({ path, limits, use }: TreeNotice<'softQuotaExceeded'>): void {
    const message = `The subtree ${path} has ${use}, which exceeds its soft quota of ${limits}. Writes are still accepted.`
    this.#log.write({ level: 'warn', code: 'SOFT_QUOTA_EXCEEDED', message })
  }
}
