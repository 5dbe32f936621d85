/** The groups of a partitioned ensemble, their units, and what the balancer has decided. */
import './partitions.css'
import type { PartitionPlace, Partitions } from '@quorate/admin/v1/contract/partitions'
import { useState } from 'preact/hooks'
import { useResource } from '../../api/use-resource.ts'
import { Card } from '../../components/card.tsx'
import { Figure, FigureRow } from '../../components/figures.tsx'
import { Page } from '../../components/page.tsx'
import { pageButtons } from '../../components/page-buttons.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { UserText } from '../../components/user-text.tsx'
import { MoveDialog } from './move-unit.tsx'
import { DecisionList, groupName, GroupTable, MoveTable, UnitTable } from './partition-tables.tsx'

const refreshMs = 2_000
const unitsPerPage = 25

interface Props {
  readonly partitions: Partitions
}

export function PartitionsPage() {
  const resource = useResource('GET /v1/partitions', { refreshMs })
  return (
    <Page
      title="Partitions"
      description="The consensus groups that share the tree, and the subtrees that each one holds."
    >
      <Loaded resource={resource}>
        {(partitions) =>
          partitions.enabled ? (
            <Content partitions={partitions} reload={resource.reload} />
          ) : (
            <Off />
          )
        }
      </Loaded>
    </Page>
  )
}

function Off() {
  return (
    <Card>
      <Empty icon="layers" title="Partitioning is off">
        <p>
          One consensus group orders all writes. To spread independent subtrees over several groups,
          set a pattern such as <code class="nowrap">quorate.partitions=/tenants/*</code> on every
          server.
        </p>
      </Empty>
    </Card>
  )
}

function Content({ partitions, reload }: Props & { readonly reload: () => void }) {
  const [moved, setMoved] = useState<PartitionPlace>()
  const { groups, moves, busiestUnits, decisions, patterns } = partitions
  const unavailable = groups.filter(({ state }) => state === 'unavailable')
  return (
    <>
      {unavailable.length > 0 && (
        <Notice tone="danger" title="Part of the tree is unavailable">
          No leader answers for: {unavailable.map(({ id }) => groupName(id)).join(', ')}. If this
          outlasts an election, check the servers of these groups.
        </Notice>
      )}
      <Figures partitions={partitions} />
      <Card title="Groups" isFlush>
        <GroupTable groups={groups} />
      </Card>
      {moves.length > 0 && (
        <Card title="Moves in flight" isFlush>
          <MoveTable moves={moves} />
        </Card>
      )}
      {busiestUnits.length > 0 && (
        <Card title="Busiest units" isFlush>
          <UnitTable label="Busiest units" units={busiestUnits} onMove={setMoved} />
        </Card>
      )}
      <Card title="Last decisions" isFlush>
        <DecisionList decisions={decisions} />
      </Card>
      <AllUnits patterns={patterns} onMove={setMoved} />
      {moved && (
        <MoveDialog
          place={moved}
          groups={groups}
          reload={reload}
          onClose={() => setMoved(undefined)}
        />
      )}
    </>
  )
}

function Figures({ partitions: { groups, groupsSetting, moveCount, patterns } }: Props) {
  const rates = groups.filter(({ id }) => id !== 0).map((group) => group.writesPerSecond ?? 0)
  const total = rates.reduce((sum, rate) => sum + rate, 0)
  const skew = (Math.max(...rates) * rates.length) / total
  return (
    <FigureRow>
      <Figure
        label="Data groups"
        value={rates.length}
        detail={groupsSetting === 'auto' ? 'Follows the load' : `Fixed at ${groupsSetting}`}
      />
      <Figure
        label="Units"
        value={groups.reduce((sum, { unitCount }) => sum + unitCount, 0)}
        detail={patterns.length === 1 ? patterns[0]! : `${patterns.length} patterns`}
      />
      <Figure
        label="Writes per second"
        value={total}
        detail={
          total > 0 && rates.length > 1
            ? `Busiest group: ${skew.toFixed(1)} × the mean`
            : 'In data groups'
        }
      />
      <Figure label="Moves" value={moveCount} detail="In flight" />
    </FigureRow>
  )
}

function AllUnits({
  patterns,
  onMove,
}: {
  readonly patterns: readonly string[]
  readonly onMove: (unit: PartitionPlace) => void
}) {
  const [cursors, setCursors] = useState<readonly string[]>([])
  const query = { limit: unitsPerPage, after: cursors.at(-1) }
  const resource = useResource('GET /v1/partitions/units', { query, refreshMs })
  const next = resource.data?.next ?? undefined
  const paging = pageButtons(cursors, next, setCursors)
  return (
    <Card title="All units" actions={paging} isFlush>
      <Loaded resource={resource}>
        {({ units }) =>
          units.length === 0 ? (
            <Empty icon="layers" title={cursors.length > 0 ? 'No more units' : 'No units yet'}>
              Each znode that matches <UserText text={patterns.join(' or ')} /> is a unit.
            </Empty>
          ) : (
            <UnitTable label="All units" units={units} onMove={onMove} />
          )
        }
      </Loaded>
    </Card>
  )
}
