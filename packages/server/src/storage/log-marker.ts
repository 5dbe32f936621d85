/**
 * `dataDir/quorate.lastlog` names the newest transaction log file that this server has had. The data files alone cannot show that a
 * log is missing: a snapshot without a log is also what a new server or a freshly synchronised follower has.
 *
 *     {"version":1,"dataLogDir":"/var/lib/txlog","newestLog":"log.100000001"}
 *
 * `newestLog` is null while there is no log. If the two directories differ, `dataDir` follows, by which the tools recognise a copy.
 * The durable mark has the last word where it exists, so the marker is written without an fsync, a failed write is ignored, and an
 * unreadable marker counts as absent. ZooKeeper ignores the file.
 */
import { readFileSync } from 'node:fs'
import { logName, parseLogName, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk, Done } from '@quorate/log/disk/disk'
import { closing, StepQueue } from '@quorate/log/disk/steps'
import type { ReplicaPlaces } from '@quorate/log/directory/inventory'
import { inBackground } from '@quorate/log/disk/background'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export type Directories = ReplicaPlaces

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
  readonly #disk: Disk
  readonly #directories: Directories
  readonly #updates = new StepQueue()
  #waitingPath: string | undefined
  #written: string | undefined

  constructor(disk: Disk, directories: Directories) {
    this.#disk = disk
    this.#directories = directories
  }

  /** Call this after a file was opened for writing, renamed or removed. Only logs and complete snapshots matter. */
  fileChanged(path: string): void {
    if (!/\/(log\.[0-9a-f]+|snapshot\.[0-9a-f]+(\.gz|\.snappy)?)$/.test(path)) return
    const isQueued = this.#waitingPath !== undefined
    this.#waitingPath = path
    if (isQueued) return
    this.#updates.add(
      (done) => this.#update(done),
      (error) => {
        // The next change tries again.
        if (error !== undefined) this.#written = undefined
      },
    )
  }

  #update(done: Done): void {
    const disk = this.#disk
    const { dataDir, dataLogDir } = this.#directories
    const isNewDatabase = this.#waitingPath!.endsWith('/snapshot.0')
    this.#waitingPath = undefined
    inBackground(disk, ['list', versionDirectory(dataLogDir)], (error, names = []) => {
      const newest = names.reduce((max, name) => Math.max(max, parseLogName(name) ?? -1), -1)
      const text = logMarkerText(dataLogDir, newest < 0 ? null : logName(newest), dataDir)
      if (error !== undefined || text === this.#written) return done(error)
      this.#written = text
      const path = logMarkerPath(dataDir)
      // A new database has nothing to record, and a marker from before it no longer applies.
      if (newest < 0 && isNewDatabase) return inBackground(disk, ['remove', path], () => done())
      inBackground(disk, ['openForWrite', path, { truncate: true }], (failure, file) => {
        const bytes = Buffer.from(text)
        if (file === undefined) done(failure)
        else file.write(bytes, 0, bytes.length, 0, closing(file, done))
      })
    })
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
