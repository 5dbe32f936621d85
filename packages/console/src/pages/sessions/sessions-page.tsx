/** The list of sessions, or the one that the address names: `#/sessions?id=0x1`. */
import type { Session, SessionPage } from '@quorate/admin/v1/contract/sessions'
import { useState } from 'preact/hooks'
import { identity } from '../../api/identity.ts'
import { useResource } from '../../api/use-resource.ts'
import { href, navigate, route } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Card } from '../../components/card.tsx'
import { Page } from '../../components/page.tsx'
import { pageButtons } from '../../components/page-buttons.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { SessionLink, UserText } from '../../components/user-text.tsx'
import {
  formatCount,
  formatDateTime,
  formatDuration,
  formatPlural,
  unknownValue,
} from '../../format/format.ts'
import { SessionView } from './session-view.tsx'
import { causeNames, ServerLink, StateBadge, UnaskedNotice, userOf } from './session-words.tsx'

const refreshMs = 2_000
/** A search reads all sessions, or a subtree. */
const searchRefreshMs = 15_000

function nothingFound() {
  const users =
    identity.value?.isAdministrator === true ? '' : ' Only an administrator can search for users.'
  return {
    empty: 'No session matches',
    hint: `A path finds the live sessions with an ephemeral node at or below it.${users}`,
  }
}

const lists = [
  {
    value: 'live',
    label: 'Live',
    empty: 'No live sessions',
    hint: 'A session appears here when a client connects.',
  },
  {
    value: 'expired',
    label: 'Expired',
    empty: 'No session has expired recently',
    hint: 'An expired session appears here with its cause.',
  },
  {
    value: 'ended',
    label: 'All ended',
    empty: 'No session has ended recently',
    hint: 'Each server remembers the sessions that ended since its start.',
  },
] as const

const userColumn: Column<Session> = {
  title: 'User',
  cell: (session) => <UserText text={userOf(session) ?? ''} />,
}

function commonColumns({ sessions, unaskedServerIds }: SessionPage): readonly Column<Session>[] {
  return [
    { title: 'Session', isWide: true, cell: ({ id }) => <SessionLink id={id} /> },
    {
      title: 'State',
      isWide: true,
      cell: (session) => <StateBadge {...{ session, unaskedServerIds }} />,
    },
    { title: 'Server', cell: ({ serverId }) => <ServerLink id={serverId} /> },
    {
      title: 'Client',
      cell: ({ clientAddress, isConsole }) => (
        <>
          <code>{clientAddress ?? unknownValue}</code>{' '}
          {isConsole === true && <Badge>Console</Badge>}
        </>
      ),
    },
    ...(sessions.some((session) => userOf(session) !== undefined) ? [userColumn] : []),
  ]
}
const liveColumns: readonly Column<Session>[] = [
  { title: 'Timeout', isNumeric: true, cell: ({ timeoutMs }) => formatDuration(timeoutMs) },
  {
    title: 'Ephemeral nodes',
    isNumeric: true,
    cell: ({ ephemeralCount }) => formatCount(ephemeralCount),
  },
  { title: 'Watches', isNumeric: true, cell: ({ watchCount }) => formatCount(watchCount) },
]
const endedColumns: readonly Column<Session>[] = [
  { title: 'Cause', cell: ({ end }) => end && causeNames[end.cause] },
  { title: 'Ended', isNumeric: true, cell: ({ end }) => end && formatDateTime(end.at) },
]

export function SessionsPage() {
  const { query } = route.value
  const id = query.get('id')
  if (id) {
    return (
      <Page title="Session" description={<a href={href('sessions')}>All sessions</a>}>
        <SessionView id={id} />
      </Page>
    )
  }
  const list = lists.find(({ value }) => value === query.get('state')) ?? lists[0]
  const search = query.get('search') ?? ''
  return (
    <Page
      title="Sessions"
      description="The client sessions on all servers, and why recent ones ended."
      actions={<FindSession key={search} state={list.value} search={search} />}
    >
      <div>
        <Segmented
          label="Sessions to list"
          options={lists}
          value={list.value}
          onChange={(state) => navigate('sessions', { state, search: search || undefined })}
        />
      </div>
      <SessionList key={`${list.value} ${search}`} list={list} search={search} />
    </Page>
  )
}

/** A whole ID opens its session. */
function FindSession({ state, search }: { readonly state: string; readonly search: string }) {
  const [typed, setTyped] = useState(search)
  const submit = (event: Event): void => {
    event.preventDefault()
    const text = typed.trim()
    const digits = /^(?:0x|(?=[\da-f]{12}))([\da-f]{1,16})$/i.exec(text)?.[1]
    if (digits === undefined) navigate('sessions', { state, search: text || undefined })
    else navigate('sessions', { id: `0x${digits.toLowerCase()}` })
  }
  return (
    <form class="row" role="search" onSubmit={submit}>
      <input
        aria-label="Session ID, address, user or path"
        placeholder="ID, address, user or path"
        size={26}
        spellcheck={false}
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <Button type="submit" icon="search" label="Find sessions" />
    </form>
  )
}

interface ListProps {
  readonly list: (typeof lists)[number]
  readonly search: string
}

function SessionList({ list, search }: ListProps) {
  const [cursors, setCursors] = useState<readonly string[]>([])
  const query = { state: list.value, search: search || undefined, after: cursors.at(-1) }
  const resource = useResource('GET /v1/sessions', {
    query,
    refreshMs: search === '' ? refreshMs : searchRefreshMs,
  })
  const { empty, hint } = search === '' ? list : nothingFound()
  const next = resource.data?.next ?? undefined
  const paging = pageButtons(cursors, next, setCursors)
  const total = resource.data?.total ?? 0
  return (
    <>
      <UnaskedNotice ids={resource.data?.unaskedServerIds} isLive={list.value === 'live'} />
      {resource.data?.isPartial === true && (
        <Notice>
          The search left out some nodes or sessions, because of their ACLs or their number.
        </Notice>
      )}
      <Card title={total > 0 && formatPlural(total, 'session')} actions={paging} isFlush>
        <Loaded resource={resource}>
          {(page) =>
            page.sessions.length === 0 ? (
              <Empty icon="sessions" title={total > 0 ? 'No more sessions' : empty}>
                {hint}
              </Empty>
            ) : (
              <Table
                label="Sessions"
                columns={[
                  ...commonColumns(page),
                  ...(list.value === 'live' ? liveColumns : endedColumns),
                ]}
                rows={page.sessions.toSorted(
                  (a, b) => Number(a.isConsole ?? 0) - Number(b.isConsole ?? 0),
                )}
                rowKey={({ id }) => id}
              />
            )
          }
        </Loaded>
      </Card>
    </>
  )
}
