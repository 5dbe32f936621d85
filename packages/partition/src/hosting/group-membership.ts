/**
 * The membership of a data group. Its server lines hold placeholder addresses, because a group reaches its peers by server ID through
 * the root group's membership.
 *
 * 1. A replica without data votes from the start only if its group has never had a leader. Any other replica starts as an observer,
 *    and learns its role from a leader that has given it the group's ledger. So empty replicas cannot form a majority.
 */
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { parseServerLine } from '@quorate/consensus/quorum/server-line'
import type { GroupRecord } from '../model/records.ts'

export type GroupRole = 'voter' | 'observer'

/** What follows `server.N=` in a data group's membership. A reconfiguration refuses a line without a client address. */
export function groupServerLine(serverId: number, role: GroupRole): string {
  return `server-${serverId}:1:2:${role === 'voter' ? 'participant' : 'observer'};server-${serverId}:3`
}

/** The membership with which a server starts an empty replica. Undefined if the group has no other host to copy its data from. */
export function firstMembershipOf(record: GroupRecord, serverId: number): Membership | undefined {
  const isFounder = record.founders.includes(serverId)
  const voters = isFounder ? record.founders : record.hosts.filter((id) => id !== serverId)
  if (voters.length === 0) return undefined
  const members = voters.map((id) => parseServerLine(id, groupServerLine(id, 'voter')))
  if (!isFounder) members.push(parseServerLine(serverId, groupServerLine(serverId, 'observer')))
  return membershipOf({ members, version: 0 })
}
