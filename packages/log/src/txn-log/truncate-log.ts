/**
 * Truncates a server's ledger to a zxid, as a leader requests with TRUNC. Removes every later record, and every snapshot that contains
 * one.
 *
 * 1. Nothing is touched unless the ledger at exactly that zxid can be recovered afterwards.
 * 2. A crash midway leaves a longer ledger, never one with a gap, because files are removed newest first.
 *
 * Compatibility: Apache ZooKeeper keeps one record too many if the zxid is not in the log, and does not remove newer snapshots.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { listLogs, listSnapshots, removeFiles } from '../disk/data-directories.ts'
import type { Disk, Done } from '../disk/disk.ts'
import { whenRead } from '../disk/fetched-disk.ts'
import { LogError } from '../log-error.ts'
import { findEarlierCopy } from './file-overlap.ts'
import { isSuccessor, logHeaderLength } from './log-format.ts'
import type { LogPlaces } from './log-places.ts'
import { isPlausibleSnapshot } from '../snapshot/snapshot-reader.ts'
import { TxnLogReader } from './txn-log-reader.ts'
import { closing, handOver, inSteps, type Step } from '../disk/steps.ts'

export interface TruncateLogOptions {
  readonly disk: Disk
  /** The version-2 folder of dataDir. */
  readonly dataDirectory: string
  /** The version-2 folder of dataLogDir. */
  readonly logDirectory: string
  /** The last transaction to keep. */
  readonly zxid: Zxid
}

interface Cut {
  readonly file: string
  readonly offset: number
}

/**
 * Removes everything after `zxid`. The log must not be open for writing, and the tree must be recovered again afterwards. Passes
 * LOG_TRUNCATE_IMPOSSIBLE to `done` if the ledger does not contain that zxid, or no snapshot is old enough.
 */
export function truncateLog(options: TruncateLogOptions, done: Done): void {
  handOver((handed) => {
    const cut = findCut(options)
    const steps = [dropSnapshots(options), ...(cut === undefined ? [] : dropRecords(options, cut))]
    inSteps(steps, handed)
  }, done)
}

/**
 * Like {@link truncateLog}, for records that no snapshot contains because they were never applied. It reads only the end of the log.
 * @param options `zxid` must be in the ledger, with at least one record after it
 * @param backgroundDisk shows the same files, for the search
 */
export function truncateLogTail(
  options: TruncateLogOptions & { readonly places?: LogPlaces },
  backgroundDisk: Disk,
  done: Done,
): void {
  const { logDirectory: directory, zxid: after, places } = options
  const find = (disk: Disk): Cut | undefined => {
    const reader = new TxnLogReader({ disk, directory, after, places })
    try {
      return reader.next() ? reader.place : undefined
    } finally {
      reader.close()
    }
  }
  whenRead(backgroundDisk, find, (error, cut) => {
    if (error !== undefined && !(error instanceof LogError)) done(error)
    else if (cut === undefined) done(impossible(options, 'the next record cannot be read', error))
    else handOver((handed) => inSteps(dropRecords(options, cut), handed), done)
  })
}

function dropSnapshots({ disk, dataDirectory, zxid }: TruncateLogOptions): Step {
  const newer = listSnapshots(disk, dataDirectory).filter((snapshot) => snapshot.zxid > zxid)
  return (done) => removeFiles(disk, dataDirectory, newer, done)
}

function dropRecords(options: TruncateLogOptions, cut: Cut): readonly Step[] {
  const { disk, logDirectory } = options
  const logs = listLogs(disk, logDirectory)
  const keepsRecords = cut.offset > logHeaderLength
  const index = logs.findIndex((log) => log.path === cut.file)
  if (index < 0) throw impossible(options, `${cut.file} has been removed`)
  const first = index + (keepsRecords ? 1 : 0)
  const remove: Step = (done) =>
    removeFiles(disk, logDirectory, logs.slice(first).toReversed(), done)
  return keepsRecords ? [remove, (done) => cutFile(disk, cut, done)] : [remove]
}

/** Where the first record after the zxid starts; undefined when there is none. */
function findCut(options: TruncateLogOptions): Cut | undefined {
  const { disk, zxid } = options
  const base = listSnapshots(disk, options.dataDirectory).find(
    (snapshot) => snapshot.zxid <= zxid && isPlausibleSnapshot(disk, snapshot),
  )
  if (base === undefined) throw impossible(options, 'there is no snapshot at or before that zxid')
  const { cut, last } = readAround(options, base.zxid)
  if (last !== zxid)
    throw impossible(
      options,
      `the log does not contain it, and the closest earlier zxid is 0x${last.toString(16)}`,
    )
  return cut && earliestCopyOf(cut, options, base.zxid)
}

/** Apache ZooKeeper may also have logged the records in files before those that were read from `base` on. */
function earliestCopyOf(cut: Cut, options: TruncateLogOptions, base: Zxid): Cut {
  const { disk, zxid: after } = options
  const files = listLogs(disk, options.logDirectory)
  const index = files.findIndex(({ path }) => path === cut.file)
  if (files[index]!.zxid > base + 1) return cut
  const copy = findEarlierCopy({ disk, files, index, after })
  return copy === undefined ? cut : { file: files[copy.index]!.path, offset: copy.offset }
}

/**
 * Finds the last record at or before the zxid, and the first one after it. Reads to the end of the log, because a gap after the zxid would
 * prevent a restart after a crash midway through the truncation.
 */
function readAround(
  options: TruncateLogOptions,
  base: Zxid,
): { readonly last: Zxid; readonly cut: Cut | undefined } {
  const reader = new TxnLogReader({
    disk: options.disk,
    directory: options.logDirectory,
    after: base,
  })
  let last = base
  let cut: Cut | undefined
  try {
    for (let before = base; reader.next(); before = reader.zxid) {
      if (!isSuccessor(before, reader.zxid)) {
        throw impossible(options, `records are missing before 0x${reader.zxid.toString(16)}`)
      }
      if (reader.zxid <= options.zxid) last = reader.zxid
      else cut ??= reader.place
    }
  } catch (error) {
    if (!(error instanceof LogError) || error.code === 'LOG_TRUNCATE_IMPOSSIBLE') throw error
    throw impossible(options, `the log cannot be read: ${error.message}`, error)
  } finally {
    reader.close()
  }
  return { last, cut }
}

function impossible(options: TruncateLogOptions, found: string, cause?: LogError): LogError {
  return new LogError(
    'LOG_TRUNCATE_IMPOSSIBLE',
    `cannot truncate the history to zxid 0x${options.zxid.toString(16)}, because ${found}; a full snapshot is needed instead`,
    { file: options.logDirectory, cause },
  )
}

function cutFile(disk: Disk, cut: Cut, done: Done): void {
  const file = disk.openForWrite(cut.file, { truncate: false })
  handOver(
    (handed) => {
      file.truncate(cut.offset)
      file.sync(handed)
    },
    closing(file, done),
  )
}
