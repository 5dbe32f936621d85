/** Memberships of the shapes that elections are tested with. */
import { type Membership, parseMembership } from '@quorate/consensus'

export interface MembershipShape {
  readonly voters: readonly number[]
  readonly observers?: readonly number[]
  /** Groups of voters; without, the majority decides. */
  readonly groups?: readonly (readonly number[])[]
  readonly weights?: ReadonlyMap<number, number>
  readonly version?: number
}

export function membershipOf(shape: MembershipShape): Membership {
  const lines = [
    ...shape.voters.map((id) => `server.${id}=s${id}:2888:3888:participant`),
    ...(shape.observers ?? []).map((id) => `server.${id}=s${id}:2888:3888:observer`),
    ...(shape.groups ?? []).map((ids, at) => `group.${at + 1}=${ids.join(':')}`),
    ...[...(shape.weights ?? [])].map(([id, weight]) => `weight.${id}=${weight}`),
    `version=${(shape.version ?? 0).toString(16)}`,
  ]
  return parseMembership(lines.join('\n'))
}
