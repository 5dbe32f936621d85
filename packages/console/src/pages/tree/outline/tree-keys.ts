/** The keys of the WAI-ARIA tree pattern. */
import { namesTowardsGrants } from '../../../api/grants.ts'
import { liveNodes } from './live-nodes.ts'
import type { Outline } from './outline.ts'
import type { Row } from './rows.ts'

const typingPauseMs = 800

/** The name being typed. Its parent is kept, because the cursor has no row while a match is being located. */
let typed: { readonly text: string; readonly parent: string; readonly atMs: number } | undefined

export function isExpandable({ path, child }: Row): boolean {
  if (path === undefined) return false
  const stat = (liveNodes.value?.get(path) ?? child)?.stat
  return path === '/' || (stat?.numChildren ?? 0) > 0 || namesTowardsGrants(path).length > 0
}

/** @returns whether the key belongs to the tree */
export function handleKey(
  outline: Outline,
  { key, timeStamp }: KeyboardEvent,
  pageRows: number,
  select: (path: string) => void,
): boolean {
  const row = outline.cursorRow()
  const { index, path, parent } = row
  const isOpen = path !== undefined && outline.isOpen(path) && isExpandable(row)
  const target = {
    ArrowDown: index + 1,
    ArrowUp: index - 1,
    PageDown: index + pageRows,
    PageUp: index - pageRows,
    Home: 0,
    End: Infinity,
  }[key]
  const previous = typed
  typed = undefined
  if (target !== undefined) outline.moveTo(target)
  else if (key === 'ArrowRight') {
    if (isOpen) outline.moveTo(index + 1)
    else if (path !== undefined && isExpandable(row)) outline.toggle(path)
  } else if (key === 'ArrowLeft') {
    if (isOpen) outline.toggle(path)
    else if (parent !== undefined) outline.reveal(parent.path)
  } else if (key === 'Enter' || key === ' ') {
    if (path !== undefined) select(path)
  } else if (key.length === 1) {
    const isContinued = previous !== undefined && timeStamp - previous.atMs < typingPauseMs
    const start = isContinued ? previous : { text: '', parent: parent?.path ?? '/' }
    const current = { text: start.text + key, parent: start.parent, atMs: timeStamp }
    typed = current
    void outline.seek(current.parent, current.text, () => typed === current)
  } else {
    // Shift is part of typing a name.
    typed = previous
    return false
  }
  return true
}
