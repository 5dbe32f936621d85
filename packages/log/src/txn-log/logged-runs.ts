/** Identifies the ledger of files that have no `durableMark`, or one of an earlier release, by the log files that begin an epoch. */
import { counterOf } from '@quorate/protocol/txn/zxid'
import { type LedgerRun, runCountMax } from '@quorate/protocol/peer/lineage'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { txnTimeMs } from '@quorate/protocol/txn/txn-records'
import { type DataFile, listLogs } from '../disk/data-directories.ts'
import type { Disk } from '../disk/disk.ts'
import { LogFileReader } from './log-file-reader.ts'

/** Reads the start of a few of the oldest such files. One that is damaged is only less evidence. */
export function loggedRuns(disk: Disk, directory: string): LedgerRun[] {
  const logs = ifReadable(() => listLogs(disk, directory)) ?? []
  return logs
    .filter(({ zxid }) => counterOf(zxid) === 1)
    .slice(0, runCountMax)
    .flatMap((log) => ifReadable(() => runAtStart(disk, log)) ?? [])
}

function runAtStart(disk: Disk, log: DataFile): LedgerRun | undefined {
  const reader = new LogFileReader(disk, log.path)
  try {
    // A Raft term begins with an entry that has no time.
    for (const zxid of [log.zxid, log.zxid + 1]) {
      if (!reader.next() || reader.zxid !== zxid) return undefined
      const timeMs = txnTimeMs(reader.bytes, reader.start)
      if (timeMs !== 0) return { firstZxid: log.zxid, previousZxid: -1, timeMs }
    }
    return undefined
  } finally {
    reader.close()
  }
}
