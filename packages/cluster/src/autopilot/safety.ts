/** The safety check that every change passes, whether autopilot chose it or an operator asked for it. */
import { majorityOf, toleranceOf } from '@quorate/consensus/quorum/health'
import type { Change } from './step.ts'
import type { ClusterView, MemberView } from './view.ts'

export function votersOf(view: ClusterView): MemberView[] {
  return view.members.filter(({ isVoter }) => isVoter)
}

/** How many more voters of the root group can fail. Negative if the healthy voters are not a quorum. */
export function failureTolerance(view: ClusterView): number {
  return toleranceOf({ voters: votersOf(view).map(({ id }) => id), inSync: healthyIdsOf(view) })
}

/** Why the member must not leave, if a data group could not hand its replica over. */
export function groupObjectionTo(view: ClusterView, serverId: number): string | undefined {
  const healthy = healthyIdsOf(view)
  const recipients = view.members.filter(
    ({ isHealthy, isLeaving, isObserverOnly }) => isHealthy && !isLeaving && !isObserverOnly,
  )
  for (const { id, voters, inSync: known } of view.dataGroups ?? []) {
    if (!voters.includes(serverId)) continue
    // A group without a leader may be in a short election.
    const inSync = known.length > 0 ? known : healthy
    const spare = recipients.flatMap((it) => (voters.includes(it.id) ? [] : it.id)).slice(0, 1)
    const nextVoters = [...voters.filter((each) => each !== serverId), ...spare]
    if (toleranceOf({ voters, nextVoters, inSync: [...inSync, ...spare] }) < 0)
      return `Partition group ${id} has no majority without server ${serverId}. Start the servers that are down, or add one.`
  }
  return undefined
}

function healthyIdsOf(view: ClusterView): number[] {
  return view.members.filter(({ isHealthy }) => isHealthy).map(({ id }) => id)
}

/** The view once the change has been made, if nothing else happens. */
export function viewAfter(view: ClusterView, { action, serverId }: Change): ClusterView {
  if (action === 'transfer') return { ...view, leaderId: serverId }
  if (action === 'remove') {
    return { ...view, members: view.members.filter(({ id }) => id !== serverId) }
  }
  const members = view.members.map((member) =>
    member.id === serverId ? { ...member, isVoter: action === 'promote' } : member,
  )
  const isHandover = action === 'demote' && serverId === view.leaderId
  const successor = members.find(({ isVoter, isHealthy }) => isVoter && isHealthy)
  return { ...view, members, leaderId: isHandover && successor ? successor.id : view.leaderId }
}

/** Why the change must not be made, or undefined if it is safe. The caller has checked the quorum of the active configuration. */
export function objectionTo(view: ClusterView, change: Change): string | undefined {
  const member = view.members.find(({ id }) => id === change.serverId)
  if (change.action === 'remove' && member?.hostsGroups === true) {
    return 'it hosts partition groups, whose replicas the balancer has to move first'
  }
  const after = viewAfter(view, change)
  const voters = votersOf(view)
  const votersAfter = votersOf(after)
  if (change.action === 'demote' && votersAfter.length < view.votersMin) {
    return `the ensemble needs at least ${view.votersMin === 1 ? 'one voter' : `${view.votersMin} voters`}`
  }
  const down = votersAfter.filter(({ isHealthy }) => !isHealthy)
  if (failureTolerance(after) < 0) {
    return `only ${votersAfter.length - down.length} of the ${votersAfter.length} remaining voters would be healthy, which is not a quorum`
  }
  if (majorityOf(votersAfter.length) > majorityOf(voters.length) && down.length > 0) {
    return `the quorum would grow while voter ${down[0]!.id} is not healthy`
  }
  return undefined
}
