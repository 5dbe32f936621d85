/** How far back an undo reaches. */

/** The earliest time to which any change can be undone. Null if the history is off, and undefined if that is not known. */
export type UndoReach = number | null | undefined

/** The same for each group that one member serves. The root group is 0. */
export type MemberReach = Readonly<Record<string, number>> | null | undefined

/** A subtree may span all groups, so the worst of them counts. A group reaches as far as its best member. */
export function undoReachOf(members: readonly MemberReach[]): UndoReach {
  const groups = new Set(members.flatMap((it) => Object.keys(it ?? {})))
  const times = [...groups].map((id) => Math.min(...members.map((it) => it?.[id] ?? Infinity)))
  return times.length > 0 ? Math.max(...times) : members.find((it) => it === null)
}
