/** Adds up the recent load of all members. The samples of the others are moved onto this server's clock, so clocks may differ. */
import type { Member } from '@quorate/consensus/quorum/member'
import type { NoAnswer } from '@quorate/server/ensemble/peer-questions'
import { loadIntervalMs } from '@quorate/server/features/diagnosis/load-samples'
import type { ServerParts } from '@quorate/server/features/index'
import type { MemberLoad, Series, SeriesSample } from '../contract/series.ts'
import { askMember } from './ask-member.ts'
import { isUnreachable, memberIdsOf, MemberPoll } from './member-poll.ts'

interface MemberSamples {
  readonly samples: readonly SeriesSample[]
  /** The time of the last sample, on the member's clock. */
  readonly lastTime: number
  /** When the member was asked. It has reported every sample before that. */
  readonly askedAt: number
  readonly problem: NoAnswer | null
}

const keptMs = 300_000
/** Longer than a question may take, because a console never reads a total again. */
const waitMsMax = 3_000

export class EnsembleLoad {
  readonly #poll = new MemberPoll(samplesOf, waitMsMax)

  async since(parts: ServerParts, time = -1): Promise<Series> {
    await this.#poll.refresh(parts)
    const others = this.#poll.results()
    const completeUntil = Math.min(...others.map(({ askedAt }) => askedAt))
    const own = parts.views.diagnosis.loadSamples.since().filter((it) => it.time <= completeUntil)
    const latest = own.at(-1)
    const memberOf = (id: number): MemberLoad => {
      if (id === parts.core.inspection.serverId) return { id, load: latest ?? null, problem: null }
      const { samples = [], problem = 'silent' } = this.#poll.resultOf(id) ?? {}
      const load = problem === null ? latest && sampleFor(samples, own, own.length - 1) : undefined
      return { id, load: load ?? null, problem }
    }
    const samples = own.flatMap((it, at) =>
      it.time > time
        ? totalOf([it, ...others.flatMap((each) => sampleFor(each.samples, own, at) ?? [])])
        : [],
    )
    return { intervalMs: loadIntervalMs, samples, members: memberIdsOf(parts).map(memberOf) }
  }
}

async function samplesOf(
  { id }: Member,
  parts: ServerParts,
  last: MemberSamples | undefined,
): Promise<MemberSamples> {
  const askedAt = Date.now()
  const { lastTime = -1 } = last ?? {}
  const kept = last?.samples.filter(({ time }) => time > askedAt - keptMs && time < askedAt) ?? []
  const answer = isUnreachable(parts, id)
    ? 'unreachable'
    : await askMember(parts, id, { type: 'load', since: lastTime })
  if (typeof answer === 'string') return { samples: kept, lastTime, askedAt, problem: answer }
  const offsetMs = Date.now() - answer.nowMs
  return {
    samples: [...kept, ...answer.samples.map((it) => ({ ...it, time: it.time + offsetMs }))],
    // The member's clock may have been set back.
    lastTime: answer.samples.at(-1)?.time ?? Math.min(lastTime, answer.nowMs),
    askedAt,
    problem: null,
  }
}

/** A member's load in the interval of `own[at]`. Timers drift, so none or several of its samples can end in that interval. */
function sampleFor(
  samples: readonly SeriesSample[],
  own: readonly SeriesSample[],
  at: number,
): SeriesSample | undefined {
  const to = own[at]!.time
  const from = own[at - 1]?.time ?? to - loadIntervalMs
  const inside = samples.filter(({ time }) => time > from && time <= to)
  const last = inside.pop()
  if (last === undefined)
    return samples.findLast(({ time }) => time <= to && time > from - loadIntervalMs)
  const total = totalOf([last, ...inside])
  return {
    ...total,
    readsPerSecond: total.readsPerSecond / (inside.length + 1),
    writesPerSecond: total.writesPerSecond / (inside.length + 1),
    connections: last.connections,
    watches: last.watches,
  }
}

/** The highest quantile of any member is an upper bound for that of all requests. Sessions and nodes are the same on all members. */
function totalOf(samples: readonly [SeriesSample, ...SeriesSample[]]): SeriesSample {
  const known = (field: keyof SeriesSample): number[] => samples.flatMap((it) => it[field] ?? [])
  const sum = (field: keyof SeriesSample): number =>
    Math.round(10 * known(field).reduce((total, value) => total + value, 0)) / 10
  const max = (field: keyof SeriesSample): number | null =>
    known(field).length === 0 ? null : Math.max(...known(field))
  return {
    time: samples[0].time,
    readsPerSecond: sum('readsPerSecond'),
    writesPerSecond: sum('writesPerSecond'),
    latencyP50Ms: max('latencyP50Ms'),
    latencyP99Ms: max('latencyP99Ms'),
    connections: sum('connections'),
    sessions: known('sessions')[0] ?? null,
    nodes: known('nodes')[0] ?? null,
    watches: known('watches').length === 0 ? null : sum('watches'),
  }
}
