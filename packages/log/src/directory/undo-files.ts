/**
 * Which files an undo needs (ADR 71). A base is a snapshot or a checkpoint.
 *
 * 1. The journal has every value that was written after its beginning. The last base before that, and the logs after it, have all others.
 * 2. Of the later bases, one is needed to take that place, and the first after each gap in the log.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { fileKinds } from './file-kinds.ts'
import { indexAt, type ListedFile, ofKind, type StoredFile } from './inventory.ts'

/** The replica's own files and those in `undo-1`, oldest first. */
export type UndoSources<File = ListedFile> = Readonly<Record<'bases' | 'logs', readonly File[]>>

export interface JournalSpan {
  /** The beginning of the journal as a zxid of the log, or an earlier one. */
  readonly beginZxid: Zxid
  /** Whether another member may still fill a gap, which moves the beginning back. */
  readonly hasGap: boolean
  /** No change from before this time is retained. An idle journal keeps its beginning, while sessions still add to the log. */
  readonly expiredMs: number
}

export function isForUndo({ kind }: ListedFile): boolean {
  return fileKinds[kind].folder === fileKinds.undoLog.folder
}

export function isCheckpoint({ kind }: ListedFile): boolean {
  return kind === 'checkpoint' || kind === 'undoCheckpoint'
}

export function undoSourcesOf<File extends ListedFile>(
  files: readonly File[],
  { isStored }: { readonly isStored: boolean },
): UndoSources<File> {
  const distinct = (...kinds: ListedFile['kind'][]): File[] =>
    ofKind(files, ...kinds)
      .toSorted((a, b) => a.zxid - b.zxid || b.lastZxid - a.lastZxid || 0)
      .filter(({ zxid }, index, sorted) => zxid !== sorted[index - 1]?.zxid)
  return {
    bases: distinct(isStored ? 'checkpoint' : 'snapshot', 'undoSnapshot', 'undoCheckpoint'),
    logs: distinct('log', 'undoLog'),
  }
}

export function neededBases(
  { bases, logs }: UndoSources<StoredFile>,
  span: JournalSpan,
): StoredFile[] {
  const lastExpired = bases.findLastIndex(({ writtenAtMs }) => writtenAtMs < span.expiredMs)
  const recent = bases.slice(
    Math.max(indexAt(bases, span.hasGap ? 0 : span.beginZxid), lastExpired),
  )
  return recent.filter(
    (base, index) => !isForUndo(base) || index < 2 || hasGap(logs, recent[index - 1]!, base),
  )
}

/** The files may lack the values that ended before this time. 0 if they reach as far back as the journal. */
export function undoReachOf(
  sources: UndoSources<StoredFile>,
  span: JournalSpan,
  nowMs: number,
): number {
  const bases = neededBases(sources, span)
  const [first, second] = bases.slice(indexAt(bases, span.beginZxid))
  if (first === undefined || first.zxid > span.beginZxid) return first?.writtenAtMs ?? 0
  return hasGap(sources.logs, first, { ...(second ?? first), zxid: span.beginZxid })
    ? (second?.writtenAtMs ?? nowMs)
    : 0
}

/** A change of the storage mode also removes logs. */
function hasGap(logs: readonly ListedFile[], from: ListedFile, to: ListedFile): boolean {
  return (
    isCheckpoint(from) !== isCheckpoint(to) ||
    logs.some(({ lastZxid }) => from.zxid <= lastZxid && lastZxid < to.zxid)
  )
}
