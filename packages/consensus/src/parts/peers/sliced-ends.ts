/** The rule of `LeaderTerm.allowsSlicedEnds`, for all engines. */
import { PeerCapability } from '@quorate/protocol'
import type { Membership } from '../../quorum/membership.ts'

/** A voter that is not connected may run any release, and may be the next leader. */
export function allowsSlicedEnds(
  leaderId: number,
  { memberById }: Membership,
  learners: readonly { readonly serverId: number; readonly capabilities: number }[],
): boolean {
  const knownIds = new Set([leaderId, ...learners.map(({ serverId }) => serverId)])
  return (
    learners.every(({ capabilities }) => (capabilities & PeerCapability.slicedEnds) !== 0) &&
    [...memberById].every(([id, { isVoter }]) => !isVoter || knownIds.has(id))
  )
}
