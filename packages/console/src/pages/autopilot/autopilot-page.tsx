/** What autopilot is doing, how it sees the members, and what it has decided. */
import type { Autopilot } from '@quorate/admin/v1/contract/autopilot'
import { ensemble } from '../../api/ensemble.ts'
import { useResource } from '../../api/use-resource.ts'
import { Card } from '../../components/card.tsx'
import { Figure, FigureRow } from '../../components/figures.tsx'
import { Page } from '../../components/page.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { UserText } from '../../components/user-text.tsx'
import { formatPlural } from '../../format/format.ts'
import { stateLook } from './autopilot-looks.ts'
import { DecisionList, MemberTable } from './autopilot-tables.tsx'

interface Props {
  readonly autopilot: Autopilot
}

export function AutopilotPage() {
  const resource = useResource('GET /v1/autopilot', { refreshMs: 1_000 })
  return (
    <Page
      title="Autopilot"
      description="Keeps the number of voters at its target, and replaces voters that have failed."
    >
      <Loaded resource={resource}>{(autopilot) => <Content autopilot={autopilot} />}</Loaded>
    </Page>
  )
}

function Content({ autopilot }: Props) {
  const { enabled, members, decisions } = autopilot
  if (!enabled && members.length === 0) {
    return (
      <Card>
        <Empty icon="compass" title="Autopilot is off">
          <OffText />
        </Empty>
      </Card>
    )
  }
  return (
    <>
      <State autopilot={autopilot} />
      {/* A server without a quorum reports neither members nor decisions. */}
      {members.length > 0 && (
        <>
          <Figures autopilot={autopilot} />
          <Card title="Members" isFlush>
            <MemberTable members={members} />
          </Card>
          <Card title="Last decisions" isFlush>
            <DecisionList decisions={decisions} />
          </Card>
        </>
      )}
    </>
  )
}

function OffText() {
  if (ensemble.value.data?.engine === 'standalone') {
    return (
      <p>
        A standalone server has no members to manage. For an ensemble that can grow, start a new
        server with <code>quorate.bootstrap=true</code> and <code>quorate.autopilot=true</code>.
      </p>
    )
  }
  return (
    <p>
      Observers are not promoted, and a failed voter stays in the quorum until you remove it. To
      turn autopilot on, set <code>quorate.autopilot=true</code> on every server.
    </p>
  )
}

function State({ autopilot: { enabled, isFromLeader, state, reason } }: Props) {
  if (!enabled && (state === 'disabled' || !isFromLeader)) {
    return (
      <Notice tone="neutral" title="Autopilot is off">
        <OffText />
      </Notice>
    )
  }
  if (!isFromLeader) {
    return (
      <Notice tone="warning" title="The leader's view is not available">
        Autopilot runs on the leader. This server has no leader, or cannot ask it on its client
        port, so the health of the members is unknown.
      </Notice>
    )
  }
  const { label, tone } = stateLook(state)
  return (
    <Notice tone={tone} title={label}>
      <UserText text={reason} />
    </Notice>
  )
}

function Figures({ autopilot }: Props) {
  const { members, targetVoters, wantedObservers, failureTolerance } = autopilot
  const voters = members.filter(({ isVoter }) => isVoter)
  const zones = new Set(voters.flatMap(({ zone }) => zone ?? []))
  return (
    <FigureRow>
      <Figure
        label="Failure tolerance"
        value={failureTolerance}
        detail="Servers that can still fail"
        tone={(failureTolerance ?? 1) <= 0 ? 'warning' : undefined}
      />
      <Figure
        label="Voters"
        value={voters.length}
        detail={[
          targetVoters === null ? 'No target' : `Target ${targetVoters}`,
          ...(zones.size === 0 ? [] : [`in ${formatPlural(zones.size, 'zone')}`]),
        ].join(', ')}
      />
      <Figure
        label="Observers"
        value={members.length - voters.length}
        detail="Serve, do not vote"
      />
      <Figure
        label="Wanted observers"
        value={wantedObservers}
        detail={wantedObservers === null ? 'Scaling with load is off' : 'For the current load'}
      />
    </FigureRow>
  )
}
