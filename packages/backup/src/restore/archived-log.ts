/** Lists the transactions that a scheduled backup has archived. */
import { LogError } from '@quorate/log/log-error'
import { TxnLogReader } from '@quorate/log/txn-log/txn-log-reader'
import {
  archivedLogDirectory,
  type GroupZxids,
  type StoredBackup,
} from '@quorate/log/backup/stored-backups'
import { checkpointZxidsIn } from '@quorate/partition/restore/logged-checkpoint'
import { OpCode } from '@quorate/protocol/client/op-code'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { txnHeader } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { RestoreFiles } from './restore-ports.ts'

export interface ArchivedTxn {
  readonly zxid: Zxid
  /** The first entry of a Raft or Paxos leader has no date, and gets that of the transaction before it. */
  readonly timeMs: number
  readonly hasOwnDate: boolean
  /** If it is a checkpoint of the root group: how far the data groups had committed just before it. */
  readonly checkpoint: GroupZxids | undefined
}

export function groupsOf({ manifest }: StoredBackup): readonly number[] {
  return Object.keys(manifest.ends).map(Number)
}

/** Ends where the manifest says that the log does, or before a missing or damaged file. */
export function* archivedTxns(
  { disk }: RestoreFiles,
  { path, manifest }: StoredBackup,
  group: number,
): Generator<ArchivedTxn> {
  const directory = archivedLogDirectory(path, group)
  const after = manifest.starts[group] ?? 0
  const end = manifest.ends[group] ?? 0
  let log: TxnLogReader | undefined
  let timeMs = 0
  try {
    log = new TxnLogReader({ disk, directory, after, mayOverlap: true })
    while (log.next() && log.zxid <= end) {
      const reader = new JuteReader(log.bytes, log.start, log.end)
      const { time, type } = txnHeader.decode(reader)
      const isControl = group === 0 && type === OpCode.partition
      const checkpoint = isControl ? checkpointZxidsIn(reader) : undefined
      timeMs = time || timeMs
      yield { zxid: log.zxid, timeMs, hasOwnDate: time !== 0, checkpoint }
    }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
  } finally {
    log?.close()
  }
}
