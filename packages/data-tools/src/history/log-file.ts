/** Reads the log, and writes a new log file, on a blocking disk. */
import type { Disk, Done } from '@quorate/log/disk/disk'
import { rethrow } from '@quorate/log/disk/steps'
import type { LogTail } from '@quorate/log/txn-log/torn-tail'
import { TxnLogReader, type TxnLogReaderOptions } from '@quorate/log/txn-log/txn-log-reader'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface LoggedTransaction {
  readonly zxid: Zxid
  readonly bytes: Uint8Array
}

const bufferedBytesMax = 4 * 1_048_576

/** Each transaction is valid until the next one is read. @returns how the files end */
export function* logAfter(
  disk: Disk,
  directory: string,
  after: Zxid,
  more: Pick<TxnLogReaderOptions, 'expectedZxids' | 'places'> = {},
): Generator<LoggedTransaction, readonly LogTail[]> {
  const options = { ...more, disk, directory, after, mayOverlap: true }
  const reader = new TxnLogReader(options)
  try {
    while (reader.next())
      yield { zxid: reader.zxid, bytes: reader.bytes.subarray(reader.start, reader.end) }
    return reader.tails
  } finally {
    reader.close()
  }
}

/** The file is durable when this returns. Without transactions there is no file. */
export function writeLogFile(
  disk: Disk,
  directory: string,
  parts: readonly Iterable<LoggedTransaction>[],
): void {
  const log = new TxnLog(disk, directory, { preallocateBytes: 0 })
  let syncedBytes = 0
  for (const transactions of parts)
    for (const { zxid, bytes } of transactions) {
      log.append(zxid, bytes)
      if (log.bytesSinceRoll - syncedBytes < bufferedBytesMax) continue
      syncedBytes = log.bytesSinceRoll
      step((done) => log.sync(done))
    }
  step((done) => log.close(done))
}

/** The disk blocks, so the work has ended when it returns. */
export function step(work: (done: Done) => void): void {
  const outcomes: (Error | undefined)[] = []
  work((error) => outcomes.push(error))
  assertInvariant(outcomes.length === 1, 'a step on a blocking disk ends before it returns')
  rethrow(outcomes[0])
}
