/** Finds out which data groups are available, and how far each has committed. A group has at most one probe in flight. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { GroupId, StatZxid } from '../model/records.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import type { Caller } from './caller.ts'

export interface Sample {
  readonly position: StatZxid
  /** The position as a zxid of the group's log, if the replica reports it. */
  readonly zxid: Zxid | undefined
  /** The position covers everything that the group had committed when the root group was at this zxid. */
  readonly mapZxid: Zxid
}

interface Probe {
  readonly firstAtMs: number
  sample?: Sample
  isReached: boolean
  pending: { readonly sentAtMs: number; readonly ended: Promise<void> } | undefined
}

/** A probe that takes longer counts as failed until it returns. A new group gets as long to start. */
const silenceMs = 3_000
const statusRetry = { timeoutMs: 1_000 }

export class GroupProbes {
  readonly #parts: GroupAccess
  readonly #caller: Caller
  readonly #probesByGroup = new Map<GroupId, Probe>()

  constructor(parts: GroupAccess, caller: Caller) {
    this.#parts = parts
    this.#caller = caller
  }

  isAvailable(group: GroupId): boolean {
    const probe = this.#probesByGroup.get(group)
    const { nowMs } = this.#parts.environment.clock
    return probe?.isReached === true && nowMs - (probe.pending?.sentAtMs ?? nowMs) < silenceMs
  }

  /** Whether the group has not answered yet, but is expected to soon. */
  isStarting(group: GroupId): boolean {
    const probe = this.#probesByGroup.get(group)
    if (probe === undefined) return true
    const ageMs = this.#parts.environment.clock.nowMs - probe.firstAtMs
    return probe.sample === undefined && ageMs < silenceMs
  }

  /** The latest one of this term. */
  sampleOf(group: GroupId): Sample | undefined {
    return this.#probesByGroup.get(group)?.sample
  }

  /** Resolves when every group has answered or failed. */
  async probeAll(): Promise<void> {
    const ids = this.#parts.placement.groups.map(({ id }) => id)
    for (const id of this.#probesByGroup.keys())
      if (!ids.includes(id)) this.#probesByGroup.delete(id)
    await Promise.all(ids.map((id) => this.#probe(id)))
  }

  probeUnavailable(): void {
    for (const { id } of this.#parts.placement.groups)
      if (!this.isAvailable(id)) void this.#probe(id)
  }

  #probe(group: GroupId): Promise<void> {
    const { nowMs } = this.#parts.environment.clock
    const probe = this.#probesByGroup.get(group) ?? {
      firstAtMs: nowMs,
      isReached: false,
      pending: undefined,
    }
    this.#probesByGroup.set(group, probe)
    probe.pending ??= { sentAtMs: nowMs, ended: this.#measure(group, probe) }
    return probe.pending.ended
  }

  async #measure(group: GroupId, probe: Probe): Promise<void> {
    const mapZxid = this.#parts.placement.zxid
    const position = await this.#caller.barrier(group)
    probe.isReached = position !== undefined
    if (position !== undefined) {
      const status = await this.#caller.call(group, 'status', {}, statusRetry)
      if (status.ok && status.value.position >= position)
        probe.sample = { position: status.value.position, zxid: status.value.zxid, mapZxid }
    }
    probe.pending = undefined
  }
}
