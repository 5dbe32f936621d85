/** Names servers for operators. IDs are given in the order of joining, so server 3 may well be the host zk2. */
import { formatHostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'
import type { Member } from './member.ts'
import type { Membership } from './membership.ts'

/** The member's host, with its client port if the server line has one. Undefined if the line has only wildcard addresses. */
export function shownAddressOf(member: Member | undefined): string | undefined {
  const client = member?.clientAddress ?? member?.secureClientAddress
  const host = [client?.host, member?.quorumAddresses[0]?.host].find(
    (one) => one !== undefined && !isWildcardHost(one),
  )
  return host !== undefined && client ? formatHostPort({ host, port: client.port }) : host
}

/** Such as `3 (zk2:2181)`. */
export function serverLabel(serverId: number, address: string | null | undefined): string {
  return address ? `${serverId} (${address})` : `${serverId}`
}

/** Such as `1 (zk3:2181), 3 (zk2:2181)`. */
export function labelsIn(
  membership: Membership | undefined,
  ...serverIds: readonly number[]
): string {
  return serverIds
    .map((id) => serverLabel(id, shownAddressOf(membership?.memberById.get(id))))
    .join(', ')
}
