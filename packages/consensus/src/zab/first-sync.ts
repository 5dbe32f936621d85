/**
 * With `syncsBeforeVoting`, a server that starts empty as an observer may be a voter that has lost its acknowledged writes. Until a
 * leader has synchronised it:
 *
 * 1. It keeps a membership of version 0 in which it observes. That membership is stored, so a restart does not end the wait.
 * 2. It is a bystander in elections, because its peers would count its votes.
 * 3. It asks for a snapshot. So it does not count towards a leader's epoch, and does not activate a membership with part of a ledger.
 */
import { type Membership, membershipOf } from '../quorum/membership.ts'
import type { ZabOptions, ZabPorts } from './zab-ports.ts'

export function awaitsFirstSync(
  { syncsBeforeVoting, serverId }: ZabOptions,
  { memberships: { committed } }: Pick<ZabPorts, 'memberships'>,
): boolean {
  const isObserver = committed.memberById.get(serverId)?.isVoter === false
  return syncsBeforeVoting === true && committed.version === 0 && isObserver
}

/** The membership with which such a server looks for the leader of a newer one. Undefined if it needs no change, or has no other voter. */
export function waitingMembership(
  serverId: number,
  own: Membership,
  newer: Membership,
): Membership | undefined {
  const others = [...newer.memberById.values()].filter(({ id }) => id !== serverId)
  if (!others.some(({ isVoter }) => isVoter)) return undefined
  const next = membershipOf({ members: [...others, own.memberById.get(serverId)!], version: 0 })
  return next.text === own.text ? undefined : next
}
