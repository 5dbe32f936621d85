/**
 * `dataDir/quorate.lastlog` names the newest transaction log file that this server has had. The data files alone cannot show that a
 * log is missing: a snapshot without a log is also what a new server or a freshly synchronised follower has.
 *
 *     {"version":1,"dataLogDir":"/var/lib/txlog","newestLog":"log.100000001"}
 *
 * `newestLog` is null while there is no log. If the two directories differ, `dataDir` follows, by which the tools recognise a copy.
 * The marker only leads to warnings and to the log directory, so it is written without an fsync, a failed write is ignored, and an
 * unreadable marker counts as absent. ZooKeeper ignores the file.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { logName, parseLogName, versionDirectory } from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import { withDescriptor } from '../network/descriptor-reserve.ts'

export interface Directories {
  readonly dataDir: string
  readonly dataLogDir: string
}

export interface LogMarker {
  /** Absent if it was the same as `dataLogDir`, and in the markers of 0.4.0 and earlier. */
  readonly dataDir?: string
  readonly dataLogDir: string
  /** The zxid in the name of the newest log file; undefined if there was no log. */
  readonly newestLogZxid: Zxid | undefined
}

export function readLogMarker(dataDir: string): LogMarker | undefined {
  try {
    const text = readFileSync(logMarkerPath(dataDir), 'utf8')
    const fields = JSON.parse(text) as Record<string, unknown>
    const { version, dataDir: writtenIn, dataLogDir, newestLog } = fields
    if (version !== 1 || typeof dataLogDir !== 'string') return undefined
    const places = { dataLogDir, ...(typeof writtenIn === 'string' && { dataDir: writtenIn }) }
    if (newestLog === null) return { ...places, newestLogZxid: undefined }
    const newestLogZxid = typeof newestLog === 'string' ? parseLogName(newestLog) : undefined
    return newestLogZxid === undefined ? undefined : { ...places, newestLogZxid }
  } catch {
    return undefined
  }
}

/** Keeps the marker up to date while a server runs. */
export class LogMarkerWriter {
  readonly #directories: Directories
  #written: string | undefined

  constructor(directories: Directories) {
    this.#directories = directories
  }

  /** Call this after a file was opened for writing, renamed or removed. Only logs and complete snapshots matter. */
  fileChanged(path: string): void {
    if (!/\/(log\.[0-9a-f]+|snapshot\.[0-9a-f]+(\.gz|\.snappy)?)$/.test(path)) return
    const { dataDir, dataLogDir } = this.#directories
    try {
      const names = withDescriptor(() => readdirSync(versionDirectory(dataLogDir)))
      const newest = names.reduce((max, name) => Math.max(max, parseLogName(name) ?? -1), -1)
      const newestLog = newest < 0 ? null : logName(newest)
      const text = logMarkerText(dataLogDir, newestLog, dataDir)
      if (text === this.#written) return
      // A new database has nothing to record, and a marker from before it no longer applies.
      if (newestLog === null && path.endsWith('/snapshot.0'))
        rmSync(logMarkerPath(dataDir), { force: true })
      else withDescriptor(() => writeFileSync(logMarkerPath(dataDir), text))
      this.#written = text
    } catch {
      // The next change tries again.
    }
  }
}

export function logMarkerText(
  dataLogDir: string,
  newestLog: string | null,
  dataDir: string = dataLogDir,
): string {
  return `${JSON.stringify({ version: 1, dataLogDir, newestLog, ...(dataDir !== dataLogDir && { dataDir }) })}\n`
}

export function logMarkerPath(dataDir: string): string {
  return `${dataDir}/quorate.lastlog`
}
