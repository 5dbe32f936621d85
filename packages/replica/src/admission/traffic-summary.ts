/** Turns a meter's samples into a report of bounded size. */
import { reportedLogins } from '@quorate/tree/acl/identity'
import type { AdmittedClient, Sample, Second } from './admitted-client.ts'
import type { EnforcedLimit } from './enforced-limit.ts'
import {
  addUsage,
  busiestPaths,
  type ClientTraffic,
  type LimitTraffic,
  noUsage,
  type PathTraffic,
  type TrafficReport,
  type Usage,
  usageMeasures,
} from './traffic-report.ts'

const clientsPerMeasure = 50
/** Finer than what is shown, because the reports of several servers are merged. */
const pathShare = 0.01

interface Row {
  readonly client: AdmittedClient
  readonly usage: Usage
  readonly samples: Sample[]
}

export function reportTraffic(
  seconds: readonly Second[],
  limits: readonly EnforcedLimit[],
  { startMs, nowMs }: { readonly startMs: number; readonly nowMs: number },
): TrafficReport {
  const samples = seconds.flatMap((it) => it.samples)
  const rowsByKey = new Map<AdmittedClient | string, Row>()
  const total = noUsage()
  for (const sample of samples) {
    const { client } = sample
    const key = client.isClosed ? keyOf(client) : client
    const row = rowsByKey.get(key) ?? { client, usage: noUsage(), samples: [] }
    rowsByKey.set(key, row)
    row.samples.push(sample)
    addUsage(row.usage, usageOf(sample))
  }
  const rows = [...rowsByKey.values()]
  for (const { usage } of rows) addUsage(total, usage)
  const busiest = new Set(usageMeasures.flatMap((it) => largest(rows, ({ usage }) => usage[it])))
  return {
    windowMs: nowMs - startMs,
    total,
    clients: Array.from(busiest, (row) => clientTraffic(row, startMs)),
    paths: busiestPaths(pathsOf(samples), pathShare),
    limits: limits.map((limit) => limitTraffic(limit, seconds)),
  }
}

function keyOf({ peer, identityNames, name }: AdmittedClient): string {
  return JSON.stringify([peer.link.remoteAddress, identityNames, name])
}

function largest(rows: readonly Row[], amountOf: (row: Row) => number): Row[] {
  const least = Float64Array.from(rows, amountOf).toSorted().at(-clientsPerMeasure) ?? 0
  const ties = least === 0 ? [] : rows.filter((it) => amountOf(it) === least)
  return [...rows.filter((it) => amountOf(it) > least), ...ties].slice(0, clientsPerMeasure)
}

function clientTraffic({ client, usage, samples }: Row, startMs: number): ClientTraffic {
  const { peer, isClosed } = client
  const paths = pathsOf(samples).map(({ path, timeMs }) => ({ ...noUsage(), path, timeMs }))
  const exceeded = samples.findLast((it) => it.client.exceeded !== undefined)?.client.exceeded
  return {
    ...usage,
    sessionId: isClosed ? null : String(peer.sessionId),
    address: peer.link.remoteAddress,
    port: isClosed ? null : peer.link.remotePort,
    identities: reportedLogins(peer.identities),
    name: client.name ?? null,
    connects: samples.reduce((sum, it) => sum + it.connects, 0),
    watches: isClosed ? 0 : client.host.watchCountMax(),
    path: busiestPaths(paths, 0.6)[0]?.path ?? null,
    limit: exceeded !== undefined && exceeded.atMs >= startMs ? exceeded.name : null,
  }
}

function limitTraffic(enforced: EnforcedLimit, seconds: readonly Second[]): LimitTraffic {
  const counts = seconds.flatMap(({ countsByLimit }) => countsByLimit.get(enforced) ?? [])
  const sum = (field: keyof (typeof counts)[0]): number =>
    counts.reduce((total, it) => total + it[field], 0)
  const { kind, subject } = enforced.limit
  return {
    kind,
    subject,
    matched: sum('matched'),
    delayed: sum('delayed'),
    refused: sum('refused'),
  }
}

function pathsOf(samples: readonly Sample[]): PathTraffic[] {
  return samples.flatMap((it) => (it.path === undefined ? [] : { path: it.path, ...usageOf(it) }))
}

function usageOf({ requests, bytes, events, cost }: Sample): Usage {
  return { requests, bytes, events, timeMs: cost / 1_000 }
}
