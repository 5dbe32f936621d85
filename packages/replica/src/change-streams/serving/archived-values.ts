/** Fills in the values that a page of a subtree's history lacks. Only a record that its reader may see in full lacks one. */
import { ChangeFlag, ChangeStatus, ChangeType } from '@quorate/protocol/client/change-records'
import {
  emptySubtreePage,
  type SubtreePage,
  type SubtreeRecord,
} from '@quorate/protocol/client/subtree-records'
import type { ValueArchive, WantedValue } from '../../change-journal/value-archive.ts'

type EndingChange = Pick<SubtreeRecord, 'type' | 'zxid' | 'path' | 'stat'>

/** The result may have fewer records. @param top the subtree of the page */
export function addArchivedValues(
  archive: ValueArchive,
  top: string,
  page: SubtreePage,
  done: (page: SubtreePage) => void,
): void {
  const places = page.records.flatMap(({ type, flags }, index) =>
    type !== ChangeType.created && flags === ChangeFlag.valueMissing ? [index] : [],
  )
  if (places.length === 0) return done(page)
  // The other values are views of the journal.
  const records = page.records.map((it): SubtreeRecord => ({
    ...it,
    value: it.value && new Uint8Array(it.value),
  }))
  const wanted = places.map((index) => valueBefore(records[index]!))
  archive.find(top, wanted, (found) => {
    if (found === 'later') return done(emptySubtreePage(ChangeStatus.later))
    for (const [at, value] of found.entries())
      if (value !== undefined) Object.assign(records[places[at]!]!, { flags: 0, value })
    done({ ...page, records: records.slice(0, places[found.length]) })
  })
}

/** A deletion has the node's last Stat, and a write has the new one. */
export function valueBefore({ type, zxid: endZxid, path, stat }: EndingChange): WantedValue {
  const { version, czxid, ctime, mzxid, mtime } = stat
  if (type === ChangeType.deleted)
    return { path, endZxid, version, mzxidMin: mzxid, mzxidMax: mzxid, mtime }
  const range = { mzxidMin: czxid, mzxidMax: endZxid - 1, mtime: version === 1 ? ctime : undefined }
  return { path, endZxid, version: (version - 1) | 0, ...range }
}
