/** What a tool must know about the change journal of a stopped replica. */
import { folderOf } from '@quorate/log/directory/file-kinds'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { ChangeJournal } from './change-journal.ts'
import { journalSettingsOf } from './journal-settings.ts'
import type { SegmentFilesParts } from './segment-files.ts'

/** See `ChangeJournal.neededLogZxidBefore`. The replica must be locked, because its journal is opened as at a start. */
export function neededLogZxidIn(replica: Omit<SegmentFilesParts, 'failed'>, zxid: Zxid): Zxid {
  if (replica.disk.list(folderOf('journal', replica.dataDirectory)).length === 0) return Infinity
  const driver = { monotonicMs: 0, wallMs: 0, report() {} }
  const journal = new ChangeJournal({ ...replica, settings: journalSettingsOf(), driver })
  journal.start()
  return journal.neededLogZxidBefore(zxid)
}
