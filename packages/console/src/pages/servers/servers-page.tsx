/** The servers side by side, or the one that the address names: `#/servers?id=2`. */
import type { ServerDifference, ServerEntry, Servers } from '@quorate/admin/v1/contract/servers'
import { useResource } from '../../api/use-resource.ts'
import { href, route } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { Card } from '../../components/card.tsx'
import { Page } from '../../components/page.tsx'
import { Empty, Loaded } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatDuration, formatServers, unknownValue } from '../../format/format.ts'
import { Expiry, MemberRoleBadge, memberOf, nameOf, Pressure } from './server-words.tsx'
import { ServerView } from './server-view.tsx'

const refreshMs = 3_000

const columns: readonly Column<ServerEntry>[] = [
  {
    title: 'Server',
    isWide: true,
    cell: ({ id }) => (
      <div class="nowrap">
        <a href={href('servers', { id })}>
          <strong>{nameOf(id)}</strong>
        </a>
        <p class="muted mono">
          <UserText text={memberOf(id)?.address ?? memberOf(id)?.clientAddress ?? ''} />
        </p>
      </div>
    ),
  },
  { title: 'Role', isWide: true, cell: ({ id }) => <MemberRoleBadge id={id} /> },
  { title: 'Version', cell: ({ version }) => <UserText text={version ?? unknownValue} /> },
  {
    title: 'Uptime',
    isNumeric: true,
    cell: ({ profile }) => (profile ? formatDuration(profile.uptimeMs) : unknownValue),
  },
  {
    title: 'Memory',
    isNumeric: true,
    cell: ({ profile }) =>
      profile ? (
        <Pressure state={profile.memory.state} bytes={profile.memory.usedBytes} />
      ) : (
        unknownValue
      ),
  },
  { title: 'Free disk space', isNumeric: true, cell: (server) => <FreeSpace {...server} /> },
  {
    title: 'Certificate expires',
    isNumeric: true,
    cell: ({ profile }) => {
      const times = profile?.certificates.map(({ expiresAtMs }) => expiresAtMs) ?? []
      return times.length === 0 ? unknownValue : <Expiry atMs={Math.min(...times)} />
    },
  },
]

const differenceColumns: readonly Column<ServerDifference>[] = [
  {
    title: 'Setting',
    cell: ({ name }) => (
      <code>
        <UserText text={name} />
      </code>
    ),
  },
  {
    title: 'Values',
    cell: ({ values }) =>
      values.map(({ value, serverIds }) => (
        <p key={serverIds[0]}>
          <span class="muted">{formatServers(serverIds)}:</span>{' '}
          {value === null ? 'not in effect' : <UserText text={value} />}
        </p>
      )),
  },
]

export function ServersPage() {
  const resource = useResource('GET /v1/servers', { refreshMs })
  const id = route.value.query.get('id')
  if (id === null) {
    return (
      <Page title="Servers" description="The version, resources and settings of each member.">
        <Loaded resource={resource}>{(all) => <AllServers {...all} />}</Loaded>
      </Page>
    )
  }
  return (
    <Page title={nameOf(Number(id))} description={<a href={href('servers')}>All servers</a>}>
      <Loaded resource={resource}>
        {({ servers, differences, isRedacted }) => {
          const server = servers.find((it) => String(it.id) === id)
          if (server !== undefined) return <ServerView {...{ server, differences, isRedacted }} />
          return <Empty icon="search" title="The ensemble has no such member" />
        }}
      </Loaded>
    </Page>
  )
}

function AllServers({ servers, differences }: Servers) {
  const uncompared = servers.filter(({ profile }) => !profile?.settings).map(({ id }) => id)
  return (
    <>
      <Card isFlush>
        <Table label="Servers" columns={columns} rows={servers} rowKey={({ id }) => id} />
      </Card>
      {servers.length > 1 && (
        <Card
          title="Differences"
          actions={differences.length > 0 && <Badge tone="warning">{differences.length}</Badge>}
        >
          <div class="stack">
            {differences.length === 0 ? (
              <p>No version or setting is known to differ.</p>
            ) : (
              <Table
                label="Differences"
                columns={differenceColumns}
                rows={differences}
                rowKey={({ name }) => name}
              />
            )}
            <p class="muted">
              Paths, addresses and zones are not compared.
              {uncompared.length > 0 &&
                ` ${formatServers(uncompared)} did not report any settings.`}
            </p>
          </div>
        </Card>
      )}
    </>
  )
}

function FreeSpace({ profile }: ServerEntry) {
  const sizes = profile?.disk.directories.flatMap(({ freeBytes }) => freeBytes ?? []) ?? []
  if (profile === null || sizes.length === 0) return <>{unknownValue}</>
  return <Pressure state={profile.disk.state} bytes={Math.min(...sizes)} />
}
