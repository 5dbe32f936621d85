/**
 * Computes the membership that results from a reconfig request, or the error to answer it with. The checks and their order match Apache
 * ZooKeeper's leader. Two checks need more than the membership, so the leader makes them: that no reconfiguration is in flight
 * (ReconfigInProgress, before these), and that a quorum of the new membership is in sync (NewConfigNoQuorum, after them).
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { ReconfigurationRequest } from '../engine/terms.ts'
import { isLocalHost } from './canonical-host.ts'
import { HierarchicalQuorums } from './hierarchical-quorums.ts'
import { type HostPort, type Member, type Membership, membershipOf } from './membership.ts'
import { MembershipError } from './membership-error.ts'
import {
  checkedAddresses,
  parseId,
  parseMembershipParts,
  type ParseMembershipOptions,
} from './parse-membership.ts'
import { parseServerLine } from './server-line.ts'

export interface ReconfigurationOptions extends ParseMembershipOptions {
  /** If true, a membership needs at least two voters, otherwise one. */
  readonly standaloneEnabled: boolean
}

export type ReconfigurationPlan =
  | { readonly membership: Membership }
  | {
      readonly error: ErrorCode
      /** What was found and what was expected. */
      readonly reason: string
    }

/** IDs range from 0 to 255. The limit bounds the cost of comparing each joiner with all others, which precedes the permission check. */
const joinersMax = 256

/** @param current the most recently proposed membership, active or not */
export function planReconfiguration(
  current: Membership,
  request: ReconfigurationRequest,
  options: ReconfigurationOptions,
): ReconfigurationPlan {
  if (request.currentVersion !== -1 && request.currentVersion !== current.version) {
    return refused(
      ErrorCode.BadVersion,
      `the request expects membership version ${request.currentVersion}, but the current version is ${current.version}`,
    )
  }
  try {
    return request.newMembers === undefined
      ? planIncremental(current, request, options)
      : planFull(request.newMembers, request, options)
  } catch (error) {
    if (!(error instanceof MembershipError)) throw error
    return refused(errorCodeOf(error), error.message)
  }
}

/** Replaces all members. */
function planFull(
  newMembers: string,
  request: ReconfigurationRequest,
  options: ReconfigurationOptions,
): ReconfigurationPlan {
  const parts = parseMembershipParts(newMembers.replaceAll(',', '\n'), options)
  const membership = membershipOf({ ...parts, version: request.newVersion })
  const voters = membership.quorums.voterIds.length
  const hasObservers = membership.memberById.size > voters
  const hasTooFewVoters = options.standaloneEnabled ? voters < 2 && hasObservers : voters === 0
  if (hasTooFewVoters) {
    // Apache ZooKeeper's membership parser throws an exception here that its request pipeline treats as a malformed request.
    return refused(
      ErrorCode.MarshallingError,
      `the new membership has ${membership.memberById.size} servers and ${voters} voters; an ensemble needs more voters`,
    )
  }
  return checkVoterCount(membership, options)
}

/** Removes members, then adds or replaces some. */
function planIncremental(
  current: Membership,
  request: ReconfigurationRequest,
  options: ReconfigurationOptions,
): ReconfigurationPlan {
  if (current.quorums instanceof HierarchicalQuorums) {
    return refused(
      ErrorCode.BadArguments,
      'the membership has groups or weights, so servers cannot be added or removed individually; specify the complete new membership',
    )
  }
  const memberById = new Map(current.memberById)
  for (const leaving of listOf(request.leaving, ',')) memberById.delete(parseId(leaving, leaving))
  const joiners = listOf(request.joining, ',')
  if (joiners.length > joinersMax) {
    throw new MembershipError(
      'MEMBERSHIP_SYNTAX',
      `cannot add ${joiners.length} servers at once; the maximum is ${joinersMax}`,
    )
  }
  for (const joining of joiners) {
    const joiner = parseJoiner(joining, options)
    for (const other of memberById.values()) {
      if (other.id !== joiner.id) checkNoClash(joiner, other)
    }
    memberById.set(joiner.id, joiner)
  }
  const members = memberById.values()
  return checkVoterCount(membershipOf({ members, version: request.newVersion }), options)
}

function checkVoterCount(
  membership: Membership,
  { standaloneEnabled }: ReconfigurationOptions,
): ReconfigurationPlan {
  const voters = membership.quorums.voterIds.length
  const least = standaloneEnabled ? 2 : 1
  if (voters >= least) return { membership }
  return refused(
    ErrorCode.BadArguments,
    `the new membership has ${voters} voters; the minimum is ${least}${standaloneEnabled ? ' while standaloneEnabled is true' : ''}`,
  )
}

/** Parses `server.N=spec`. Everything before the last dot of the key is ignored. */
function parseJoiner(text: string, options: ReconfigurationOptions): Member {
  const [name, line, ...rest] = listOf(text, '=')
  if (name === undefined || line === undefined || rest.length > 0) {
    throw new MembershipError(
      'MEMBERSHIP_SYNTAX',
      `invalid joining server "${text}"; expected server.N=host:port:port:role;clientPort`,
    )
  }
  const id = parseId(name.slice(name.lastIndexOf('.') + 1), name)
  const member = checkedAddresses(parseServerLine(id, line), options)
  if (member.clientAddress === undefined && member.secureClientAddress === undefined) {
    throw new MembershipError(
      'MEMBERSHIP_SYNTAX',
      `joining server "${text}" has no client address; append ;clientPort`,
    )
  }
  return member
}

/**
 * Compatibility: Apache ZooKeeper compares resolved addresses, and skips those that do not resolve. This package has no resolver, so it
 * compares host names.
 */
function checkNoClash(joiner: Member, other: Member): void {
  const taken = new Set(addressesOf(other))
  for (const address of addressesOf(joiner)) {
    if (!taken.has(address)) continue
    throw new MembershipError(
      'MEMBERSHIP_SYNTAX',
      `joining server ${joiner.id} has the address ${address}, which server ${other.id} already uses; choose another address`,
    )
  }
}

/** Omits wildcard and loopback addresses, which mean a different machine on each server. */
function addressesOf(member: Member): string[] {
  const addresses: (HostPort | undefined)[] = [
    ...member.quorumAddresses,
    ...member.electionAddresses,
    member.clientAddress,
    member.secureClientAddress,
  ]
  return addresses
    .filter((address) => address !== undefined && !isLocalHost(address.host))
    .map((address) => `${address!.host.toLowerCase()}:${address!.port}`)
}

/** Trimmed, without the empty ones. */
function listOf(text: string | undefined, separator: string): string[] {
  return (text ?? '')
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== '')
}

/** Apache ZooKeeper treats an invalid number as a malformed request, and all other errors as bad arguments. */
function errorCodeOf({ code }: MembershipError): ErrorCode {
  return code === 'MEMBERSHIP_NUMBER' ? ErrorCode.MarshallingError : ErrorCode.BadArguments
}

function refused(error: ErrorCode, reason: string): ReconfigurationPlan {
  return { error, reason }
}
