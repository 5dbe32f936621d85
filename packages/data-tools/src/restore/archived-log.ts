/** Lists the transactions that a scheduled backup has archived. */
import { LogError, TxnLogReader } from '@quorate/log'
import { archivedLogDirectory, type StoredBackup } from '@quorate/log/internal'
import { JuteReader, txnHeader, type Zxid } from '@quorate/protocol'
import { backupPorts } from '../files/checkpoint-source.ts'

export interface ArchivedTxn {
  readonly zxid: Zxid
  readonly timeMs: number
}

export function groupsOf({ manifest }: StoredBackup): readonly number[] {
  return Object.keys(manifest.ends).map(Number)
}

/** Ends where the manifest says that the log does, or before a missing or damaged file. */
export function* archivedTxns(
  { path, manifest }: StoredBackup,
  group: number,
): Generator<ArchivedTxn> {
  const directory = archivedLogDirectory(path, group)
  const log = new TxnLogReader({ ...backupPorts, directory, after: manifest.starts[group] ?? 0 })
  const reader = new JuteReader(log.bytes, 0, 0)
  try {
    while (log.zxid < manifest.ends[group]! && log.next()) {
      const { zxid, time } = txnHeader.decode(reader.reset(log.bytes, log.start, log.end))
      yield { zxid, timeMs: time }
    }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
  } finally {
    log.close()
  }
}
