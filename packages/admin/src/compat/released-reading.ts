/** The members of a `Reading` that only a program's own rows of the metric table may still use. Each is computed when it is read. */
import type { ServerView } from '@quorate/replica/monitoring/inspection'
import {
  autopilotReport,
  type AutopilotReport,
} from '@quorate/server/four-letter-words/autopilot-word'
import type { ServingMetrics } from '@quorate/server/monitoring/server-metrics'
import type { ServerOperations } from '@quorate/server/server-operations'

type Inspection = ServerOperations['inspection']

/** @deprecated Use `Reading.inspection`. */
export interface ReleasedReading {
  readonly serving: (ServingMetrics & ServerView & { readonly connectionCount: number }) | undefined
  readonly ensemble: Inspection['ensemble']
  readonly groups: ReturnType<Inspection['groupFigures']>
  readonly autopilot: AutopilotReport
  readonly load: ReturnType<NonNullable<ServerOperations['load']>['status']> | undefined
  readonly memory?: ServerOperations['memory']
  readonly shedding: ServerOperations['shedding'] | undefined
  readonly admissions: ServerOperations['admission']['counters'] | undefined
  readonly access?: Inspection['access'] | undefined
  /** A number that `mntr` also prints, by its name there without `zk_`. */
  figure(name: string): number | undefined
}

export function releasedReading(operations: ServerOperations | undefined): ReleasedReading {
  const inspection = operations?.inspection
  let figures: ReadonlyMap<string, string> | undefined
  return {
    get serving() {
      if (inspection?.isServing !== true) return undefined
      const { connectionCount } = inspection
      return { ...inspection.view(), ...operations!.metrics.serving(), connectionCount }
    },
    get ensemble() {
      const isWritable = inspection?.isServing === true && inspection.mode !== 'read-only'
      return isWritable ? inspection.ensemble : undefined
    },
    get groups() {
      return inspection?.groupFigures() ?? []
    },
    get autopilot() {
      return autopilotReport(operations)
    },
    get load() {
      return operations?.load?.status()
    },
    memory: operations?.memory,
    shedding: operations?.shedding,
    admissions: operations?.admission.counters,
    access: inspection?.access,
    figure(name) {
      figures ??= new Map(inspection?.metrics())
      return figures.has(name) ? Number(figures.get(name)) : undefined
    },
  }
}
