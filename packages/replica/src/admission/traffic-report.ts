/** What one server reports about the recent traffic of its clients. It is plain data, which members exchange as JSON. */
import type { RefusalReport } from '../access/refusals.ts'
import type { Counts } from '../monitoring/metric-set.ts'
import type { LimitKind } from './limits.ts'

/** Totals over the report's window. */
export interface Usage {
  requests: number
  /** Of requests, replies and events. */
  bytes: number
  /** Watch events that were sent. */
  events: number
  /** The server's time, as estimated from the number, kind and size of the messages and the nodes that they visit. Fair scheduling shares this cost. */
  timeMs: number
}

export interface ClientTraffic extends Usage {
  /** Decimal. Null for the closed connections of one client, which share a row. */
  readonly sessionId: string | null
  readonly address: string
  /** Null if `sessionId` is. */
  readonly port: number | null
  /** As a limit names them: `digest:alice`, `sasl:bob`, `x509:CN=carol`. */
  readonly identities: readonly string[]
  /** The name that a Quorate client has given itself. */
  readonly name: string | null
  /** The connections that were opened in the window. */
  readonly connects: number
  /** The watches that the session holds now. */
  readonly watches: number
  /** The longest prefix that has most of the client's traffic. Null if its requests name no path. */
  readonly path: string | null
  /** The `limitName` of the last limit that it exceeded in the window. */
  readonly limit: string | null
}

/** The traffic at and below a path, without that of longer paths in the same list. It is estimated from samples. */
export interface PathTraffic extends Usage {
  readonly path: string
}

/** Requests in the window. For a limit that only reports, the counts say what it would have done. */
export interface LimitTraffic {
  readonly kind: LimitKind
  readonly subject: string
  readonly matched: number
  readonly delayed: number
  readonly refused: number
}

export interface TrafficReport {
  /** The last few seconds. Divide by it for rates. At least 1,000. */
  readonly windowMs: number
  readonly total: Usage
  /** The 50 busiest by each measure. */
  readonly clients: readonly ClientTraffic[]
  readonly paths: readonly PathTraffic[]
  /** Every limit that this server enforces. */
  readonly limits: readonly LimitTraffic[]
}

/** What admission counts, since the server started. */
export const admissionCounts = {
  queued: {
    type: 'counter',
    name: 'quorate_admission_queued_requests_total',
    help: 'Requests that waited for their fair share of processing time or log writes.',
    mntr: false,
  },
  delayed: {
    type: 'counter',
    name: 'quorate_admission_delayed_requests_total',
    help: 'Requests that a rate limit delayed.',
    mntr: false,
  },
  refused: {
    type: 'counter',
    name: 'quorate_admission_refused_requests_total',
    help: 'Requests that a count or size limit refused.',
    mntr: false,
  },
  reported: {
    type: 'counter',
    name: 'quorate_admission_reported_requests_total',
    help: 'Requests that exceeded a limit set with `--report-only`.',
    mntr: false,
  },
  denied: {
    type: 'counter',
    name: 'quorate_admission_denied_requests_total',
    help: 'Requests that were refused for lack of a grant.',
    mntr: false,
  },
} as const

export type AdmissionCounters = Counts<typeof admissionCounts>

/** What a server's monitoring reads of its replica or, if it is partitioned, of its gateway. */
export interface AdmissionView {
  readonly counters: Readonly<AdmissionCounters>
  /** Call it from within an event of the driver. */
  report(): TrafficReport
  refusals(): RefusalReport
}

/** The report of a server that has no clients, because it does not serve. */
export const noTraffic: TrafficReport = {
  windowMs: 1_000,
  total: noUsage(),
  clients: [],
  paths: [],
  limits: [],
}

export const usageMeasures = ['requests', 'bytes', 'events', 'timeMs'] as const

export function noUsage(): Usage {
  return { requests: 0, bytes: 0, events: 0, timeMs: 0 }
}

export function addUsage(sum: Usage, usage: Readonly<Usage>): void {
  sum.requests += usage.requests
  sum.bytes += usage.bytes
  sum.events += usage.events
  sum.timeMs += usage.timeMs
}

/**
 * Finds the hierarchical heavy hitters (Cormode et al., 2003). A path is listed if it has at least `share` of some measure. The traffic of
 * any other path passes to its parent. So the rows add up to the total, and there are at most `4 / share + 1` of them.
 * @param rows may repeat a path, as the merged reports of several servers do
 * @returns the longest paths first
 */
export function busiestPaths(rows: Iterable<PathTraffic>, share = 0.02): PathTraffic[] {
  const total = noUsage()
  const levels: Map<string, Usage>[] = []
  const add = (depth: number, path: string, usage: Usage): void => {
    const level = (levels[depth] ??= new Map<string, Usage>())
    if (!level.has(path)) level.set(path, noUsage())
    addUsage(level.get(path)!, usage)
  }
  for (const row of rows) {
    addUsage(total, row)
    add(row.path === '/' ? 0 : row.path.split('/').length - 1, row.path, row)
  }
  const busiest: PathTraffic[] = []
  for (let depth = levels.length - 1; depth >= 0; depth--)
    for (const [path, usage] of levels[depth] ?? []) {
      const isBusy = usageMeasures.some((it) => usage[it] > 0 && usage[it] >= share * total[it])
      if (isBusy || depth === 0) busiest.push({ path, ...usage })
      else add(depth - 1, path.slice(0, path.lastIndexOf('/')) || '/', usage)
    }
  return busiest
}
