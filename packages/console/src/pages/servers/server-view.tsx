/** One server: its version, resources, certificates, warnings and settings. */
import type {
  ServerDifference,
  ServerEntry,
  ServerProfile,
} from '@quorate/admin/v1/contract/servers'
import { useState } from 'preact/hooks'
import { Badge } from '../../components/badge.tsx'
import { Card } from '../../components/card.tsx'
import { Facts, type FactsProps } from '../../components/facts.tsx'
import { Segmented } from '../../components/segmented.tsx'
import { Empty, Notice } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import {
  formatBytes,
  formatCount,
  formatDateTime,
  formatDuration,
  unknownValue,
} from '../../format/format.ts'
import { Expiry, MemberRoleBadge, Pressure } from './server-words.tsx'

type Directory = ServerProfile['disk']['directories'][number]
type Warning = NonNullable<ServerProfile['warnings']>[number]
type Setting = NonNullable<ServerProfile['settings']>[number]

export interface ServerViewProps {
  readonly isRedacted: boolean
  readonly server: ServerEntry
  readonly differences: readonly ServerDifference[]
}

const warningColumns: readonly Column<Warning>[] = [
  {
    title: 'Last time',
    cell: ({ lastAtMs }) => <span class="nowrap">{formatDateTime(lastAtMs)}</span>,
  },
  {
    title: 'Event',
    cell: ({ level, code, message }) => (
      <>
        <Badge tone={level === 'warn' ? 'warning' : 'danger'}>
          <UserText text={code} />
        </Badge>
        <p>
          <UserText text={message} />
        </p>
      </>
    ),
  },
  { title: 'Count', isNumeric: true, cell: ({ count }) => formatCount(count) },
]

const settingLists = [
  { value: 'set', label: 'Set' },
  { value: 'all', label: 'With defaults' },
] as const

export function ServerView({
  server: { id, version, profile, problem },
  differences,
  isRedacted,
}: ServerViewProps) {
  const differing = new Set(differences.map(({ name }) => name))
  const versionText = (
    <>
      <UserText text={version ?? unknownValue} />{' '}
      {version !== null && differing.has('version') && <Differs />}
    </>
  )
  return (
    <>
      {problem !== null && (
        <Notice tone="warning">
          <UserText text={problem} />
        </Notice>
      )}
      <Card>
        <Facts
          items={[
            ['Role', <MemberRoleBadge key="role" id={id} />],
            ['Version', versionText],
            ...(profile === null ? [] : factsOf(profile)),
          ]}
        />
      </Card>
      {profile !== null && (
        <>
          <Disk {...profile.disk} />
          <Warnings warnings={profile.warnings} isRedacted={isRedacted} />
          {profile.settings && <Settings settings={profile.settings} differing={differing} />}
        </>
      )}
    </>
  )
}

function factsOf({
  hostName,
  runtime,
  uptimeMs,
  memory,
  certificates,
}: ServerProfile): FactsProps['items'] {
  return [
    ['Host', <UserText key="host" text={hostName} />],
    ['Runtime', <UserText key="runtime" text={runtime} />],
    ['Uptime', formatDuration(uptimeMs)],
    ['Memory in use', <Pressure key="memory" state={memory.state} bytes={memory.usedBytes} />],
    ['Memory budget', formatBytes(memory.budgetBytes)],
    ...certificates.map(
      ({ port, expiresAtMs }) =>
        [
          `Certificate of the ${port} port expires`,
          <Expiry key={port} atMs={expiresAtMs} />,
        ] as const,
    ),
  ]
}

function Differs() {
  return <Badge tone="warning">Differs</Badge>
}

function Disk({ state, directories }: ServerProfile['disk']) {
  const columns: readonly Column<Directory>[] = [
    {
      title: 'Directory',
      cell: ({ key }) => (
        <code>
          <UserText text={key} />
        </code>
      ),
    },
    { title: 'Path', cell: ({ path }) => <UserText text={path} isPath /> },
    { title: 'Used', isNumeric: true, cell: ({ usedBytes }) => formatBytes(usedBytes) },
    {
      title: 'Free',
      isNumeric: true,
      cell: ({ freeBytes }) =>
        freeBytes === null ? unknownValue : <Pressure state={state} bytes={freeBytes} />,
    },
  ]
  return (
    <Card title="Disk" isFlush>
      <Table label="Disk" columns={columns} rows={directories} rowKey={({ key }) => key} />
    </Card>
  )
}

function Warnings({
  warnings,
  isRedacted,
}: Pick<ServerProfile & ServerViewProps, 'warnings' | 'isRedacted'>) {
  let content = <Empty icon="check" title="No warning since the server started" />
  if (isRedacted) content = <Empty icon="lock" title="Only an administrator sees the warnings" />
  else if (warnings === null) content = <Empty title="An embedded server keeps no warnings" />
  else if (warnings.length > 0)
    content = (
      <Table
        label="Warnings"
        columns={warningColumns}
        rows={warnings}
        rowKey={({ code }) => code}
      />
    )
  return (
    <Card title="Recent warnings" isFlush>
      {content}
    </Card>
  )
}

interface SettingsProps {
  readonly settings: readonly Setting[]
  readonly differing: ReadonlySet<string>
}

function Settings({ settings, differing }: SettingsProps) {
  const [list, setList] = useState<'set' | 'all'>('set')
  const rows = settings.filter(
    ({ name, origin }) => list === 'all' || origin !== null || differing.has(name),
  )
  const columns: readonly Column<Setting>[] = [
    {
      title: 'Key',
      cell: ({ name }) => (
        <code>
          <UserText text={name} />
        </code>
      ),
    },
    {
      title: 'Value',
      cell: ({ name, value }) => (
        <>
          <UserText text={value} isPath /> {differing.has(name) && <Differs />}
        </>
      ),
    },
    {
      title: 'Origin',
      cell: ({ origin }) => (
        <span class="muted">
          <UserText text={origin ?? 'Default'} isPath />
        </span>
      ),
    },
  ]
  const choice = (
    <Segmented label="Settings to list" options={settingLists} value={list} onChange={setList} />
  )
  return (
    <Card title="Configuration" actions={choice} isFlush>
      <Table label="Configuration" columns={columns} rows={rows} rowKey={({ name }) => name} />
    </Card>
  )
}
