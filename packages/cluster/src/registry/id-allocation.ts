/**
 * Assigns server IDs. An ID fills one byte of a session ID, so IDs must be reused eventually.
 *
 * 1. A UUID keeps its ID until it is retired, and a retired UUID never gets another.
 * 2. An ID is reused only when it is neither in the configuration nor in the registry, and the sessions that it issued have ended.
 * 3. Unused IDs come first, then the one that was retired longest ago. This makes it unlikely that a removed server is still running.
 */
import { ClusterError } from '../cluster-error.ts'
import { type MemberRecord, type RegistryState, withMember } from './registry-state.ts'

/** 255 is left out because session IDs must not start with 0xff. */
export const serverIdMax = 254

export interface Applicant {
  readonly uuid: string
  readonly zone?: string | undefined
  /** Autopilot never promotes it. */
  readonly isObserverOnly?: boolean | undefined
  /** The ensemble that the server's data belongs to, if it has any. */
  readonly clusterId?: string | undefined
}

export interface IdUse {
  /** The IDs in the configuration. */
  readonly memberIds: readonly number[]
  /** The highest ID to assign. Default: {@link serverIdMax}. */
  readonly idMax?: number | undefined
  /** Whether a session that this server ID issued is still open. */
  hasSessionsOf(id: number): boolean
}

/** Whether the text can be a zone, a UUID or a registry ID: 1 to 63 letters, digits, dots, hyphens and underscores. */
export function isLabel(text: string): boolean {
  return /^[\w.-]{1,63}$/.test(text)
}

/**
 * Finds or reserves the applicant's ID. The returned state is `state` itself if the applicant is known.
 * @throws ClusterError MEMBER_INVALID, CLUSTER_MISMATCH, MEMBER_RETIRED or IDS_EXHAUSTED
 */
export function reserveId(
  state: RegistryState,
  applicant: Applicant,
  use: IdUse,
): { readonly state: RegistryState; readonly record: MemberRecord } {
  const { uuid, zone, isObserverOnly, clusterId } = applicant
  checkLabel('UUID', uuid)
  checkLabel('zone', zone)
  checkLabel('registry ID', clusterId)
  if (clusterId !== undefined && clusterId !== state.clusterId) {
    throw new ClusterError(
      'CLUSTER_MISMATCH',
      `The server's data belongs to ensemble ${clusterId}, but this is ensemble ${state.clusterId}. Correct the join address, or keep these files and start with another data directory.`,
    )
  }
  const known = state.members.find((member) => member.uuid === uuid)
  if (known?.state === 'leaving' || state.retired.some((retired) => retired.uuid === uuid)) {
    throw new ClusterError(
      'MEMBER_RETIRED',
      `Member ${uuid} was removed from the ensemble. Move its files aside to join again.`,
    )
  }
  if (known !== undefined) return { state, record: known }
  const record: MemberRecord = {
    id: freeId(state, use),
    uuid,
    zone,
    isObserverOnly,
    state: 'joining',
  }
  return { state: withMember(state, record), record }
}

function checkLabel(name: string, text: string | undefined): void {
  if (text === undefined || isLabel(text)) return
  throw new ClusterError(
    'MEMBER_INVALID',
    `Invalid ${name} ${JSON.stringify(text.slice(0, 80))}. Use 1 to 63 letters, digits, dots, hyphens and underscores.`,
  )
}

function freeId(state: RegistryState, use: IdUse): number {
  const { idMax = serverIdMax } = use
  const taken = new Set([...use.memberIds, ...state.members.map(({ id }) => id)])
  const retiredAt = new Map(state.retired.map(({ id }, index) => [id, index]))
  const free = Array.from({ length: idMax }, (_, index) => index + 1)
    .filter((id) => !taken.has(id))
    .toSorted((a, b) => (retiredAt.get(a) ?? -1) - (retiredAt.get(b) ?? -1))
    .find((id) => !use.hasSessionsOf(id))
  if (free !== undefined) return free
  throw new ClusterError(
    'IDS_EXHAUSTED',
    `All ${idMax} server IDs are in use or still have open sessions. Remove members that are no longer needed.`,
  )
}
