/** When an ensemble that has too few voters can grow. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { sparesNeeded } from '@quorate/consensus/quorum/health'
import { recordOf, type RegistryState } from '../registry/registry-state.ts'
import type { Policy } from './policy.ts'
import type { ClusterView } from './view.ts'

/** Whether the leader expects to promote observers. One that has not connected yet, or is catching up, counts until it falls silent. */
export function isGrowing(view: ClusterView, policy: Policy): boolean {
  const { members, votersMin, isWeighted } = view
  if (!policy.enabled || isWeighted || members.some(({ isUnmanaged }) => isUnmanaged)) return false
  const staying = members.filter(({ isLeaving }) => !isLeaving)
  const voterCount = staying.filter(({ isVoter }) => isVoter).length
  const candidates = staying.filter(
    ({ isVoter, isObserverOnly, silentMs }) =>
      !isVoter && !isObserverOnly && silentMs <= policy.contactMs + policy.stableAfterMs,
  )
  const target = Math.max(policy.voters, votersMin)
  return voterCount < target && candidates.length >= sparesNeeded(voterCount, { target, votersMin })
}

/** Whether the leader is waiting to promote this observer, or another one in its place. */
export function isPromotionDue(
  { quorums }: Membership,
  registry: RegistryState,
  serverId: number,
): boolean {
  const own = recordOf(registry, serverId)
  if (own === undefined || own.isObserverOnly === true || quorums.isVoter(serverId)) return false
  // The leader makes a new member active in the same write in which it counts that member.
  return own.state === 'joining' || (own.state === 'active' && registry.isGrowing === true)
}
