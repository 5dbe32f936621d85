/** Fills the gaps in this server's record of roles from the records of the other members. Only a leader sees every member all the time. */
import type { Member } from '@quorate/consensus/quorum/member'
import type { RolePeriod } from '@quorate/server/features/diagnosis/role-periods'
import type { ServerParts } from '@quorate/server/features/index'
import { askMember } from '../ensemble/ask-member.ts'
import { MemberPoll } from '../ensemble/member-poll.ts'

interface MemberRecord {
  readonly serverId: number
  /** From the member's clock to that of this server. */
  readonly offsetMs: number
  /** When the member was last asked. */
  readonly atMs: number
  readonly periods: readonly RolePeriod[]
}

/** A smaller change of an offset is the delay of an answer, which would make an event's time vary between requests. */
const driftMsMax = 500
/** A delay only increases an offset, so one that is lower by more than this is more accurate. */
const errorMsMax = 50

export class MemberRoles {
  readonly #poll = new MemberPoll(recordOf)

  refresh(parts: ServerParts): Promise<void> {
    return this.#poll.refresh(parts)
  }

  /** What others saw of a member comes before its own record, in which it is never unreachable. */
  complete(own: readonly RolePeriod[], nowMs: number): RolePeriod[] {
    const records = this.#poll.results()
    const about = (isItself: boolean): RolePeriod[] =>
      records.flatMap(({ serverId, periods }) =>
        periods.filter((it) => (it.serverId === serverId) === isItself),
      )
    return overlay([...own, ...about(false), ...about(true)], nowMs)
  }
}

/** The record of a member that does not answer is kept, and ends when it last answered. */
async function recordOf(
  { id: serverId }: Member,
  parts: ServerParts,
  last: MemberRecord | undefined,
): Promise<MemberRecord> {
  const answer = await askMember(parts, serverId, { type: 'roles' })
  const atMs = Math.floor(performance.now())
  if (typeof answer === 'string') {
    const periods = last?.periods.map((it) => ({ ...it, toMs: it.toMs ?? last.atMs })) ?? []
    return { serverId, offsetMs: NaN, atMs, periods }
  }
  const measuredMs = atMs - answer.nowMs
  const lastMs = last?.offsetMs ?? NaN
  const isSteady = measuredMs >= lastMs - errorMsMax && measuredMs <= lastMs + driftMsMax
  const offsetMs = isSteady ? lastMs : measuredMs
  const periods = answer.periods.map(({ fromMs, toMs, ...rest }) => ({
    ...rest,
    fromMs: fromMs + offsetMs,
    toMs: toMs === undefined ? undefined : toMs + offsetMs,
  }))
  return { serverId, offsetMs, atMs, periods }
}

/** One record without gaps for each member. Where periods overlap, the first one with a known role counts. */
export function overlay(periods: readonly RolePeriod[], nowMs: number): RolePeriod[] {
  return [...Map.groupBy(periods, (it) => it.serverId)].flatMap(([serverId, all]) => {
    const times = [...new Set(all.flatMap(({ fromMs, toMs }) => [fromMs, toMs ?? fromMs]))]
      .filter((time) => time <= nowMs)
      .toSorted((a, b) => a - b)
    const known = all.filter(({ role }) => role !== 'unknown')
    const starts = times
      .map((fromMs) => {
        const found = known.find((it) => it.fromMs <= fromMs && fromMs < (it.toMs ?? Infinity))
        return { serverId, role: found?.role ?? 'unknown', fromMs }
      })
      .filter(({ role }, at, each) => role !== each[at - 1]?.role)
    return starts.map((start, at) => ({ ...start, toMs: starts[at + 1]?.fromMs }))
  })
}
