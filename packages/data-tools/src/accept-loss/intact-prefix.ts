/** The longest beginning of a ledger that has no gap: the newest readable tree, and the log after it up to the first damage. */
import type { Disk } from '@quorate/log/disk/disk'
import { LogFileReader } from '@quorate/log/txn-log/log-file-reader'
import { type LogPlace, LogPlaces } from '@quorate/log/txn-log/log-places'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Directories } from '@quorate/server/storage/log-marker'
import { markedZxidsIn } from '@quorate/server/storage/stopped-verdict'
import { foldersOf } from '../history/ledger-files.ts'
import { logAfter, type LoggedTransaction, writeLogFile } from '../history/log-file.ts'
import {
  type Base,
  basesOf,
  emptyBase,
  isFileDamage,
  receivedBase,
  unlessDamaged,
} from './prefix-bases.ts'

export interface IntactPrefix {
  readonly lastZxid: Zxid
  /** The highest zxid that the mark or any file shows. */
  readonly highestZxid: Zxid
  /** Writes one snapshot and at most one log file. */
  save(directory: string): void
}

/** Only reads. */
export function intactPrefixOf(disk: Disk, places: Directories): IntactPrefix {
  const received = receivedBase(disk, places)
  if (received !== undefined)
    return { lastZxid: received.zxid, highestZxid: received.zxid, save: received.save }
  const [snapshots, logs] = foldersOf(disk, places)
  // Even a damaged snapshot shows that its transaction existed.
  const expectedZxids = [...markedZxidsIn(disk, places), ...snapshots.files.map(({ zxid }) => zxid)]
  let highestZxid = expectedZxids.reduce((a, b) => Math.max(a, b), 0)
  for (const { path } of logs.files.slice(-1))
    for (const { zxid } of intactRecords(disk, path)) highestZxid = Math.max(highestZxid, zxid)

  function* transactionsAfter({ zxid }: Base): Generator<LoggedTransaction> {
    const more = { expectedZxids, places: new PlacesAfterDamage(disk) }
    try {
      yield* logAfter(disk, logs.directory, zxid, more)
    } catch (error) {
      if (!isFileDamage(error)) throw error
    }
  }

  for (const base of basesOf(disk, places)) {
    let lastZxid = base.zxid
    for (const { zxid } of transactionsAfter(base)) lastZxid = zxid
    if (lastZxid < base.exactZxid) continue
    const save = (directory: string): void => {
      base.save(directory)
      writeLogFile(disk, directory, [transactionsAfter(base)])
    }
    return { lastZxid, highestZxid: Math.max(highestZxid, lastZxid), save }
  }
  return { lastZxid: 0, highestZxid, save: emptyBase(disk).save }
}

/** Lets a reader skip damaged records that the snapshot covers. */
class PlacesAfterDamage extends LogPlaces {
  readonly #disk: Disk

  constructor(disk: Disk) {
    super()
    this.#disk = disk
  }

  override find(path: string, zxid: Zxid): LogPlace | undefined {
    let found: LogPlace | undefined
    for (const record of intactRecords(this.#disk, path)) {
      if (record.zxid > zxid + 1) break
      if (record.followsDamage) found = record
    }
    return found
  }
}

/** All intact records of a file, including those after damage. */
function* intactRecords(
  disk: Disk,
  path: string,
): Generator<LogPlace & { readonly followsDamage: boolean }> {
  for (let offset: number | undefined = 0; offset !== undefined;) {
    const from: LogPlace = { zxid: 0, offset }
    const reader = unlessDamaged(() => new LogFileReader(disk, path, from))
    if (reader === undefined) return
    try {
      while (unlessDamaged(() => reader.next()) === true)
        yield { zxid: reader.zxid, offset: reader.offset, followsDamage: reader.offset === offset }
    } finally {
      reader.close()
    }
    offset = reader.tail?.resumesAt
  }
}
