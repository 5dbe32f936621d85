/** Puts a grant or a limit into its list, without discarding an entry that the caller has not seen. */
import { HttpError } from '../http-error.ts'

export interface EntryKind<Entry> {
  /** No two entries of a list have the same key. */
  keyOf(entry: Entry): string
  nameOf(entry: Entry): string
  isSame(entry: Entry, other: Entry): boolean
  /** Why another entry with this one's key cannot be added. */
  obstacleOf(entry: Entry): string
}

export interface Replacement<Entry> {
  readonly entry: Entry
  /** The entry as the caller has read it, which may have another key. Null adds, and undefined replaces any entry with the key. */
  readonly replaces?: Entry | null | undefined
}

export function changedMeanwhile(name: string): HttpError {
  const message = `Somebody has changed ${name} in the meantime. Start again from the present state.`
  return new HttpError(409, 'SETTING_CHANGED', message)
}

/**
 * It can be repeated, as after a lost reply.
 * @returns the new list, and the entry that has left it
 * @throws HttpError SETTING_CHANGED or SETTING_EXISTS
 */
export function replaceEntry<Entry>(
  entries: readonly Entry[],
  kind: EntryKind<Entry>,
  { entry, replaces }: Replacement<Entry>,
): { readonly entries: Entry[]; readonly replaced: Entry | undefined } {
  const find = (wanted: Entry) => entries.find((it) => kind.keyOf(it) === kind.keyOf(wanted))
  const present = find(entry)
  const replaced = replaces === null ? undefined : find(replaces ?? entry)
  const isStored = present !== undefined && kind.isSame(present, entry)
  const isRepeat = isStored && (replaced ?? present) === present
  if (replaces && !isRepeat && !(replaced && kind.isSame(replaced, replaces)))
    throw changedMeanwhile(kind.nameOf(replaces))
  if (present !== undefined && present !== replaced && !isStored)
    throw new HttpError(409, 'SETTING_EXISTS', kind.obstacleOf(present))
  return {
    entries: [...entries.filter((it) => it !== present && it !== replaced), entry],
    replaced,
  }
}
