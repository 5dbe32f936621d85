/** The busiest clients and paths of the ensemble, and the limits on them. */
import './traffic.css'
import type {
  BusyClient,
  BusyPath,
  LimitSubject,
  Traffic,
  TrafficQuery,
  TrafficRates,
} from '@quorate/admin/v1/contract/traffic'
import { useState } from 'preact/hooks'
import { identity, mayAdminister } from '../../api/identity.ts'
import { useResource } from '../../api/use-resource.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { Figure, FigureRow } from '../../components/figures.tsx'
import { Page } from '../../components/page.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { PathLink, SessionLink, UserText } from '../../components/user-text.tsx'
import { formatBytes, formatCount, formatServers, unknownValue } from '../../format/format.ts'
import { LimitDialog, type LimitDialogProps } from './limit-dialog.tsx'
import { LimitsCard } from './limits-card.tsx'

type Sort = TrafficQuery['sort']
/** Opens the dialog, with the subjects that it suggests. */
type Propose = (subjects: readonly LimitSubject[]) => void

const refreshMs = 2_000
const sorts = [
  { value: 'time', label: 'Time' },
  { value: 'requests', label: 'Requests' },
  { value: 'bytes', label: 'Bytes' },
  { value: 'events', label: 'Events' },
] as const

const percent = (msPerSecond: number): string => `${(msPerSecond / 10).toFixed(1)} %`

const rateColumns: readonly Column<TrafficRates>[] = [
  { title: 'Requests/s', isNumeric: true, cell: (row) => formatCount(row.requestsPerSecond) },
  { title: 'Bytes/s', isNumeric: true, cell: (row) => formatBytes(row.bytesPerSecond) },
  { title: 'Events/s', isNumeric: true, cell: (row) => formatCount(row.eventsPerSecond) },
  { title: 'Time', isNumeric: true, cell: (row) => percent(row.timeMsPerSecond) },
]

const clientColumns: readonly Column<BusyClient>[] = [
  { title: 'Client', cell: (client) => <Client client={client} /> },
  {
    title: 'Main path',
    cell: ({ path }) => (path === null ? unknownValue : <PathLink path={path} />),
  },
  ...rateColumns,
  { title: 'Watches', isNumeric: true, cell: ({ watches }) => formatCount(watches) },
  { title: 'Connects/s', isNumeric: true, cell: (row) => formatCount(row.connectsPerSecond) },
]

const pathColumns: readonly Column<BusyPath>[] = [
  { title: 'Path', cell: ({ path }) => <PathLink path={path} /> },
  ...rateColumns,
]

export function TrafficPage() {
  const [sort, setSort] = useState<Sort>('time')
  const [form, setForm] = useState<Pick<LimitDialogProps, 'subjects' | 'changed'>>()
  const propose: Propose = (subjects) => setForm({ subjects })
  const traffic = useResource('GET /v1/traffic', { query: { sort, limit: 10 }, refreshMs })
  const isAdministrator = identity.value?.isAdministrator === true
  const limits = useResource(isAdministrator ? 'GET /v1/limits' : undefined, { refreshMs })
  return (
    <Page
      title="Traffic"
      description="The busiest clients and paths of all members in the last few seconds."
      actions={<Segmented<Sort> label="Sort by" options={sorts} value={sort} onChange={setSort} />}
    >
      <Loaded resource={traffic}>{(data) => <Busiest traffic={data} propose={propose} />}</Loaded>
      {isAdministrator && (
        <LimitsCard
          resource={limits}
          onAdd={() => propose([])}
          onChange={(changed) => setForm({ subjects: [changed], changed })}
        />
      )}
      {form && (
        <LimitDialog
          {...form}
          limits={limits.data?.limits ?? []}
          reload={limits.reload}
          onClose={() => setForm(undefined)}
        />
      )}
    </Page>
  )
}

function Busiest({ traffic, propose }: { readonly traffic: Traffic; readonly propose: Propose }) {
  const { total, clients, paths, isRedacted, unaskedServerIds } = traffic
  const action = <Row,>(subjectsOf: (row: Row) => LimitSubject[]): Column<Row>[] =>
    mayAdminister.value
      ? [
          {
            title: 'Action',
            isNumeric: true,
            isWide: true,
            cell: (row) => <Button onClick={() => propose(subjectsOf(row))}>Limit</Button>,
          },
        ]
      : []
  return (
    <>
      <MissingTraffic ids={unaskedServerIds} />
      <Totals total={total} />
      <Card
        title="Clients"
        actions={
          isRedacted && (
            <span class="muted">Only an administrator sees identities, limits and all paths.</span>
          )
        }
        isFlush
      >
        {clients.length === 0 ? (
          <Empty icon="pulse" title="No traffic" />
        ) : (
          <Table
            label="Busiest clients"
            columns={[...clientColumns, ...action(subjectsOfClient)]}
            rows={clients}
            rowKey={(it) =>
              JSON.stringify([
                it.serverId,
                it.sessionId,
                it.address,
                it.port,
                it.identities,
                it.name,
              ])
            }
          />
        )}
      </Card>
      {paths.length > 0 && (
        <Card
          title="Paths"
          actions={<span class="muted">A row leaves out the busy paths below it.</span>}
          isFlush
        >
          <Table
            label="Busiest paths"
            columns={[
              ...pathColumns,
              ...action<BusyPath>(({ path }) => [{ kind: 'path', subject: path }]),
            ]}
            rows={paths}
            rowKey={({ path }) => path}
          />
        </Card>
      )}
    </>
  )
}

function Totals({ total }: { readonly total: TrafficRates }) {
  return (
    <FigureRow>
      <Figure label="Requests" value={total.requestsPerSecond} detail="per second" />
      <Figure label="Bytes" value={total.bytesPerSecond} format={formatBytes} detail="per second" />
      <Figure label="Watch events" value={total.eventsPerSecond} detail="per second" />
      <Figure
        label="Time"
        value={total.timeMsPerSecond}
        format={percent}
        detail="of one server, estimated"
      />
    </FigureRow>
  )
}

function Client({ client }: { readonly client: BusyClient }) {
  const { name, identities, address, port, serverId, sessionId, limit } = client
  const host = address.includes(':') ? `[${address}]` : address
  return (
    <div class="traffic-client">
      <strong>
        <UserText text={name ?? address} />
      </strong>
      {identities.length > 0 && <UserText text={identities.join(', ')} />}
      <span class="muted">
        {port === null ? address : `${host}:${port}`} on server {serverId}
      </span>
      {sessionId === null ? (
        <span class="muted">Closed connections</span>
      ) : (
        <SessionLink id={sessionId} />
      )}
      {limit !== null && (
        <Badge tone="warning">
          <UserText text={`Over limit: ${limit}`} />
        </Badge>
      )}
    </div>
  )
}

function subjectsOfClient({ identities, address, path }: BusyClient): LimitSubject[] {
  return [
    ...identities.map((subject) => ({ kind: 'identity', subject }) as const),
    { kind: 'address', subject: address },
    ...(path === null ? [] : [{ kind: 'path', subject: path } as const]),
  ]
}

function MissingTraffic({ ids }: { readonly ids: readonly number[] }) {
  if (ids.length === 0) return null
  return (
    <Notice tone="warning">
      {formatServers(ids)} did not report any traffic, so it is missing. A server reports none if it
      is unreachable, or runs Apache ZooKeeper, which also enforces no limits.
    </Notice>
  )
}
