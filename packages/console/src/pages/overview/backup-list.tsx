/** The times that each scheduled backup can restore. */
import type { BackupList as List } from '@quorate/admin/v1/contract/backups'
import { useResource } from '../../api/use-resource.ts'
import { Card } from '../../components/card.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatBytes, formatExactTime, formatServers } from '../../format/format.ts'

type Backup = List['backups'][number]

const columns: readonly Column<Backup>[] = [
  { title: 'From', cell: ({ fromMs }) => <RestorableTime timeMs={fromMs} /> },
  {
    title: 'To',
    cell: ({ fromMs, untilMs }) =>
      untilMs < fromMs ? 'No log yet' : <RestorableTime timeMs={untilMs} />,
  },
  { title: 'Snapshot', isNumeric: true, cell: ({ bytes }) => formatBytes(bytes) },
  { title: 'Folder', cell: ({ path }) => <UserText text={path.split('/').at(-1)!} /> },
]

const holderColumn: Column<Backup> = {
  title: 'Stored on',
  cell: ({ serverIds = [] }) => <span class="nowrap">{formatServers(serverIds)}</span>,
}

/** One click selects it, in a form that a restore accepts. */
export function RestorableTime({ timeMs }: { readonly timeMs: number }) {
  return <time class="restorable-time nowrap">{formatExactTime(timeMs)}</time>
}

export function BackupList({ onClose }: { readonly onClose: () => void }) {
  const resource = useResource('GET /v1/backups/list')
  return (
    <Dialog title="Times that can be restored" onClose={onClose}>
      <Loaded resource={resource}>{(list) => <Listing list={list} />}</Loaded>
    </Dialog>
  )
}

function Listing({ list: { backups, unlisted = [] } }: { readonly list: List }) {
  const holders = backups.map(({ serverIds = [] }) => serverIds)
  const isStandalone = holders.flat().includes(0)
  const isScattered = !holders[0]?.some((id) => holders.every((ids) => ids.includes(id)))
  return (
    <div class="stack">
      {unlisted.map(({ serverId, problem }) => (
        <Notice
          key={serverId}
          tone="warning"
          title={`Backups that only server ${serverId} has are not listed`}
        >
          <UserText text={problem} />
        </Notice>
      ))}
      {backups.length === 0 ? (
        <Empty
          icon="clock"
          title={
            unlisted.length === 0
              ? 'No backup has been taken yet'
              : 'The other servers have no backup'
          }
        />
      ) : (
        <>
          <Card isFlush>
            <Table
              label="Backups"
              columns={isStandalone ? columns : [...columns, holderColumn]}
              rows={backups.toReversed()}
              rowKey={({ path }) => path}
            />
          </Card>
          <p class="muted">
            Copy a time as it is shown. <code>quorate undo</code> puts a subtree back to any of
            them, and <code>quorate restore</code> the whole tree.{' '}
            {isScattered &&
              'No server has all the backups, so first copy their directories into one. '}
            Backups from before a restore are not listed.
          </p>
        </>
      )}
    </div>
  )
}
