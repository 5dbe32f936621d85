/** The tables of the partitions page. States and actions from a later release are shown as they are. */
import type {
  PartitionDecision,
  PartitionGroup,
  PartitionPlace,
  PartitionUnit,
} from '@quorate/admin/v1/contract/partitions'
import { isReadOnly } from '../../api/identity.ts'
import { Badge, type Tone } from '../../components/badge.tsx'
import { Button } from '../../components/button.tsx'
import { Decisions } from '../../components/decisions.tsx'
import { Empty } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { PathLink, UserText } from '../../components/user-text.tsx'
import { formatBytes, formatCount, formatTime, unknownValue } from '../../format/format.ts'
import { serverName } from '../../format/roles.ts'

type Look = readonly [label: string, tone: Tone]

const looks = new Map<string, Look>([
  ['serving', ['Serving', 'good']],
  ['degraded', ['Degraded', 'warning']],
  ['unavailable', ['No leader', 'danger']],
  ['changing', ['Moving a replica', 'info']],
  ['retiring', ['Retiring', 'neutral']],
  ['copying', ['Copying', 'info']],
  ['committed', ['Switching over', 'accent']],
  ['aborted', ['Abandoning', 'warning']],
  ['add-group', ['Add a group', 'good']],
  ['retire-group', ['Retire a group', 'neutral']],
  ['move-unit', ['Move units', 'accent']],
  ['move-leader', ['Move a leader', 'info']],
  ['move-replica', ['Move a replica', 'info']],
])

function lookOf(name: string): Look {
  return looks.get(name) ?? [name, 'neutral']
}

function LookBadge({ name }: { readonly name: string }) {
  const [label, tone] = lookOf(name)
  return <Badge tone={tone}>{label}</Badge>
}

export function groupName(id: number): string {
  return id === 0 ? 'Root group' : `Group ${id}`
}

const sizeColumns: readonly Column<PartitionGroup | PartitionUnit>[] = [
  { title: 'Znodes', isNumeric: true, cell: ({ nodeCount }) => formatCount(nodeCount) },
  {
    title: 'Data',
    isNumeric: true,
    cell: ({ dataBytes }) => (dataBytes === null ? unknownValue : formatBytes(dataBytes)),
  },
]

/** The bars are relative to the busiest row. */
function loadColumn(
  rows: readonly (PartitionGroup | PartitionUnit)[],
): Column<PartitionGroup | PartitionUnit> {
  const max = Math.max(1, ...rows.map(({ writesPerSecond }) => writesPerSecond ?? 0))
  return {
    title: 'Writes/s',
    isNumeric: true,
    cell: ({ writesPerSecond }) => (
      <span class="partition-load">
        {formatCount(writesPerSecond)}
        <svg aria-hidden="true">
          <rect height="100%" width={`${(100 * (writesPerSecond ?? 0)) / max}%`} />
        </svg>
      </span>
    ),
  }
}

export function GroupTable({ groups }: { readonly groups: readonly PartitionGroup[] }) {
  const columns: readonly Column<PartitionGroup>[] = [
    {
      title: 'Group',
      isWide: true,
      cell: ({ id }) => <strong class="nowrap">{groupName(id)}</strong>,
    },
    { title: 'State', isWide: true, cell: ({ state }) => <LookBadge name={state} /> },
    {
      title: 'Leader',
      cell: ({ leaderId }) => (
        <span class="nowrap">{leaderId === null ? unknownValue : serverName(leaderId)}</span>
      ),
    },
    { title: 'Servers', cell: (group) => <Servers group={group} /> },
    { title: 'Units', isNumeric: true, cell: ({ unitCount }) => formatCount(unitCount) },
    loadColumn(groups),
    ...sizeColumns,
  ]
  return <Table label="Groups" columns={columns} rows={groups} rowKey={({ id }) => id} />
}

function Servers({ group }: { readonly group: PartitionGroup }) {
  const lookOfServer = (id: number): Look => {
    if (group.unreachable?.includes(id) === true) return [`${id} unreachable`, 'danger']
    if (group.behind.includes(id)) return [`${id} behind`, 'warning']
    return [`${id}`, id === group.leaderId ? 'accent' : 'neutral']
  }
  return (
    <span class="partition-servers">
      {group.servers.map(lookOfServer).map(([label, tone]) => (
        <Badge key={label} tone={tone}>
          {label}
        </Badge>
      ))}
    </span>
  )
}

const unitColumn: Column<PartitionPlace> = {
  title: 'Unit',
  isWide: true,
  cell: ({ unit }) => <PathLink path={unit} />,
}

export interface UnitTableProps {
  readonly label: string
  readonly units: readonly PartitionUnit[]
  readonly onMove: (unit: PartitionUnit) => void
}

export function UnitTable({ label, units, onMove }: UnitTableProps) {
  const action: Column<PartitionUnit> = {
    title: 'Action',
    isNumeric: true,
    cell: (unit) => (
      <Button
        aria-label={`Move ${unit.unit}`}
        disabled={unit.move !== null}
        onClick={() => onMove(unit)}
      >
        Move
      </Button>
    ),
  }
  const columns: readonly Column<PartitionUnit>[] = [
    unitColumn,
    { title: 'Group', cell: (unit) => <Place place={unit} /> },
    loadColumn(units),
    ...sizeColumns,
    ...(isReadOnly.value ? [] : [action]),
  ]
  return <Table label={label} columns={columns} rows={units} rowKey={({ unit }) => unit} />
}

function Place({ place: { group, move, restUntilMs } }: { readonly place: PartitionPlace }) {
  return (
    <span class="nowrap">
      {groupName(group)} {move !== null && <Badge tone="info">Moving</Badge>}
      {move === null && restUntilMs !== null && (
        <span class="muted">stays until {formatTime(restUntilMs)}</span>
      )}
    </span>
  )
}

const moveColumns: readonly Column<PartitionPlace>[] = [
  unitColumn,
  { title: 'From', cell: ({ move }) => <span class="nowrap">{move && groupName(move.from)}</span> },
  { title: 'To', cell: ({ move }) => <span class="nowrap">{move && groupName(move.to)}</span> },
  { title: 'Phase', cell: ({ move }) => move && <LookBadge name={move.phase} /> },
  { title: 'Reason', cell: ({ move }) => move && <UserText text={move.reason} /> },
]

export function MoveTable({ moves }: { readonly moves: readonly PartitionPlace[] }) {
  return <Table label="Moves" columns={moveColumns} rows={moves} rowKey={({ unit }) => unit} />
}

export function DecisionList({ decisions }: { readonly decisions: readonly PartitionDecision[] }) {
  if (decisions.length === 0) {
    return (
      <Empty icon="clock" title="No decisions yet">
        New groups and moves of units, leaders and replicas appear here with their reasons.
      </Empty>
    )
  }
  const shown = decisions.map(({ atMs, action, reason }) => {
    const [label, tone] = lookOf(action)
    return { time: atMs, label, tone, reason }
  })
  return <Decisions decisions={shown} />
}
