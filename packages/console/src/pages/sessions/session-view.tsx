/** One session: its ephemeral nodes and watches while it is live, and the cause once it has ended. */
import type { SessionDetail, SessionEnd, SessionWatch } from '@quorate/admin/v1/contract/sessions'
import type { ComponentChildren } from 'preact'
import { mayAdminister } from '../../api/identity.ts'
import { useResource } from '../../api/use-resource.ts'
import { Card } from '../../components/card.tsx'
import { Facts } from '../../components/facts.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { PathLink, UserText } from '../../components/user-text.tsx'
import { formatCount, formatDateTime, formatDuration, unknownValue } from '../../format/format.ts'
import { EndSessionButton } from './end-session.tsx'
import { causeNames, ServerLink, StateBadge, UnaskedNotice, userOf } from './session-words.tsx'

const refreshMs = 2_000

interface Disturbance {
  readonly what: string
  readonly startedAt: number
  readonly durationMs: number | null
}

const ephemeralColumns: readonly Column<string>[] = [
  { title: 'Path', isWide: true, cell: (path) => <PathLink path={path} /> },
]
const watchColumns: readonly Column<SessionWatch>[] = [
  { title: 'Path', isWide: true, cell: ({ path }) => <PathLink path={path} /> },
  { title: 'Kind', cell: ({ kind }) => kind },
]
const disturbanceColumns: readonly Column<Disturbance>[] = [
  { title: 'Event', cell: ({ what }) => what },
  { title: 'Started', isNumeric: true, cell: ({ startedAt }) => formatDateTime(startedAt) },
  {
    title: 'Duration',
    isNumeric: true,
    cell: ({ durationMs }) => (durationMs === null ? unknownValue : formatDuration(durationMs)),
  },
]

export function SessionView({ id }: { readonly id: string }) {
  const isValid = /^0x[\da-f]{1,16}$/i.test(id)
  const resource = useResource(isValid ? 'GET /v1/sessions/:id' : undefined, {
    params: { id },
    refreshMs,
  })
  if (!isValid) {
    return (
      <Empty icon="search" title="This is not a session ID">
        A session ID is 0x and up to 16 hexadecimal digits.
      </Empty>
    )
  }
  return (
    <Loaded resource={resource}>
      {(session) => (
        <>
          {(session.serverId === null || session.end?.cause === 'unknown') && (
            <UnaskedNotice ids={session.unaskedServerIds} isLive={session.end === null} />
          )}
          <Summary session={session} reload={resource.reload} />
          {session.end === null ? (
            <Holdings session={session} />
          ) : (
            <Disturbances end={session.end} />
          )}
        </>
      )}
    </Loaded>
  )
}

function Summary({
  session,
  reload,
}: {
  readonly session: SessionDetail
  readonly reload: () => void
}) {
  const { id, state, end, lastContactAt } = session
  const user = userOf(session)
  const ending =
    end &&
    ([
      ['Ended', formatDateTime(end.at)],
      ['Ephemeral nodes deleted', formatCount(session.ephemeralCount)],
    ] as const)
  const actions = (
    <>
      <StateBadge session={session} unaskedServerIds={session.unaskedServerIds} />
      {mayAdminister.value && <EndSessionButton session={session} reload={reload} />}
    </>
  )
  return (
    <Card title={<code>{id}</code>} actions={actions}>
      <div class="stack">
        {end && (
          <Notice tone={state === 'expired' ? 'warning' : 'info'} title={causeNames[end.cause]}>
            {end.explanation}
          </Notice>
        )}
        <Facts
          items={[
            ['Server', <ServerLink id={session.serverId} />],
            ['Client', <code>{session.clientAddress ?? unknownValue}</code>],
            ...(user === undefined ? [] : [['User', <UserText text={user} />] as const]),
            ['Timeout', formatDuration(session.timeoutMs)],
            ['Scope', session.isLocal ? 'Local' : 'Global'],
            ['Last contact', lastContactAt === null ? unknownValue : formatDateTime(lastContactAt)],
            ...(ending ?? []),
          ]}
        />
      </div>
    </Card>
  )
}

function Holdings({
  session: { ephemerals, ephemeralCount, watches, watchCount, state, serverId },
}: {
  readonly session: SessionDetail
}) {
  const noWatches =
    watchCount === null
      ? 'Only the server that holds the connection knows the watches.'
      : 'This session has no watches.'
  const isElsewhere = state !== 'connected' && (watchCount ?? 0) > 0
  const elsewhere = (
    <>
      This session has {formatCount(watchCount)}. The console of <ServerLink id={serverId} /> lists
      them.
    </>
  )
  return (
    <>
      <ListCard
        title="Ephemeral nodes"
        columns={ephemeralColumns}
        rows={ephemerals}
        count={ephemeralCount}
        empty={
          ephemeralCount === null
            ? 'A partition group did not answer.'
            : 'This session owns no nodes.'
        }
      />
      <ListCard
        title="Watches"
        columns={watchColumns}
        rows={watches}
        count={isElsewhere ? null : watchCount}
        empty={isElsewhere ? elsewhere : noWatches}
      />
    </>
  )
}

interface ListCardProps<Row> {
  readonly title: string
  readonly columns: readonly Column<Row>[]
  readonly rows: readonly Row[]
  readonly count: number | null
  readonly empty: ComponentChildren
}

function ListCard<Row>({ title, columns, rows, count, empty }: ListCardProps<Row>) {
  const isPartial = (count ?? 0) > rows.length
  const partial = `${formatCount(rows.length)} of ${formatCount(count)} shown. The others exceed the limit, or you may not see them.`
  if (rows.length === 0) {
    return (
      <Card title={title}>
        <p class="muted">{isPartial ? partial : empty}</p>
      </Card>
    )
  }
  return (
    <Card
      title={title}
      actions={<span class="muted">{isPartial ? partial : formatCount(count)}</span>}
      isFlush
    >
      <Table label={title} columns={columns} rows={rows} rowKey={(row) => JSON.stringify(row)} />
    </Card>
  )
}

function Disturbances({ end }: { readonly end: SessionEnd }) {
  const { elections, stalls, cause, recordedByServerId } = end
  const title = 'Between the last contact and the end'
  const rows: Disturbance[] = [
    ...elections.map((election) => ({ ...election, what: `Election: ${election.reason}` })),
    ...stalls.map((stall) => ({
      ...stall,
      what: stall.kind === 'fsync' ? 'Slow fsync' : 'Event-loop stall',
    })),
  ].toSorted((left, right) => left.startedAt - right.startedAt)
  if (rows.length === 0 && (cause === 'closed-by-client' || cause === 'ended-by-administrator'))
    return null
  return (
    <ListCard
      title={title}
      columns={disturbanceColumns}
      rows={rows}
      count={rows.length}
      empty={
        <>
          <ServerLink id={recordedByServerId} /> saw no election and no stall.
        </>
      }
    />
  )
}
