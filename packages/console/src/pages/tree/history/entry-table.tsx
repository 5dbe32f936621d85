/** The entries of a history. They are radio buttons, so the arrow keys step through them. */
import type { HistoryEntry } from '@quorate/admin/v1/contract/changes'
import { useId } from 'preact/hooks'
import { Badge, type Tone } from '../../../components/badge.tsx'
import { type Column, Table } from '../../../components/table.tsx'
import { SessionLink, UserText } from '../../../components/user-text.tsx'
import { formatDateTime, unknownValue } from '../../../format/format.ts'
import type { History } from './use-history.ts'

const lookByType: Readonly<Record<HistoryEntry['type'], readonly [label: string, tone: Tone]>> = {
  existing: ['Earlier state', 'neutral'],
  created: ['Created', 'good'],
  changed: ['Changed', 'info'],
  acl: ['ACL changed', 'warning'],
  deleted: ['Deleted', 'danger'],
}

export function EntryTable({ history }: { readonly history: History }) {
  const { entries, selection, select } = history
  const name = useId()
  const columns: readonly Column<HistoryEntry & { readonly index: number }>[] = [
    {
      title: 'Change',
      isWide: true,
      cell: ({ index, type, stat, forgotten }) => (
        <label class="history-choice">
          <input
            type="radio"
            name={name}
            checked={index === selection.index}
            onChange={() => select({ index })}
          />
          <Badge tone={lookByType[type][1]}>{lookByType[type][0]}</Badge>{' '}
          <span>{stat ? `Version ${stat.version}` : forgotten ? 'Forgotten' : 'Not readable'}</span>
        </label>
      ),
    },
    {
      title: 'Time and zxid',
      isWide: true,
      cell: ({ timeMs, zxid }) => (
        <>
          <div class="nowrap">{timeMs > 0 ? formatDateTime(timeMs) : unknownValue}</div>
          <code class="muted">{zxid}</code>
        </>
      ),
    },
    {
      title: 'Made by',
      cell: (entry) => <Writer entry={entry} isSelected={entry.index === selection.index} />,
    },
  ]
  return (
    <div class="history-entries">
      <Table
        label="Changes"
        columns={columns}
        rows={entries.map((entry, index) => ({ ...entry, index }))}
        rowKey={({ index }) => index}
      />
    </div>
  )
}

/** Only the selected entry links to its session, so that the Tab key need not pass every row. */
function Writer({
  entry,
  isSelected,
}: {
  readonly entry: HistoryEntry
  readonly isSelected: boolean
}) {
  const { sessionId, address, identities } = entry
  if (sessionId === null && address === null) return <>{unknownValue}</>
  // Every client has an ip identity, which repeats its address.
  const names = identities.filter((identity) => address === null || !identity.startsWith('ip:'))
  // A user of the console or the JSON API has no port.
  const client = [names.join(', '), address?.replace(/:0$/, '') ?? '']
    .filter((part) => part !== '')
    .join(' from ')
  return (
    <>
      <div>
        <UserText text={client} />
      </div>
      {sessionId !== null && (
        <div class="muted">
          Session {isSelected ? <SessionLink id={sessionId} /> : <code>{sessionId}</code>}
        </div>
      )}
    </>
  )
}
