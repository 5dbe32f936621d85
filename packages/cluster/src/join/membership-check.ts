/** Whether a server still belongs to its ensemble. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { recordOf, type RegistryState } from '../registry/registry-state.ts'
import { type AddressChoice, distinct, membershipOfText, otherAddresses } from './addresses.ts'
import type { Answer, JoinCaller } from './caller.ts'
import { JoinError } from './join-error.ts'
import type { MemberClaim } from './messages.ts'

/** What one member knows without asking the leader. It may be out of date. */
export interface LocalView {
  /** The committed configuration. */
  readonly membership: Membership
  readonly isServing: boolean
  readonly registry: RegistryState | undefined
  /** The registry ID in this member's identity, if it has one. */
  readonly clusterId?: string | undefined
}

/** True only if the removal is certain, however old the view is. */
export function isRemoved(view: LocalView, { serverId, uuid, version }: MemberClaim): boolean {
  const { membership, isServing, registry } = view
  if (uuid !== undefined && registry?.retired.some((each) => each.uuid === uuid) === true)
    return true
  // An older configuration may date from before the member joined.
  if (!isServing || membership.version < version) return false
  if (!membership.memberById.has(serverId)) return true
  // A registry that was restored from another ensemble's backup has that ensemble's UUIDs.
  if (view.clusterId !== undefined && view.clusterId !== registry?.clusterId) return false
  const holder = registry && recordOf(registry, serverId)?.uuid
  return uuid !== undefined && holder !== undefined && holder !== uuid
}

export interface MembershipQuery extends AddressChoice {
  readonly serverId: number
  /** Absent, like `clusterId`, for a server that is configured with server lines. */
  readonly uuid?: string | undefined
  readonly clusterId?: string | undefined
  /** From the identity. Default: 0. */
  readonly joinedVersion?: number | undefined
  /** The stored configuration. Its members are asked, as well as the seeds. */
  readonly membership: Membership
  readonly seeds: readonly HostPort[]
}

export interface MembershipCheck {
  readonly isRetired: boolean
  /** A committed configuration that contains the member and is newer than its own. */
  readonly newer: Membership | undefined
}

/** A member's start waits this long for servers that do not answer. */
const checkTimeoutMs = 2_000

/**
 * Asks the other servers. If none can tell, the server counts as a member: after a restart of all servers, each must start before
 * any can answer.
 * @throws JoinError JOIN_CLUSTER_MISMATCH if at least half of the seeds belong to another ensemble, and none to this one
 */
export async function checkMembership(
  caller: JoinCaller,
  question: MembershipQuery,
): Promise<MembershipCheck> {
  const { serverId, uuid, clusterId, membership, seeds, joinedVersion = 0 } = question
  if (membership.version >= joinedVersion && !membership.memberById.has(serverId))
    return { isRetired: true, newer: undefined }
  const members = otherAddresses(membership, serverId, question)
  const seedNames = new Set(seeds.map(formatHostPort))
  const isSeed = ({ address }: Answer): boolean => seedNames.has(formatHostPort(address))
  const peerOf = ({ outcome }: Answer) =>
    outcome.type === 'member' && (uuid === undefined || outcome.uuid !== uuid) ? outcome : undefined
  const ownOf = (answer: Answer) => {
    const peer = peerOf(answer)
    return clusterId === undefined || peer?.clusterId === clusterId ? peer : undefined
  }
  const answers = await caller.survey(
    distinct([...seeds, ...members]),
    { type: 'probe', claim: { serverId, uuid, version: joinedVersion } },
    {
      timeoutMs: checkTimeoutMs,
      isDecisive: (answer) =>
        ownOf(answer)?.isServing === true && (seeds.length === 0 || isSeed(answer)),
    },
  )
  checkSeeds(answers.filter(isSeed), question)
  const own = answers.flatMap((answer) => ownOf(answer) ?? [])
  const newer = own
    .filter(({ isServing }) => isServing)
    .map((peer) => membershipOfText(peer.membership))
    .find(
      (other) => other.version > membership.version && hasSameMember(membership, other, serverId),
    )
  return { isRetired: own.some((peer) => peer.isRemoved), newer }
}

/**
 * A few addresses may have passed to another ensemble while this one's members are down, so they do not stop a server.
 * @throws JoinError JOIN_CLUSTER_MISMATCH
 */
export function checkSeeds(
  answers: readonly Answer[],
  { seeds, uuid, clusterId }: Pick<MembershipQuery, 'seeds' | 'uuid' | 'clusterId'>,
): void {
  const named = answers.flatMap(({ address, outcome }) =>
    outcome.type === 'member' && outcome.uuid !== uuid && outcome.clusterId !== undefined
      ? [{ address, id: outcome.clusterId }]
      : [],
  )
  const [foreign] = named
  if (foreign === undefined || clusterId === undefined) return
  if (2 * named.length < distinct(seeds).length || named.some(({ id }) => id === clusterId)) return
  throw new JoinError(
    'JOIN_CLUSTER_MISMATCH',
    `This server's data belongs to ensemble ${clusterId}, but ${formatHostPort(foreign.address)} is a member of ensemble ${foreign.id}. Correct the join addresses, or keep these files and start with another data directory.`,
  )
}

/** Whether both configurations have the ID, at the same quorum addresses. */
export function hasSameMember(first: Membership, second: Membership, serverId: number): boolean {
  const [a, b] = [first, second].map(({ memberById }) =>
    memberById.get(serverId)?.quorumAddresses.map(formatHostPort).join(),
  )
  return a !== undefined && a === b
}
