/** The times that each scheduled backup can restore. */
import type { BackupList as List } from '@quorate/admin/v1/contract/backups'
import { useResource } from '../../api/use-resource.ts'
import { Card } from '../../components/card.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatBytes, formatDateTime } from '../../format/format.ts'

type Backup = List['backups'][number]

const columns: readonly Column<Backup>[] = [
  { title: 'From', cell: ({ fromMs }) => <span class="nowrap">{formatDateTime(fromMs)}</span> },
  {
    title: 'To',
    cell: ({ fromMs, untilMs }) => (
      <span class="nowrap">{untilMs < fromMs ? 'No log yet' : formatDateTime(untilMs)}</span>
    ),
  },
  { title: 'Snapshot', isNumeric: true, cell: ({ bytes }) => formatBytes(bytes) },
  { title: 'Folder', cell: ({ path }) => <UserText text={path.split('/').at(-1)!} /> },
]

export function BackupList({ onClose }: { readonly onClose: () => void }) {
  const resource = useResource('GET /v1/backups/list')
  return (
    <Dialog title="Times that can be restored" onClose={onClose}>
      <Loaded resource={resource}>
        {({ backups }) =>
          backups.length === 0 ? (
            <Empty icon="clock" title="No backup has been taken yet" />
          ) : (
            <div class="stack">
              <Card isFlush>
                <Table
                  label="Backups"
                  columns={columns}
                  rows={backups.toReversed()}
                  rowKey={({ path }) => path}
                />
              </Card>
              <p class="muted">
                Times are in this browser's time zone. <code>quorate undo</code> puts a subtree back
                to any of them, and <code>quorate restore</code> the whole tree.{' '}
                <code>quorate backup --list</code> also shows the backups from before a restore.
              </p>
            </div>
          )
        }
      </Loaded>
    </Dialog>
  )
}
