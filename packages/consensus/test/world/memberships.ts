/** Memberships for tests, and a store for them. */
import type { MembershipStore } from '../../src/engine/engine-ports.ts'
import type { Membership } from '../../src/quorum/membership.ts'
import { parseMembership } from '../../src/quorum/parse-membership.ts'

export interface MembershipShape {
  readonly voters: readonly number[]
  readonly observers?: readonly number[]
  /** Groups of voters; without, the majority decides. */
  readonly groups?: readonly (readonly number[])[] | undefined
  readonly weights?: ReadonlyMap<number, number>
  readonly version?: number
}

export function serverLine(id: number, role: 'participant' | 'observer' = 'participant'): string {
  return `server.${id}=s${id}:2888:3888:${role};2181`
}

export function membershipOf(shape: MembershipShape): Membership {
  const lines = [
    ...shape.voters.map((id) => serverLine(id)),
    ...(shape.observers ?? []).map((id) => serverLine(id, 'observer')),
    ...(shape.groups ?? []).map((ids, at) => `group.${at + 1}=${ids.join(':')}`),
    ...[...(shape.weights ?? [])].map(([id, weight]) => `weight.${id}=${weight}`),
    `version=${(shape.version ?? 0).toString(16)}`,
  ]
  return parseMembership(lines.join('\n'))
}

export class MemoryMemberships implements MembershipStore {
  committed: Membership
  lastSeen: Membership

  constructor(committed: Membership, lastSeen: Membership = committed) {
    this.committed = committed
    this.lastSeen = lastSeen
  }

  setCommitted(membership: Membership): void {
    this.committed = membership
  }

  setLastSeen(membership: Membership): void {
    this.lastSeen = membership
  }
}
