/** The children of the selected node, a page at a time. For a registry of services, these are the instances and their sessions. */
import type { Child, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useResource } from '../../../api/use-resource.ts'
import { Card } from '../../../components/card.tsx'
import { pageButtons } from '../../../components/page-buttons.tsx'
import { Empty, Loaded } from '../../../components/states.tsx'
import { type Column, Table } from '../../../components/table.tsx'
import { PathLink, SessionLink } from '../../../components/user-text.tsx'
import { formatBytes, formatCount, formatDateTime, unknownValue } from '../../../format/format.ts'
import { childPath } from '../paths.ts'

const pageLength = 25
/** The watch of the parent does not report changes of its children's values. */
const refreshMs = 5_000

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
  const [cursors, setCursors] = useState<readonly string[]>([])
  const query = { path, after: cursors.at(-1), limit: pageLength }
  const resource = useResource('GET /v1/children', { query, refreshMs })
  const shownZxid = useRef(stat.pzxid)
  useEffect(() => {
    // A reload would cancel the request of a list that is still loading.
    if (resource.isLoading || shownZxid.current === stat.pzxid) return
    shownZxid.current = stat.pzxid
    resource.reload()
  }, [stat.pzxid, resource.isLoading])
  const name: Column<Child> = {
    title: 'Name',
    cell: (child) => <PathLink path={childPath(path, child.name)} text={child.name} />,
  }
  const { data } = resource
  const paging = pageButtons(cursors, data?.next ?? undefined, setCursors)
  const range = paging && data && data.children.length > 0 && (
    <span class="muted">
      {formatCount(data.offset + 1)}–{formatCount(data.offset + data.children.length)} of{' '}
      {formatCount(data.total)}
    </span>
  )
  return (
    <Card
      title="Children"
      actions={
        paging && (
          <>
            {range}
            {paging}
          </>
        )
      }
      isFlush
    >
      <Loaded resource={resource}>
        {({ children }) =>
          children.length === 0 ? (
            <Empty icon="tree" title="No more children" />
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

function Owner({ state, stat }: Child) {
  if (stat === null)
    return <span class="muted">{state === 'denied' ? 'Not readable' : 'Deleted'}</span>
  if (stat.ephemeralOwner === null) return <span class="muted">None</span>
  return <SessionLink id={stat.ephemeralOwner} />
}
