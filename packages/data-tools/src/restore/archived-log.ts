/** Lists the transactions that a scheduled backup has archived. */
import { LogError } from '@quorate/log'
import { archivedLogDirectory, type StoredBackup } from '@quorate/log/internal'
import { JuteReader, txnHeader, type Zxid } from '@quorate/protocol'
import { toolDisk } from '../files/tool-disk.ts'
import { logAfter } from '../history/log-file.ts'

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
  const [start = 0, end = 0] = [manifest.starts[group], manifest.ends[group]]
  try {
    for (const { zxid, bytes } of logAfter(toolDisk, archivedLogDirectory(path, group), start)) {
      if (zxid > end) return
      yield { zxid, timeMs: txnHeader.decode(new JuteReader(bytes, 0, bytes.length)).time }
    }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
  }
}
