/** Lists the transactions that a scheduled backup has archived. */
import { LogError } from '@quorate/log'
import { archivedLogDirectory, type GroupZxids, type StoredBackup } from '@quorate/log/internal'
import { checkpointZxidsIn } from '@quorate/partition/internal'
import { JuteReader, OpCode, txnHeader, type Zxid } from '@quorate/protocol'
import { toolDisk } from '../files/tool-disk.ts'
import { logAfter } from '../history/log-file.ts'

export interface ArchivedTxn {
  readonly zxid: Zxid
  readonly timeMs: number
  /** If it is a checkpoint of the root group: how far the data groups had committed just before it. */
  readonly checkpoint: GroupZxids | undefined
}

export function groupsOf({ manifest }: StoredBackup): readonly number[] {
  return Object.keys(manifest.ends).map(Number)
}

/** Ends where the manifest says that the log does, or before a missing or damaged file. */
export function* archivedTxns(
  { path, manifest }: StoredBackup,
  group: number,
): Generator<ArchivedTxn> {
  const start = manifest.starts[group] ?? 0
  const end = manifest.ends[group] ?? 0
  try {
    for (const { zxid, bytes } of logAfter(toolDisk, archivedLogDirectory(path, group), start)) {
      if (zxid > end) return
      const reader = new JuteReader(bytes, 0, bytes.length)
      const { time, type } = txnHeader.decode(reader)
      const isControl = group === 0 && type === OpCode.partition
      yield { zxid, timeMs: time, checkpoint: isControl ? checkpointZxidsIn(reader) : undefined }
    }
  } catch (error) {
    if (!(error instanceof LogError)) throw error
  }
}
