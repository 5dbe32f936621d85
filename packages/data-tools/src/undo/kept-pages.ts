/**
 * Keeps the newest pages of the first walk through each group's history, because an undo reads the same changes up to three times.
 *
 * 1. Every walk that reads them begins at the server, so it has the changes that were made since the first one.
 * 2. A walk yields each change once, newest first, wherever the pages of the two walks end.
 */
import { ChangeStatus, ChangeType } from '@quorate/protocol/client/change-records'
import type { SubtreePage, SubtreePageHead } from '@quorate/protocol/client/subtree-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Change } from './change.ts'

export interface ChangePage {
  readonly page: SubtreePage
  /** The page's records that are in the scope of the undo. */
  readonly changes: readonly Change[]
}

/** Reads the pages that follow a cursor, or else all of them, from the server. */
type FreshPages = (before: Uint8Array | null) => AsyncIterable<ChangePage>

/** Older pages are read again. */
const keptBytesMaxDefault = 128 * 1_048_576
/** An estimate of the memory for a change without its path, value and ACL. */
const changeBytes = 512

export function isLastPage({ status, isComplete, next }: SubtreePageHead): boolean {
  return status !== ChangeStatus.ok || isComplete || next === null
}

export class KeptPages {
  readonly #pagesByGroup = new Map<number, ChangePage[]>()
  #freeBytes: number

  constructor(bytesMax: number = keptBytesMaxDefault) {
    this.#freeBytes = bytesMax
  }

  /** Only for pages with an `extent`, whose content does not depend on the requested time. */
  read(group: number, fresh: FreshPages): AsyncIterable<ChangePage> {
    const kept = this.#pagesByGroup.get(group)
    if (kept?.[0] !== undefined) return replay(kept, fresh)
    return this.#keep(group, fresh)
  }

  /** Where a walk may begin that needs only the changes up to the zxid. Null is the newest change. */
  cursorFor(group: number, zxid: Zxid): Uint8Array | null {
    const kept = this.#pagesByGroup.get(group)
    return kept?.findLast(({ page }) => page.next && page.extent!.zxid > zxid)?.page.next ?? null
  }

  async *#keep(group: number, fresh: FreshPages): AsyncGenerator<ChangePage> {
    const kept: ChangePage[] = []
    this.#pagesByGroup.set(group, kept)
    let isKeeping = true
    /** How many more deletions than other changes are kept. */
    let surplus = 0
    for await (const each of fresh(null)) {
      const { page, changes } = each
      if (isKeeping) {
        const { length } = changes.filter(({ type }) => type === ChangeType.deleted)
        // What precedes a large delete is seldom needed again.
        const isEarlier = length === 0 && changes.length > 0 && surplus > changes.length
        surplus += 2 * length - changes.length
        isKeeping =
          !isEarlier && page.extent !== undefined && (this.#freeBytes -= bytesOf(page)) >= 0
      }
      if (isKeeping) kept.push(each)
      yield each
    }
  }
}

async function* replay(kept: readonly ChangePage[], fresh: FreshPages): AsyncGenerator<ChangePage> {
  const { lastZxid } = kept[0]!.page.extent!
  /** The fresh pages have all changes after this zxid, and may have only a part of its own. */
  let jointZxid = Infinity
  for await (const each of fresh(null)) {
    const { page, changes } = each
    if (!isLastPage(page) && page.extent !== undefined && page.extent.zxid <= lastZxid) {
      yield { page, changes: changes.filter(({ zxid }) => zxid > page.extent!.zxid) }
      jointZxid = page.extent.zxid
      break
    }
    yield each
  }
  if (jointZxid === Infinity) return
  const older = ({ page, changes }: ChangePage): ChangePage => ({
    page,
    changes: changes.filter(({ zxid }) => zxid <= jointZxid),
  })
  for (const each of kept) yield older(each)
  const { page: last } = kept.at(-1)!
  if (!isLastPage(last)) for await (const each of fresh(last.next)) yield older(each)
}

function bytesOf({ records }: SubtreePage): number {
  let bytes = 0
  for (const { path, value, acl } of records) {
    bytes += changeBytes + 2 * path.length + (value?.length ?? 0)
    for (const { id } of acl) bytes += id.id.length
  }
  return bytes
}
