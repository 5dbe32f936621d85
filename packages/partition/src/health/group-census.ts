/**
 * Asks every data group for its status once per tick, for the server's figures and to notice that a new group has had a leader. The root
 * group's leader also asks each group's leader, which alone knows whether the replicas are in sync.
 */
import type { GroupStatus } from '../model/commands.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import type { Groups } from '../ports/groups.ts'
import type { Placement } from '../ports/placement.ts'

export interface GroupCensusParts {
  readonly environment: Pick<Environment, 'serverId' | 'clock'>
  readonly groups: Pick<Groups, 'call'>
  readonly placement: Pick<Placement, 'groups'>
}

/** Sums over the data groups, each as it last answered. */
export interface GroupTotals {
  readonly groupCount: number
  /** Groups that did not answer the last query, or have no leader. */
  readonly unavailableCount: number
  readonly nodeCount: number
  readonly ephemeralCount: number
  readonly dataBytes: number
  /** Of this server's replicas only, because another server reports its own. */
  readonly watchCount: number
}

export interface LeaderSample {
  readonly status: GroupStatus
  readonly askedAtMs: number
}

interface Entry {
  status: GroupStatus | undefined
  sample?: LeaderSample | undefined
  isAsking: boolean
  askedAtMs?: number
  isAvailable: boolean
}

export class GroupCensus {
  readonly #parts: GroupCensusParts
  #entryByGroup = new Map<GroupId, Entry>()

  constructor(parts: GroupCensusParts) {
    this.#parts = parts
  }

  get totals(): GroupTotals {
    const entries = [...this.#entryByGroup.values()]
    const sum = (figure: (status: GroupStatus) => number): number =>
      entries.reduce((total, { status }) => total + (status ? figure(status) : 0), 0)
    const { serverId } = this.#parts.environment
    return {
      groupCount: entries.length,
      unavailableCount: entries.filter(({ isAvailable }) => !isAvailable).length,
      nodeCount: sum(({ nodeCount }) => nodeCount),
      ephemeralCount: sum(({ ephemeralCount }) => ephemeralCount),
      dataBytes: sum(({ dataBytes }) => dataBytes),
      watchCount: sum((status) => (status.serverId === serverId ? status.watchCount : 0)),
    }
  }

  /** Undefined if the group had no leader when it was last asked or has stopped answering, and on the root group's followers. */
  sampleOf(group: GroupId, waitMsMax: number): LeaderSample | undefined {
    const { sample, isAsking, askedAtMs = 0 } = this.#entryByGroup.get(group) ?? {}
    const waitedMs = isAsking === true ? this.#parts.environment.clock.nowMs - askedAtMs : 0
    return waitedMs > waitMsMax ? undefined : sample
  }

  /** Call this only during a root term. */
  take({ isLeading }: { readonly isLeading: boolean }): void {
    const { serverId } = this.#parts.environment
    const before = this.#entryByGroup
    this.#entryByGroup = new Map()
    for (const { id, founders } of this.#parts.placement.groups) {
      const entry = before.get(id) ?? { status: undefined, isAsking: false, isAvailable: false }
      this.#entryByGroup.set(id, entry)
      const marksFounded = founders.length > 0 && (isLeading || founders.includes(serverId))
      if (!entry.isAsking) this.#ask(id, entry, { isLeading, marksFounded })
    }
  }

  #ask(
    id: GroupId,
    entry: Entry,
    { isLeading, marksFounded }: Readonly<Record<'isLeading' | 'marksFounded', boolean>>,
  ): void {
    const { groups, environment } = this.#parts
    const askedAtMs = environment.clock.nowMs
    const sampled = (status?: GroupStatus): void => {
      const isLeader = status !== undefined && status.leaderId === status.serverId
      entry.sample = isLeader ? { status, askedAtMs } : undefined
      if (!marksFounded || !entry.isAvailable) entry.isAsking = false
      // If this fails, the record still names the founders at the next tick.
      else groups.call(rootGroup, 'markFounded', { id }, () => (entry.isAsking = false))
    }
    entry.isAsking = true
    entry.askedAtMs = askedAtMs
    groups.call(id, 'status', {}, (outcome) => {
      if (outcome.ok) entry.status = outcome.value
      const serverId = outcome.ok ? outcome.value.leaderId : undefined
      entry.isAvailable = serverId !== undefined
      if (!isLeading || serverId === undefined) sampled()
      else if (serverId === entry.status?.serverId) sampled(entry.status)
      else
        groups.call(id, 'status', {}, (own) => sampled(own.ok ? own.value : undefined), {
          serverId,
        })
    })
  }
}
