/** The content of the registry. */
import type { Action } from '../autopilot/step.ts'

/** `joining`: the ID is reserved, and the server may not be in the configuration yet. `leaving`: the leader is removing it. */
export type MemberState = 'joining' | 'active' | 'leaving'

export interface MemberRecord {
  readonly id: number
  /** Absent for a server that has its ID from a `myid` file. */
  readonly uuid?: string | undefined
  readonly zone?: string | undefined
  /** Autopilot never promotes it. */
  readonly isObserverOnly?: boolean | undefined
  /** Set by the member's own agent. A member that runs none may ignore reconfigurations. A UUID implies an agent. */
  readonly hasAgent?: boolean | undefined
  /** A server with an empty data directory has taken its address, so its replicas of partition groups are gone. */
  readonly isReplaced?: boolean | undefined
  readonly state: MemberState
}

export interface RetiredRecord {
  readonly id: number
  readonly uuid?: string | undefined
}

/** Something that was done, and why. */
export interface Decision {
  /** Milliseconds since 1970 on the clock of the server that decided. */
  readonly atMs: number
  readonly action: Action | 'join' | 'leave' | 'scale'
  /** Absent for `scale`. */
  readonly serverId?: number | undefined
  readonly reason: string
}

export interface RegistryState {
  readonly clusterId: string
  readonly members: readonly MemberRecord[]
  /** Oldest first. */
  readonly retired: readonly RetiredRecord[]
  /** The server lines of present and former members that would create an ensemble after losing their disks. Oldest first. */
  readonly founders?: readonly string[] | undefined
  /** Autopilot is waiting to promote observers. Absent otherwise. */
  readonly isGrowing?: boolean | undefined
  /** The number of observers that the load calls for. */
  readonly wantedObservers?: number | undefined
  /** Oldest first. */
  readonly decisions: readonly Decision[]
}

export const decisionsMax = 32
export const retiredMax = 1024
/** Every member can have an entry. With a lower limit, running members would keep displacing each other. */
const foundersMax = 254
const reasonLengthMax = 400

export function emptyRegistry(clusterId: string): RegistryState {
  return { clusterId, members: [], retired: [], decisions: [] }
}

export function recordOf(state: RegistryState, id: number): MemberRecord | undefined {
  return state.members.find((member) => member.id === id)
}

export function hasAgent(record: MemberRecord | undefined): boolean {
  return record?.hasAgent === true || record?.uuid !== undefined
}

/** Adds the record, or replaces the one with its ID. */
export function withMember(state: RegistryState, record: MemberRecord): RegistryState {
  const others = state.members.filter(({ id }) => id !== record.id)
  return { ...state, members: [...others, record].toSorted((a, b) => a.id - b.id) }
}

/** Marks a member for removal by the leader. Returns `state` itself if it is marked already. */
export function withLeaving(state: RegistryState, id: number): RegistryState {
  const record = recordOf(state, id)
  if (record?.state === 'leaving') return state
  return withMember(state, { ...record, id, state: 'leaving' })
}

/** Retires a member whose removal has been committed. */
export function withRetired(state: RegistryState, id: number): RegistryState {
  const record = recordOf(state, id)
  if (record === undefined) return state
  return {
    ...state,
    members: state.members.filter((member) => member !== record),
    retired: [...state.retired, { id, uuid: record.uuid }].slice(-retiredMax),
  }
}

/** Adds the line to the founders, or removes it. Returns `state` itself if nothing changes. */
export function withFounder(state: RegistryState, line: string, isListed: boolean): RegistryState {
  const { founders = [] } = state
  if (founders.includes(line) === isListed) return state
  const next = isListed ? [...founders, line] : founders.filter((each) => each !== line)
  return { ...state, founders: next.length === 0 ? undefined : next.slice(-foundersMax) }
}

export function withDecision(state: RegistryState, decision: Decision): RegistryState {
  const bounded = { ...decision, reason: decision.reason.slice(0, reasonLengthMax) }
  return { ...state, decisions: [...state.decisions, bounded].slice(-decisionsMax) }
}
