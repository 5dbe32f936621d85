import type { AclEntry } from '@quorate/admin/v1/contract/nodes'
import { Badge } from '../../../components/badge.tsx'
import { type Column, Table } from '../../../components/table.tsx'
import { UserText } from '../../../components/user-text.tsx'

const columns: readonly Column<AclEntry>[] = [
  { title: 'Scheme', cell: ({ scheme }) => <span class="nowrap">{scheme}</span> },
  {
    title: 'ID',
    cell: ({ id }) => (
      <code>
        <UserText text={id} />
      </code>
    ),
  },
  {
    title: 'Permissions',
    cell: ({ permissions }) => (
      <span class="row">
        {permissions.map((permission) => (
          <Badge key={permission}>{permission}</Badge>
        ))}
        {permissions.length === 0 && <span class="muted">None</span>}
      </span>
    ),
  },
]

export function AclTable({
  label,
  acl,
}: {
  readonly label: string
  readonly acl: readonly AclEntry[]
}) {
  return <Table label={label} columns={columns} rows={acl} rowKey={(entry) => acl.indexOf(entry)} />
}
