/** Merges the traffic reports of all members. Their windows differ, so each is converted to rates first. */
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import { type Limit, limitName } from '@quorate/replica/admission/limits'
import {
  addUsage,
  busiestPaths,
  noUsage,
  type TrafficReport,
  type Usage,
} from '@quorate/replica/admission/traffic-report'
import type { ServerParts } from '@quorate/server/features/index'
import type { LimitList, Traffic, TrafficQuery, TrafficRates } from '../contract/traffic.ts'
import { askMember } from '../ensemble/ask-member.ts'
import { isUnreachable, MemberPoll, memberIdsOf, silenceOf } from '../ensemble/member-poll.ts'

export interface Reports {
  readonly reports: readonly (TrafficReport & { readonly serverId: number })[]
  readonly unaskedServerIds: number[]
}

/** The member that is overloaded is the one that matters, so a request waits as long as a question may take. */
const waitMsMax = 2_000
const reportAgeMsMax = 3_000
const question = { type: 'traffic' } as const

export class TrafficPoll {
  readonly #poll = new MemberPoll(
    async ({ id }, parts) =>
      isUnreachable(parts, id) ? 'unreachable' : await askMember(parts, id, question),
    waitMsMax,
  )

  async read(parts: ServerParts): Promise<Reports> {
    await this.#poll.refresh(parts)
    const ownId = parts.core.inspection.serverId
    const own = await askMember(parts, ownId, question)
    const unaskedServerIds: number[] = []
    const reports = memberIdsOf(parts).flatMap((serverId) => {
      const report = serverId === ownId ? own : this.#poll.resultOf(serverId, reportAgeMsMax)
      if (typeof report === 'object') return { ...report, serverId }
      unaskedServerIds.push(serverId)
      return []
    })
    return { reports, unaskedServerIds }
  }
}

/** Names the members whose clients no limit affects. Never rejects. */
export async function enforcementWarnings(parts: ServerParts): Promise<string[]> {
  const asked = memberIdsOf(parts).map(async (id) => {
    const late = silenceOf(parts, id)
    const answer = await Promise.race([late, askMember(parts, id, { type: 'can-enforce' })])
    return answer === 'unsupported'
      ? `Server ${id} enforces no limits, because it runs Apache ZooKeeper.`
      : []
  })
  return (await Promise.all(asked)).flat()
}

/** @param shorten returns the part of a path that the user may see */
export async function mergedTraffic(
  { reports, unaskedServerIds }: Reports,
  { sort, limit }: TrafficQuery,
  shorten: (path: string) => string | Promise<string>,
): Promise<Omit<Traffic, 'isRedacted'>> {
  const measure = sort === 'time' ? 'timeMs' : sort
  const busiest = <Row extends Usage>(rows: readonly Row[]): Row[] =>
    rows.toSorted((a, b) => b[measure] - a[measure] || b.timeMs - a.timeMs).slice(0, limit)
  const total = noUsage()
  for (const report of reports) addUsage(total, perSecond(report.total, report))
  const allClients = reports.flatMap((report) =>
    report.clients.map((client) => ({ ...perSecond(client, report), client, report })),
  )
  const clients = busiest(allClients).map(async ({ client, report, ...usage }) => ({
    ...ratesOf(usage),
    serverId: report.serverId,
    sessionId: client.sessionId && formatSessionId(BigInt(client.sessionId) as SessionId),
    address: client.address,
    // A connection from inside the process has port 0.
    port: client.port || null,
    identities: [...client.identities],
    name: client.name,
    connectsPerSecond: (client.connects * 1_000) / report.windowMs,
    watches: client.watches,
    path: client.path && (await shorten(client.path)),
    limit: client.limit,
  }))
  const allPaths = reports.flatMap((report) =>
    report.paths.map((row) => ({ ...perSecond(row, report), path: row.path })),
  )
  const visible = busiestPaths(allPaths).map(async (row) => ({
    ...row,
    path: await shorten(row.path),
  }))
  const [shownClients, shownPaths] = await Promise.all([Promise.all(clients), Promise.all(visible)])
  return {
    total: ratesOf(total),
    clients: shownClients,
    paths: busiest(busiestPaths(shownPaths)).map((row) => ({ path: row.path, ...ratesOf(row) })),
    unaskedServerIds,
  }
}

export function limitsInUse(
  limits: readonly Limit[],
  { reports, unaskedServerIds }: Reports,
): LimitList {
  const uses = reports.flatMap(({ limits: rows, windowMs }) =>
    rows.map((row) => ({ ...row, windowMs })),
  )
  const usesByName = Map.groupBy(uses, limitName)
  const rate = (limit: Limit, count: 'matched' | 'delayed' | 'refused'): number =>
    (usesByName.get(limitName(limit)) ?? []).reduce(
      (sum, use) => sum + (use[count] * 1_000) / use.windowMs,
      0,
    )
  const rows = limits.map((limit) => ({
    ...limit,
    matchedPerSecond: rate(limit, 'matched'),
    delayedPerSecond: rate(limit, 'delayed'),
    refusedPerSecond: rate(limit, 'refused'),
  }))
  return { limits: rows, unaskedServerIds }
}

function perSecond({ requests, bytes, events, timeMs }: Usage, { windowMs }: TrafficReport): Usage {
  const seconds = windowMs / 1_000
  return {
    requests: requests / seconds,
    bytes: bytes / seconds,
    events: events / seconds,
    timeMs: timeMs / seconds,
  }
}

function ratesOf({ requests, bytes, events, timeMs }: Usage): TrafficRates {
  return {
    requestsPerSecond: requests,
    bytesPerSecond: bytes,
    eventsPerSecond: events,
    timeMsPerSecond: timeMs,
  }
}
