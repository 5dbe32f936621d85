/** A bounded record of what happened to this server. Each kind has its own limit. Times are on the monotonic clock. */
import type { Membership } from '@quorate/consensus/quorum/membership'
import { shownAddressOf } from '@quorate/consensus/quorum/server-label'
import { formatServerLine } from '@quorate/consensus/quorum/server-line'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { Recent } from '../../monitoring/recent.ts'

export interface Leadership {
  readonly leaderId: number
  readonly epoch: number
}

/** A period in which this member had no active leader. */
export interface ElectionEvent {
  readonly startedAtMs: number
  /** A log code, STARTUP or UNKNOWN. */
  readonly cause: string
  readonly reason: string
  readonly previous?: Leadership | undefined
  /** Undefined until the member serves again. */
  readonly result?: (Leadership & { readonly atMs: number }) | undefined
}

export interface StallEvent {
  readonly kind: 'fsync' | 'event-loop'
  readonly startedAtMs: number
  readonly durationMs: number
}

export interface MembershipEvent {
  readonly atMs: number
  readonly version: Zxid
  readonly added: readonly number[]
  readonly removed: readonly number[]
  readonly changed: readonly number[]
  /** The addresses that the removed and changed members had before. */
  readonly previous: readonly MemberAddress[]
}

interface MemberAddress {
  readonly serverId: number
  readonly address: string
}

export interface EventWindow {
  readonly elections: readonly ElectionEvent[]
  readonly stalls: readonly StallEvent[]
}

/** The whole record, as a member sends it to the others. */
export interface EventReport extends EventWindow {
  /** When the server started, and the record with it. */
  readonly startedAtMs: number
  readonly membershipChanges: readonly MembershipEvent[]
}

type Cause = Pick<ElectionEvent, 'cause' | 'reason'>

const eventsPerKindMax = 256
const startup: Cause = { cause: 'STARTUP', reason: 'the server started' }
const unknownCause: Cause = { cause: 'UNKNOWN', reason: 'the engine gave no reason' }

export class ServerEvents {
  readonly #elections = new Recent<{ -readonly [K in keyof ElectionEvent]: ElectionEvent[K] }>(
    eventsPerKindMax,
  )
  readonly #stalls = new Recent<StallEvent>(eventsPerKindMax)
  readonly #membershipChanges = new Recent<MembershipEvent>(eventsPerKindMax)
  #leadership: Leadership | undefined
  /** The cause to record for the next election. The engine usually reports it just before this member stops serving. */
  #nextCause = startup

  /** Undefined while there is no active leader, and on a standalone server. */
  get leadership(): Leadership | undefined {
    return this.#leadership
  }

  get isElecting(): boolean {
    const { last } = this.#elections
    return last !== undefined && last.result === undefined
  }

  elections(): readonly ElectionEvent[] {
    return this.#elections.list()
  }

  stalls(): readonly StallEvent[] {
    return this.#stalls.list()
  }

  membershipChanges(): readonly MembershipEvent[] {
    return this.#membershipChanges.list()
  }

  /** The elections and stalls that overlap a period. */
  between(fromMs: number, toMs: number): EventWindow {
    return {
      elections: this.elections().filter(
        ({ startedAtMs, result }) => startedAtMs <= toMs && (result?.atMs ?? Infinity) >= fromMs,
      ),
      stalls: this.stalls().filter((stall) => overlapMs([stall], fromMs, toMs) > 0),
    }
  }

  /** Does nothing while an election is in progress. */
  electionStarted(atMs: number): void {
    if (this.isElecting) return
    const previous = this.#leadership
    this.#elections.add({ startedAtMs: atMs, ...this.#nextCause, previous, result: undefined })
    this.#leadership = undefined
  }

  electionEnded(leadership: Leadership, atMs: number): void {
    this.electionStarted(atMs)
    this.#elections.last!.result = { ...leadership, atMs }
    this.#leadership = leadership
    this.#nextCause = unknownCause
  }

  /** Keeps only the first cause after this member stops serving. Later ones come from failed attempts within the same election. */
  roleEnded(cause: Cause): void {
    if (this.#nextCause !== unknownCause) return
    this.#nextCause = cause
    if (this.#leadership === undefined) Object.assign(this.#elections.last!, cause)
  }

  stalled(stall: StallEvent): void {
    this.#stalls.add(stall)
  }

  /** Records nothing if the members are the same. */
  membershipChanged(before: Membership, after: Membership, atMs: number): void {
    const was = before.memberById
    const is = after.memberById
    const added = [...is.keys()].filter((id) => !was.has(id))
    const removed = [...was.keys()].filter((id) => !is.has(id))
    const changed = [...is.keys()].filter(
      (id) => was.has(id) && formatServerLine(was.get(id)!) !== formatServerLine(is.get(id)!),
    )
    const previous = addressesOf(before).filter(({ serverId }) =>
      [...removed, ...changed].includes(serverId),
    )
    if (added.length + removed.length + changed.length > 0)
      this.#membershipChanges.add({
        atMs,
        version: after.version,
        added,
        removed,
        changed,
        previous,
      })
  }
}

export function addressesOf(membership: Membership | undefined): MemberAddress[] {
  return [...(membership?.memberById.values() ?? [])].flatMap((member) => {
    const address = shownAddressOf(member)
    return address === undefined ? [] : { serverId: member.id, address }
  })
}

/** How much of a period the stalls cover. The stalls must not overlap each other. */
export function overlapMs(stalls: readonly StallEvent[], fromMs: number, toMs: number): number {
  let sumMs = 0
  for (const { startedAtMs, durationMs } of stalls)
    sumMs += Math.max(0, Math.min(toMs, startedAtMs + durationMs) - Math.max(fromMs, startedAtMs))
  return sumMs
}
