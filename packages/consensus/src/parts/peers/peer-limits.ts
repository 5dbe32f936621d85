/** Limits on the connections from unknown peers. They are the same on every port of every engine. */
import type { PeerLink, PeerLinkListener } from '../../engine/peer-link.ts'
import type { MembershipStore } from '../../engine/engine-ports.ts'

/** The most connections whose peer has not identified itself yet. Beyond that, the oldest is closed. */
export const unidentifiedMax = 64
/** The most peers outside the membership, which may be about to join. Further ones are refused. */
export const nonMembersMax = 64

/** Whether the server is in the active configuration or in the pending one. */
export function isMember({ committed, lastSeen }: MembershipStore, serverId: number): boolean {
  return committed.memberById.has(serverId) || lastSeen.memberById.has(serverId)
}

/** Closes a connection that this server has no use for now. The peer tries again later. */
export function refuseLink(link: PeerLink): PeerLinkListener {
  link.close()
  return { received() {}, drained() {}, closed() {} }
}
