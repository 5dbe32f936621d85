/** The tree, and the node that the address names: `#/tree?path=/app`. */
import './tree.css'
import { effect, untracked } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { generation } from '../../api/connection.ts'
import { authorization } from '../../api/credentials.ts'
import { ownSubtreeOf, ownSubtrees, startPath } from '../../api/grants.ts'
import { isReadOnly } from '../../api/identity.ts'
import { navigate, route } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { Page } from '../../components/page.tsx'
import { childViewOf } from './child-view.ts'
import { NodePanel } from './node/node-panel.tsx'
import { useNode } from './node/use-node.ts'
import { liveNodes } from './outline/live-nodes.ts'
import { Outline } from './outline/outline.ts'
import { TreeView } from './outline/tree-view.tsx'
import { SearchBox, SearchResults } from './search.tsx'

/** Outlives the page, so that the same nodes are open when the user returns. */
const outline = new Outline()

effect(() => {
  void authorization.value
  untracked(() => outline.forget())
})

function select(path: string): void {
  const { query } = route.peek()
  // A click on the selected node opens or closes it, which must not reset its filter.
  const view = query.get('path') === path && !query.has('search') && Object.fromEntries(query)
  navigate('tree', view || { path, tab: query.get('tab') ?? undefined })
}

function onChanged(parent: string, next: string): void {
  outline.refresh(parent)
  select(next)
  // The button that had the focus disappears with the panel of the previous node.
  setTimeout(() => document.querySelector<HTMLElement>('.tree')?.focus())
}

export function TreePage() {
  const { query } = route.value
  const selected = query.get('path') || startPath.value
  const top = ownSubtreeOf(selected) ?? startPath.value
  const search = {
    selected,
    top,
    text: query.get('search') ?? '',
    under: query.get('under') || top,
  }
  const node = useNode(selected)
  const isValid = node.error?.status !== 400
  const isSearching = search.text !== ''
  useEffect(() => outline.refresh(), [generation.value, ownSubtrees.value.join()])
  const view = childViewOf(query)
  useEffect(() => outline.arrange(selected, view), [selected, view.filter, view.order])
  useEffect(() => outline.reveal(selected), [selected, isSearching])
  const isLive = liveNodes.value !== undefined
  const status = (
    <>
      {isReadOnly.value && <Badge>Editing is off</Badge>}
      <Badge tone={isLive ? 'good' : 'neutral'}>
        <span class="dot" />
        {isLive ? 'Live' : 'Not live'}
      </Badge>
    </>
  )
  return (
    <Page
      title="Tree"
      description="Nodes, values and ACLs, as your credentials allow."
      actions={status}
    >
      <div class="tree-layout">
        <div class={`card tree-side${isSearching ? ' tree-searching' : ''}`}>
          <SearchBox {...search} />
          {isSearching && <SearchResults {...search} />}
          <TreeView
            outline={outline}
            selected={selected}
            isSelectedValid={isValid}
            onSelect={select}
          />
          <p class="tree-hint tree-keys muted">
            Arrows move, Enter selects, typing finds a sibling.
          </p>
        </div>
        <NodePanel key={selected} path={selected} resource={node} onChanged={onChanged} />
      </div>
    </Page>
  )
}
