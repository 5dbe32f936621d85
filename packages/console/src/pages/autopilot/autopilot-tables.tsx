import type { AutopilotDecision, AutopilotMember } from '@quorate/admin/v1/contract/autopilot'
import { ensemble } from '../../api/ensemble.ts'
import { href } from '../../app/router.ts'
import { Badge } from '../../components/badge.tsx'
import { Decisions } from '../../components/decisions.tsx'
import { Empty } from '../../components/states.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatDuration, unknownValue } from '../../format/format.ts'
import { serverName } from '../../format/roles.ts'
import { decisionLook } from './autopilot-looks.ts'

const memberColumns: readonly Column<AutopilotMember>[] = [
  {
    title: 'Server',
    cell: ({ id }) => (
      <a href={href('servers', { id })}>
        <strong class="nowrap">{serverName(id)}</strong>
      </a>
    ),
  },
  {
    title: 'Host',
    cell: ({ id }) => (
      <code>
        <UserText text={hostOf(id) ?? unknownValue} />
      </code>
    ),
  },
  {
    title: 'Type',
    cell: ({ isVoter, state }) => (
      <span class="nowrap">
        {isVoter ? 'Voter' : 'Observer'} {state !== 'active' && <Badge tone="info">{state}</Badge>}
      </span>
    ),
  },
  {
    title: 'Zone',
    cell: ({ zone }) => <span class="nowrap">{zone ?? unknownValue}</span>,
  },
  { title: 'Health', cell: (member) => <Health member={member} /> },
]

/** Undefined for a server that is no longer a member. */
function hostOf(serverId: number | null): string | undefined {
  const member = ensemble.value.data?.members.find(({ id }) => id === serverId)
  return member?.address ?? member?.clientAddress ?? undefined
}

export function MemberTable({ members }: { readonly members: readonly AutopilotMember[] }) {
  return <Table label="Members" columns={memberColumns} rows={members} rowKey={({ id }) => id} />
}

function Health({ member: { isHealthy, forMs } }: { readonly member: AutopilotMember }) {
  if (isHealthy === null) return <Badge>Unknown</Badge>
  return (
    <span class="nowrap">
      <Badge tone={isHealthy ? 'good' : 'danger'}>{isHealthy ? 'Healthy' : 'Unhealthy'}</Badge>
      {forMs !== null && forMs >= 1_000 && (
        <span class="muted"> for {formatDuration(forMs - (forMs % 1_000))}</span>
      )}
    </span>
  )
}

export function DecisionList({ decisions }: { readonly decisions: readonly AutopilotDecision[] }) {
  if (decisions.length === 0) {
    return (
      <Empty icon="clock" title="No decisions yet">
        Joins, promotions and removals appear here with their reasons.
      </Empty>
    )
  }
  const shown = decisions.map((decision) => {
    const host = hostOf(decision.serverId)
    const reason = host === undefined ? decision.reason : `${host}: ${decision.reason}`
    return { ...decision, ...decisionLook(decision), reason }
  })
  return <Decisions decisions={shown} />
}
