/** Collects what each member has recorded, on this server's monotonic clock. No member sees everything, and each forgets at a restart. */
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import type { RolePeriod } from '@quorate/server/features/diagnosis/role-periods'
import type { EventReport } from '@quorate/server/features/diagnosis/server-events'
import type { ServerParts } from '@quorate/server/features/index'
import { askMember } from '../ensemble/ask-member.ts'
import { memberIdsOf, MemberPoll } from '../ensemble/member-poll.ts'

export interface MemberRecord {
  readonly serverId: number
  readonly periods: readonly RolePeriod[]
  /** Undefined if the member has not reported them. Release 0.9.0 reports only periods. */
  readonly events: EventReport | undefined
  /** Why the record is missing or ends early. */
  readonly problem: NoAnswer | undefined
}

interface TimedRecord extends MemberRecord {
  /** From the member's clock to that of this server. */
  readonly offsetMs: number
  /** When the member was last asked. */
  readonly atMs: number
}

/** A smaller change of an offset is the delay of an answer, which would make an event's time vary between requests. */
const driftMsMax = 500
/** A delay only increases an offset, so one that is lower by more than this is more accurate. */
const errorMsMax = 50
/** An older record shows that the question in flight is not being answered. */
const ageMsMax = 3_000

export class MemberRecords {
  readonly #poll = new MemberPoll<TimedRecord>(({ id }, parts, last) => recordOf(id, parts, last))

  /** One record for each member, in the order of their IDs. */
  async read(parts: ServerParts): Promise<MemberRecord[]> {
    await this.#poll.refresh(parts)
    const own = await recordOf(parts.core.inspection.serverId, parts, undefined)
    return memberIdsOf(parts).map((id) =>
      id === own.serverId
        ? own
        : (this.#poll.resultOf(id, ageMsMax) ?? unanswered(id, 'silent', this.#poll.resultOf(id))),
    )
  }
}

async function recordOf(
  serverId: number,
  parts: ServerParts,
  last: TimedRecord | undefined,
): Promise<TimedRecord> {
  const answer = await askMember(parts, serverId, { type: 'roles' })
  if (typeof answer === 'string') return unanswered(serverId, answer, last)
  const atMs = Math.floor(performance.now())
  const measuredMs = serverId === parts.core.inspection.serverId ? 0 : atMs - answer.nowMs
  const lastMs = last?.offsetMs ?? NaN
  const isSteady = measuredMs >= lastMs - errorMsMax && measuredMs <= lastMs + driftMsMax
  const offsetMs = isSteady ? lastMs : measuredMs
  const periods = answer.periods.map(({ fromMs, toMs, ...rest }) => ({
    ...rest,
    fromMs: fromMs + offsetMs,
    toMs: toMs === undefined ? undefined : toMs + offsetMs,
  }))
  const events = answer.events && shifted(answer.events, offsetMs)
  return { serverId, offsetMs, atMs, periods, events, problem: events ? undefined : 'unsupported' }
}

/** The record of a member that does not answer is kept, and ends when it last answered. */
function unanswered(serverId: number, problem: NoAnswer, last?: TimedRecord): TimedRecord {
  const periods = last?.periods.map((it) => ({ ...it, toMs: it.toMs ?? last.atMs })) ?? []
  const events = last?.events && {
    ...last.events,
    elections: last.events.elections.filter(({ result }) => result !== undefined),
  }
  return { serverId, offsetMs: NaN, atMs: last?.atMs ?? NaN, periods, events, problem }
}

function shifted(events: EventReport, offsetMs: number): EventReport {
  return {
    startedAtMs: events.startedAtMs + offsetMs,
    elections: events.elections.map((it) => ({
      ...it,
      startedAtMs: it.startedAtMs + offsetMs,
      result: it.result && { ...it.result, atMs: it.result.atMs + offsetMs },
    })),
    membershipChanges: events.membershipChanges.map((it) => ({ ...it, atMs: it.atMs + offsetMs })),
    stalls: events.stalls.map((it) => ({ ...it, startedAtMs: it.startedAtMs + offsetMs })),
  }
}
