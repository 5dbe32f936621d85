/** What the metric table reads in one scrape. */
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import type { ServerConfig } from '@quorate/config/server-config'
import type { ServerMetrics } from '@quorate/server/monitoring/server-metrics'
import type { ServerOperations } from '@quorate/server/server-operations'
import type { AdminContext } from '../admin-context.ts'

export type MetricsContext = Pick<
  AdminContext,
  'config' | 'operations' | 'httpsExpiresAtMs' | 'eventLoopDelays'
>

export interface Reading {
  readonly config: ServerConfig
  /** Undefined while the server loads its data. */
  readonly inspection: ServerOperations['inspection'] | undefined
  readonly metrics: ServerMetrics | undefined
  readonly eventLoopDelays: HistogramView
  readonly httpsExpiresAtMs: number | undefined
}

export function takeReading(context: MetricsContext): Reading {
  const operations = context.operations()
  return {
    config: context.config,
    inspection: operations?.inspection,
    metrics: operations?.metrics,
    eventLoopDelays: context.eventLoopDelays(),
    httpsExpiresAtMs: context.httpsExpiresAtMs(),
  }
}
