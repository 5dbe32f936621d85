/** Asks the other members for something, only while somebody is asking this server. Each member has at most one question in flight. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Member } from '@quorate/consensus/quorum/member'
import type { ServerParts } from '@quorate/server/features/index'

interface Polling<Result> {
  startedAtMs: number
  inFlight: Promise<void> | undefined
  result: Result | undefined
  resultAtMs: number
}

/** It must not reject. `last` is the member's previous result, however old. */
type Ask<Result> = (member: Member, parts: ServerParts, last: Result | undefined) => Promise<Result>

/** A little under a second, so that a console that polls every second gets fresh values. */
export const intervalMs = 900

export class MemberPoll<Result> {
  readonly #ask: Ask<Result>
  readonly #waitMsMax: number
  readonly #pollingById = new Map<number, Polling<Result>>()

  /** @param waitMsMax how long a request waits for answers. A slower one is shown by the next request. */
  constructor(ask: Ask<Result>, waitMsMax = 500) {
    this.#ask = ask
    this.#waitMsMax = waitMsMax
  }

  /** Asks the members whose result is old, and waits for them. */
  async refresh(parts: ServerParts): Promise<void> {
    const { membership, serverId } = parts.core.inspection
    const members = membership?.memberById ?? new Map<number, Member>()
    for (const id of this.#pollingById.keys()) if (!members.has(id)) this.#pollingById.delete(id)
    const pending = [...members.values()]
      .filter(({ id }) => id !== serverId)
      .flatMap((member) => this.#start(member, parts) ?? [])
    if (pending.length > 0)
      await Promise.race([Promise.all(pending), delay(this.#waitMsMax, undefined, { ref: false })])
  }

  /** Undefined if there is no result, or only an older one. */
  resultOf(serverId: number, ageMsMax: number = Infinity): Result | undefined {
    const polling = this.#pollingById.get(serverId)
    return polling && performance.now() - polling.resultAtMs <= ageMsMax
      ? polling.result
      : undefined
  }

  /** The last result of each member, in the order of their IDs. */
  results(): Result[] {
    return [...this.#pollingById].toSorted(([a], [b]) => a - b).flatMap(([, it]) => it.result ?? [])
  }

  /** @returns the question to wait for, if one began recently */
  #start(member: Member, parts: ServerParts): Promise<void> | undefined {
    const polling = this.#pollingById.get(member.id) ?? {
      startedAtMs: -Infinity,
      inFlight: undefined,
      result: undefined,
      resultAtMs: -Infinity,
    }
    this.#pollingById.set(member.id, polling)
    const ageMs = performance.now() - polling.startedAtMs
    if (polling.inFlight !== undefined)
      return ageMs < this.#waitMsMax ? polling.inFlight : undefined
    if (ageMs < intervalMs) return undefined
    const run = async (): Promise<void> => {
      const result = await this.#ask(member, parts, polling.result)
      Object.assign(polling, { inFlight: undefined, result, resultAtMs: performance.now() })
    }
    polling.startedAtMs = performance.now()
    polling.inFlight = run()
    return polling.inFlight
  }
}

/** Whether asking the member would probably only wait for a timeout. */
export function isUnreachable({ views }: ServerParts, serverId: number): boolean {
  const diagnosis = views.diagnosis.records
  const role =
    diagnosis.knownRoles().get(serverId) ?? diagnosis.roles.roleOf(serverId, performance.now())
  return role === 'unreachable'
}

/** The IDs of all members in ascending order, with that of this server. */
export function memberIdsOf({ core }: ServerParts): number[] {
  const { serverId, membership } = core.inspection
  return [...new Set([serverId, ...(membership?.memberById.keys() ?? [])])].toSorted(
    (a, b) => a - b,
  )
}

/** Resolves after `waitMs`, or soon for a member that counts as unreachable, which may have just returned. */
export function silenceOf(parts: ServerParts, serverId: number, waitMs = 2_000): Promise<'silent'> {
  return delay(isUnreachable(parts, serverId) ? 500 : waitMs, 'silent' as const, {
    ref: false,
  })
}
