/** The children of the selected node, a page at a time. For a registry of services, these are the instances and their sessions. */
import type { Child, ChildrenPage, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useResource } from '../../../api/use-resource.ts'
import { changeQuery, route } from '../../../app/router.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { Segmented } from '../../../components/segmented.tsx'
import { Empty, Loaded } from '../../../components/states.tsx'
import { type Column, Table } from '../../../components/table.tsx'
import { PathLink, SessionLink } from '../../../components/user-text.tsx'
import { formatBytes, formatCount, formatDateTime, unknownValue } from '../../../format/format.ts'
import { allChildren, type ChildView, childViewOf, isSameView } from '../child-view.ts'
import { childPath } from '../paths.ts'

const pageLength = 25
/** The watch of the parent does not report changes of its children's values. */
const refreshMs = 5_000
/** A list that can be read at a glance needs no filter. */
const fewChildrenMax = 5
/** Typing sends no request until it has paused for this long. */
const typingPauseMs = 200

const orders = [
  { value: 'asc', label: 'Ascending' },
  { value: 'desc', label: 'Descending' },
] as const

const statColumns: readonly Column<Child>[] = [
  {
    title: 'Size',
    isNumeric: true,
    cell: ({ stat }) => (stat ? formatBytes(stat.dataLength) : unknownValue),
  },
  { title: 'Children', isNumeric: true, cell: ({ stat }) => formatCount(stat?.numChildren) },
  { title: 'Owner', cell: (child) => <Owner {...child} /> },
  {
    title: 'Modified',
    isNumeric: true,
    cell: ({ stat }) => (stat?.mtime ? formatDateTime(stat.mtime) : unknownValue),
  },
]

export function ChildrenCard({ node: { path, stat } }: { readonly node: TreeNode }) {
  const view = childViewOf(route.value.query)
  const page = Math.max(1, Math.trunc(Number(route.value.query.get('page'))) || 1)
  const query = { path, ...view, offset: (page - 1) * pageLength, limit: pageLength }
  const resource = useResource('GET /v1/children', { query, refreshMs })
  const shownZxid = useRef(stat.pzxid)
  useEffect(() => {
    // A reload would cancel the request of a list that is still loading.
    if (resource.isLoading || shownZxid.current === stat.pzxid) return
    shownZxid.current = stat.pzxid
    resource.reload()
  }, [stat.pzxid, resource.isLoading])
  // The previous rows stay until the next ones arrive, so that the page does not jump.
  const shown = useRef(resource.data)
  if (!resource.isLoading) shown.current = resource.data
  const data = shown.current
  const name: Column<Child> = {
    title: 'Name',
    cell: (child) => <PathLink path={childPath(path, child.name)} text={child.name} />,
  }
  const hasControls = stat.numChildren > fewChildrenMax || !isSameView(view, allChildren)
  return (
    <Card title="Children" actions={data && <Paging page={page} data={data} />} isFlush>
      {hasControls && <ViewControls {...view} />}
      <Loaded resource={{ ...resource, data }}>
        {({ children, total }) =>
          children.length === 0 ? (
            <Empty
              icon="tree"
              title={total === 0 && view.filter ? 'No name matches' : 'No more children'}
            />
          ) : (
            <Table
              label="Children"
              columns={[name, ...statColumns]}
              rows={children}
              rowKey={(it) => it.name}
            />
          )
        }
      </Loaded>
    </Card>
  )
}

function showPage(page: number): void {
  changeQuery({ page: page > 1 ? page : undefined })
}

function Paging({ page, data }: { readonly page: number; readonly data: ChildrenPage }) {
  const { offset, children, total } = data
  const lastPage = Math.max(1, Math.ceil(total / pageLength))
  if (page === 1 && lastPage === 1) return null
  return (
    <>
      {children.length > 0 && (
        <span class="muted">
          {formatCount(offset + 1)}–{formatCount(offset + children.length)} of {formatCount(total)}
        </span>
      )}
      <Button disabled={page === 1} onClick={() => showPage(Math.min(page - 1, lastPage))}>
        Previous
      </Button>
      <Button disabled={page >= lastPage} onClick={() => showPage(page + 1)}>
        Next
      </Button>
    </>
  )
}

function ViewControls({ filter, order }: ChildView) {
  const [typed, setTyped] = useState(filter)
  const applied = useRef(filter)
  // Only Back and Forward replace the text. The user may have typed more since the filter was applied.
  useLayoutEffect(() => {
    if (filter !== applied.current) setTyped((applied.current = filter))
  }, [filter])
  useLayoutEffect(() => {
    if (typed === filter) return undefined
    const timer = setTimeout(() => {
      applied.current = typed
      // Refining a filter adds no entry to the browser's history.
      changeQuery({ filter: typed || undefined, page: undefined }, { replace: filter !== '' })
    }, typingPauseMs)
    return () => clearTimeout(timer)
  }, [typed, filter])
  return (
    <div class="row children-view">
      <input
        type="search"
        aria-label="Filter the children"
        placeholder="Filter by name"
        maxLength={256}
        autocomplete="off"
        spellcheck={false}
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <Segmented
        label="Order by name"
        options={orders}
        value={order}
        onChange={(it) => changeQuery({ order: it === 'desc' ? it : undefined, page: undefined })}
      />
    </div>
  )
}

function Owner({ state, stat }: Child) {
  if (stat === null)
    return <span class="muted">{state === 'denied' ? 'Not readable' : 'Deleted'}</span>
  if (stat.ephemeralOwner === null) return <span class="muted">None</span>
  return <SessionLink id={stat.ephemeralOwner} />
}
