/** The state of a server at the moment of one scrape. Each source is read once, and the metric table picks from the result. */
import type { HistogramView, ServerView } from '@quorate/replica'
import {
  type AutopilotReport,
  autopilotReport,
  type ServerConfig,
  type ServerMetrics,
  type ServerOperations,
  type ServingMetrics,
} from '@quorate/server'
import type { AdminContext } from '../admin-context.ts'

export type MetricsContext = Pick<
  AdminContext,
  'config' | 'operations' | 'httpsExpiresAtMs' | 'eventLoopDelays'
>

type Inspection = ServerOperations['inspection']

export interface Reading {
  readonly config: ServerConfig
  /** Undefined while the server loads its data. */
  readonly inspection: Inspection | undefined
  readonly metrics: ServerMetrics | undefined
  /** Undefined while the server does not serve clients. */
  readonly serving: (ServingMetrics & ServerView & { readonly connectionCount: number }) | undefined
  /** Undefined unless the server serves as a member of an ensemble. */
  readonly ensemble: Inspection['ensemble']
  /** The replicas of a partitioned server. Empty on any other. */
  readonly groups: ReturnType<Inspection['groupFigures']>
  readonly autopilot: AutopilotReport
  readonly eventLoopDelays: HistogramView
  readonly httpsExpiresAtMs: number | undefined
  /** Undefined unless autoscaling is on. */
  readonly load: ReturnType<NonNullable<ServerOperations['load']>['status']> | undefined
  readonly memory?: ServerOperations['memory']
  readonly shedding: ServerOperations['shedding'] | undefined
  readonly admissions: ServerOperations['admission']['counters'] | undefined
  readonly access?: Inspection['access'] | undefined
  /** A number that `mntr` also prints, by its name there without `zk_`. */
  figure(name: string): number | undefined
}

export function takeReading(context: MetricsContext): Reading {
  const { inspection, metrics } = context.operations() ?? {}
  const figures = new Map(inspection?.metrics())
  const isServing = inspection?.isServing === true && metrics !== undefined
  return {
    config: context.config,
    inspection,
    metrics,
    serving: isServing
      ? { ...inspection.view(), ...metrics.serving(), connectionCount: inspection.connectionCount }
      : undefined,
    ensemble: isServing && inspection.mode !== 'read-only' ? inspection.ensemble : undefined,
    groups: inspection?.groupFigures() ?? [],
    autopilot: autopilotReport(context.operations()),
    eventLoopDelays: context.eventLoopDelays(),
    httpsExpiresAtMs: context.httpsExpiresAtMs(),
    load: context.operations()?.load?.status(),
    memory: context.operations()?.memory,
    shedding: context.operations()?.shedding,
    admissions: context.operations()?.admission.counters,
    access: context.operations()?.inspection.access,
    figure: (name) => (figures.has(name) ? Number(figures.get(name)) : undefined),
  }
}
