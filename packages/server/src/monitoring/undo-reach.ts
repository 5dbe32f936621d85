/** How far back an undo reaches. */

/** The earliest time to which any change can be undone. Null if the history is off, and undefined if that is not known. */
export type UndoReach = number | null | undefined

/** An ensemble reaches as far as its best member, because an undo tries each of them. */
export function bestUndoReach(reaches: readonly UndoReach[]): UndoReach {
  const times = reaches.filter((it) => typeof it === 'number')
  return times.length > 0 ? Math.min(...times) : reaches.find((it) => it === null)
}
