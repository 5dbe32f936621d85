/** A WAI-ARIA tree that renders only the rows in view. The focus stays on the tree, which names its active row. */
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { Icon } from '../../../components/icon.tsx'
import { UserText } from '../../../components/user-text.tsx'
import { formatCount, formatPlural } from '../../../format/format.ts'
import { visibleText } from '../../../format/visible-text.ts'
import { ancestorsOf, nameOf } from '../paths.ts'
import { drafts } from '../value/drafts.ts'
import { liveNodes, useLiveNodes } from './live-nodes.ts'
import type { Outline } from './outline.ts'
import type { Row } from './rows.ts'
import { handleKey, isExpandable } from './tree-keys.ts'
import { rowHeight, useVirtualRows } from './use-virtual-rows.ts'

export interface TreeViewProps {
  readonly outline: Outline
  readonly selected: string
  /** False if the server has rejected the selected path, which would also fail the watch. */
  readonly isSelectedValid: boolean
  readonly onSelect: (path: string) => void
}

export function TreeView(props: TreeViewProps) {
  const { outline, selected, isSelectedValid, onSelect } = props
  const element = useRef<HTMLDivElement>(null)
  const rows = outline.rows.value
  const view = useVirtualRows(element, rows.count)
  const cursor = outline.cursorRow()
  const inView = rows.between(view.first, view.end)
  const isCursorInView = inView.some(({ index }) => index === cursor.index)

  useEffect(() => outline.show(view.first, view.end), [view.first, view.end])
  useEffect(() => () => outline.show(0, 0), [])
  useLayoutEffect(() => {
    const target = outline.scrollTarget.value
    if (target !== undefined) view.scrollTo(target)
    outline.scrollTarget.value = undefined
  }, [outline.scrollTarget.value])
  const paths = inView.flatMap(({ path, parent }) => path ?? parent?.path ?? [])
  useLiveNodes(
    [isSelectedValid ? selected : '/', ...ancestorsOf(paths[0] ?? '/'), ...paths],
    (path, state) => outline.observe(path, state),
  )

  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.key === '/') return
    if (handleKey(outline, event, view.pageRows, onSelect)) event.preventDefault()
  }
  return (
    <div
      ref={element}
      class="tree"
      role="tree"
      aria-label="Nodes"
      aria-activedescendant={`tree-row-${cursor.index}`}
      tabIndex={0}
      onScroll={view.measure}
      onKeyDown={onKeyDown}
    >
      <div class="tree-rows" style={{ height: view.height }}>
        {(isCursorInView ? inView : [...inView, cursor]).map((row) => (
          <TreeRow
            key={row.index}
            {...props}
            row={row}
            top={view.topOf(row.index)}
            isCursor={row.index === cursor.index}
          />
        ))}
      </div>
    </div>
  )
}

interface TreeRowProps extends TreeViewProps {
  readonly row: Row
  readonly top: number
  readonly isCursor: boolean
}

function TreeRow({ outline, selected, onSelect, row, top, isCursor }: TreeRowProps) {
  const { index, level, parent, position, path, child } = row
  const common = {
    id: `tree-row-${index}`,
    class: `tree-row${isCursor ? ' tree-cursor' : ''}`,
    role: 'treeitem',
    'aria-level': level,
    'aria-posinset': position + 1,
    'aria-setsize': parent?.total ?? 1,
    style: { top, height: rowHeight, paddingLeft: 4 + 14 * Math.min(level - 1, 12) },
  } as const
  if (path === undefined) {
    return (
      <div {...common} aria-disabled="true">
        <span class="tree-toggle" />
        <span class="muted">{parent?.problem ?? 'Loading…'}</span>
      </div>
    )
  }
  const { state, stat } = liveNodes.value?.get(path) ?? child ?? {}
  const canOpen = isExpandable(row)
  const isFiltered = outline.viewOf(path).filter !== ''
  const notes = [
    canOpen && stat && formatPlural(stat.numChildren, 'child node'),
    isFiltered && 'filtered',
    stat?.ephemeralOwner && 'ephemeral',
    state === 'denied' && 'access denied',
    drafts.value.has(path) && 'unsaved draft',
  ]
  const toggle = (event: Event): void => {
    if (!canOpen) return
    event.stopPropagation()
    outline.toggle(path)
  }
  const select = (): void => {
    if (canOpen && (path === selected || !outline.isOpen(path))) outline.toggle(path)
    outline.moveTo(index)
    onSelect(path)
  }
  return (
    <div
      {...common}
      aria-description={notes.filter(Boolean).join(', ')}
      aria-selected={path === selected}
      aria-expanded={canOpen ? outline.isOpen(path) : undefined}
      title={visibleText(path)}
      onClick={select}
    >
      <span class="tree-toggle" onClick={toggle}>
        {canOpen && <Icon name="chevron" />}
      </span>
      <UserText text={nameOf(path)} />
      {drafts.value.has(path) && <Icon name="edit" />}
      {stat?.ephemeralOwner && <Icon name="clock" />}
      {state === 'denied' && <Icon name="lock" />}
      {canOpen && stat && (
        <span class="tree-count" aria-hidden="true">
          {formatCount(stat.numChildren)}
          {isFiltered && ', filtered'}
        </span>
      )}
    </div>
  )
}
