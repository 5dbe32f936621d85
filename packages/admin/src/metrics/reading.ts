/** What the metric table reads in one scrape. */
import type { HistogramView } from '@quorate/replica/monitoring/histogram'
import type { ServerConfig } from '@quorate/config/server-config'
import type { ServerInspection } from '@quorate/server/monitoring/server-inspection'
import type { ServerMetrics } from '@quorate/server/monitoring/server-metrics'
import type { AdminContext } from '../admin-context.ts'

export type MetricsContext = Pick<
  AdminContext,
  'config' | 'parts' | 'httpsExpiresAtMs' | 'eventLoopDelays'
>

export interface Reading {
  readonly config: ServerConfig
  /** Undefined while the server loads its data. */
  readonly inspection: ServerInspection | undefined
  readonly metrics: ServerMetrics | undefined
  readonly eventLoopDelays: HistogramView
  readonly httpsExpiresAtMs: number | undefined
}

export function takeReading(context: MetricsContext): Reading {
  const parts = context.parts()
  return {
    config: context.config,
    inspection: parts?.core.inspection,
    metrics: parts?.core.metrics,
    eventLoopDelays: context.eventLoopDelays(),
    httpsExpiresAtMs: context.httpsExpiresAtMs(),
  }
}
