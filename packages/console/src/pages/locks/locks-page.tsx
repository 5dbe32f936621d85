/** The locks in a subtree, each with its holders and its queue: `#/locks?path=/app`. */
import type { Lock, LockContender } from '@quorate/admin/v1/contract/locks'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { startPath } from '../../api/grants.ts'
import { useResource } from '../../api/use-resource.ts'
import { href, navigate, route } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { OwnSubtrees } from '../../components/own-subtrees.tsx'
import { Page } from '../../components/page.tsx'
import { ScanNote } from '../../components/scan-note.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { PathLink, SessionLink, UserText } from '../../components/user-text.tsx'
import { formatCount, formatDateTime, formatPlural, unknownValue } from '../../format/format.ts'

/** A scan costs the server more with many ephemeral nodes, so it is repeated less often. */
const smallScan = { nodesMax: 20_000, refreshMs: 2_000 }
const largeScanRefreshMs = 15_000
/** Leaves room for a host name of 63 characters and a process ID. */
const identifierMax = 80

interface Entry extends LockContender {
  readonly status: ComponentChildren
}

const recipeNames: Readonly<Record<Lock['recipe'], string>> = {
  mutex: 'Lock or election',
  'read-write-lock': 'Read-write lock',
  semaphore: 'Semaphore',
  'leader-latch': 'Leader latch',
  unknown: 'Unknown layout',
}

const columns: readonly Column<Entry>[] = [
  { title: 'Status', cell: ({ status }) => status },
  { title: 'Client', cell: ({ value }) => <UserText text={identifierOf(value)} /> },
  { title: 'Mode', cell: ({ mode }) => (mode === 'shared' ? 'Read' : 'Write') },
  {
    title: 'Session',
    cell: ({ sessionId }) => (sessionId === null ? unknownValue : <SessionLink id={sessionId} />),
  },
  {
    title: 'Node',
    cell: ({ path, name }) => (
      <PathLink
        path={path}
        text={name.replace(/^(?:_c_[\da-f-]{36}-|[\da-f]{32}(?=_)|[\da-f]{24})/, '…')}
      />
    ),
  },
  {
    title: 'Requested',
    isNumeric: true,
    cell: ({ createdAtMs }) => (createdAtMs === null ? unknownValue : formatDateTime(createdAtMs)),
  },
]
const columnsWithoutMode = columns.filter(({ title }) => title !== 'Mode')

export function LocksPage() {
  const path = route.value.query.get('path') || startPath.value
  const after = route.value.query.get('after') || undefined
  const [refreshMs, setRefreshMs] = useState(smallScan.refreshMs)
  const resource = useResource('GET /v1/locks', { query: { path, after }, refreshMs })
  useEffect(() => {
    const visited = resource.data?.visitedCount
    if (visited !== undefined)
      setRefreshMs(visited > smallScan.nodesMax ? largeScanRefreshMs : smallScan.refreshMs)
  }, [resource.data])
  return (
    <Page
      title="Locks"
      description="Who holds each lock, semaphore or leadership, and who waits for it."
      actions={<Subtree path={path} reload={resource.reload} />}
    >
      <OwnSubtrees page="locks" />
      <Loaded resource={resource}>
        {(list) => (
          <>
            {list.locks.map((lock) => (
              <LockCard key={`${lock.recipe} ${lock.path}`} lock={lock} />
            ))}
            {list.locks.length === 0 && (
              <Card>
                <Empty icon="lock" title="No held lock was found">
                  Locks, semaphores and elections of Quorate, Curator and kazoo appear here while a
                  client holds them.
                </Empty>
              </Card>
            )}
            {list.next !== null && (
              <p>
                <a href={href('locks', { path, after: list.next })}>Next locks</a>
              </p>
            )}
            <ScanNote
              scan={{ ...list, stoppedBy: list.stoppedBy === 'results' ? null : list.stoppedBy }}
              unit="ephemeral node"
            />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Subtree({ path, reload }: { readonly path: string; readonly reload: () => void }) {
  const [typed, setTyped] = useState(path)
  useEffect(() => setTyped(path), [path])
  const submit = (event: Event): void => {
    event.preventDefault()
    if (typed === path && !route.value.query.has('after')) reload()
    else navigate('locks', { path: typed.replace(/(?<=.)\/$/, '') })
  }
  return (
    <form class="row" role="search" onSubmit={submit}>
      <label class="row">
        Subtree
        <input
          class="mono"
          spellcheck={false}
          value={typed}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      <Button type="submit" icon="search" label="Find locks" />
    </form>
  )
}

function LockCard({ lock }: { readonly lock: Lock }) {
  const { path, recipe, holders, waiters, undecided, holderCount, waiterCount, undecidedCount } =
    lock
  const holderWord = recipe === 'leader-latch' ? 'Leader' : 'Holder'
  const entries: readonly Entry[] = [
    ...holders.map((holder) => ({ ...holder, status: <Badge tone="good">{holderWord}</Badge> })),
    ...undecided.map((other) => ({ ...other, status: <Badge tone="info">Undecided</Badge> })),
    ...waiters.map((waiter, index) => ({ ...waiter, status: <Badge>Waiter {index + 1}</Badge> })),
  ]
  const counts = (
    <>
      <span class="muted">
        {recipeNames[recipe]}
        {entries.length < holderCount + waiterCount + undecidedCount &&
          `, ${formatCount(entries.length)} shown`}
      </span>
      {holderCount > 0 && (
        <Badge tone="good">{formatPlural(holderCount, holderWord.toLowerCase())}</Badge>
      )}
      {undecidedCount > 0 && <Badge tone="info">{formatCount(undecidedCount)} undecided</Badge>}
      {waiterCount > 0 && (
        <Badge tone={recipe === 'leader-latch' ? 'neutral' : 'warning'}>
          {formatPlural(waiterCount, 'waiter')}
        </Badge>
      )}
    </>
  )
  return (
    <Card title={<PathLink path={path} />} actions={counts} isFlush>
      <Table
        label="Holders and waiters"
        columns={recipe === 'read-write-lock' ? columns : columnsWithoutMode}
        rows={entries}
        rowKey={(entry) => entry.path}
      />
      {undecidedCount > 0 && (
        <p class="card-body muted">
          The nodes do not show whether an undecided client holds the lock or waits for it.
        </p>
      )}
    </Card>
  )
}

function identifierOf(value: LockContender['value']): string {
  if (value === null || value.data === '') return unknownValue
  if (value.encoding !== 'utf8') return 'Binary data'
  return value.data.length > identifierMax ? `${value.data.slice(0, identifierMax)}…` : value.data
}
