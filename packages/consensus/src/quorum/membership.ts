/** The members of the ensemble: the `server.N` lines, groups and weights, and the zxid at which they took effect. */
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { HierarchicalQuorums } from './hierarchical-quorums.ts'
import { MajorityQuorums, type QuorumSystem } from './quorum-system.ts'
import type { Member } from './member.ts'
import { MembershipError } from './membership-error.ts'
import { formatServerLine, normalMember } from './server-line.ts'

export type { HostPort, Member } from './member.ts'

export interface Membership {
  /** The zxid of the reconfig transaction that made it; 0 for the initial one. */
  readonly version: Zxid
  readonly memberById: ReadonlyMap<number, Member>
  readonly quorums: QuorumSystem
  /** As Apache prints it (zab-protocol: configuration text): lines joined by \n, the last one `version=<hex>`. */
  readonly text: string
}

/**
 * Whether a server follows rather than observes. A non-member follows like a voter, and its acknowledgements count as soon as it becomes
 * one. This lets a server join even if the new membership has no quorum without it (QuorumPeer.updateLearnerType).
 */
export function isFollower({ memberById }: Membership, serverId: number): boolean {
  return memberById.get(serverId)?.isVoter ?? true
}

/** Whether the leader keeps its role when another membership becomes active: it must still be a voter, at the same address. */
export function staysLeader(leaderId: number, before: Membership, after: Membership): boolean {
  const member = after.memberById.get(leaderId)
  if (member?.isVoter !== true) return false
  const a = before.memberById.get(leaderId)?.quorumAddresses[0]
  const b = member.quorumAddresses[0]
  return a === undefined || (a.host === b?.host && a.port === b.port)
}

/** What a membership is made of. */
export interface MembershipParts {
  readonly members: Iterable<Member>
  readonly version: Zxid
  /** Servers by group; without groups and weights a majority decides. */
  readonly groups?: ReadonlyMap<number, readonly number[]> | undefined
  readonly weights?: ReadonlyMap<number, number> | undefined
}

/**
 * Builds a membership from its parts, without checking that it has enough voters.
 * @throws MembershipError MEMBERSHIP_SYNTAX, MEMBERSHIP_NUMBER or MEMBERSHIP_GROUPS
 */
export function membershipOf(parts: MembershipParts): Membership {
  const members = [...parts.members].map(normalMember).toSorted((a, b) => a.id - b.id)
  const memberById = new Map(members.map((member) => [member.id, member]))
  if (memberById.size < members.length) {
    throw new MembershipError(
      'MEMBERSHIP_NUMBER',
      'two members have the same ID; give each server a unique ID',
    )
  }
  const voterIds = members.filter(({ isVoter }) => isVoter).map(({ id }) => id)
  const quorums =
    parts.groups === undefined && parts.weights === undefined
      ? new MajorityQuorums(voterIds)
      : new HierarchicalQuorums({
          voterIds,
          groups: parts.groups ?? new Map(),
          weights: parts.weights ?? new Map(),
        })
  const { version } = parts
  return { version, memberById, quorums, text: formatMembership({ version, memberById, quorums }) }
}

/** The same members with another version. The first leader uses this to version the initial membership with its epoch. */
export function withVersion(membership: Membership, version: Zxid): Membership {
  const { memberById, quorums } = membership
  return { version, memberById, quorums, text: formatMembership({ version, memberById, quorums }) }
}

/** The text of a membership; see {@link Membership.text}. */
export function formatMembership(membership: Omit<Membership, 'text'>): string {
  const { memberById, quorums, version } = membership
  const lines = inHashMapOrder(memberById.keys()).map(
    (id) => `server.${id}=${formatServerLine(memberById.get(id)!)}`,
  )
  if (quorums instanceof HierarchicalQuorums) lines.push(...hierarchyLines(quorums))
  lines.push(`version=${formatZxid(version)}`)
  return lines.join('\n')
}

function hierarchyLines({ groups, weights }: HierarchicalQuorums): string[] {
  const groupLines = inHashMapOrder(groups.keys())
    .filter((group) => groups.get(group)!.length > 0)
    .map((group) => `group.${group}=${inHashMapOrder(groups.get(group)!).join(':')}`)
  const weightLines = inHashMapOrder(weights.keys()).map((id) => `weight.${id}=${weights.get(id)}`)
  return [...groupLines, ...weightLines]
}

/**
 * The iteration order of a Java HashMap<Long, …> of default capacity into which the IDs were inserted in ascending order. Apache ZooKeeper
 * prints memberships in this order, so using it makes the two texts identical byte for byte. For IDs below 16 it is ascending order.
 */
function inHashMapOrder(ids: Iterable<number>): number[] {
  const growing = [...ids].toSorted((a, b) => a - b)
  let buckets = 16
  while (growing.length > 0.75 * buckets) buckets *= 2
  const bucketOf = (id: number): number => spreadHash(id) & (buckets - 1)
  // The sort is stable, so insertion order is kept within a bucket.
  return growing.toSorted((a, b) => bucketOf(a) - bucketOf(b))
}

function spreadHash(id: number): number {
  const high = Math.floor(id / 0x1_0000_0000)
  const hash = high ^ (id - high * 0x1_0000_0000)
  return hash ^ (hash >>> 16)
}
