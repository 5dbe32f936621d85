/** The parts of a `Reading` that the metric table now takes from its `inspection`. */
import type { ServerView } from '@quorate/replica'
import type { AutopilotReport, ServerOperations, ServingMetrics } from '@quorate/server'

type Inspection = ServerOperations['inspection']

/** @deprecated A program for an earlier release may still pass these to a row of the table. They have no effect. */
export interface UnusedReading {
  readonly serving?:
    | (ServingMetrics & ServerView & { readonly connectionCount: number })
    | undefined
  readonly ensemble?: Inspection['ensemble']
  readonly groups?: ReturnType<Inspection['groupFigures']>
  readonly autopilot?: AutopilotReport
  readonly load?: ReturnType<NonNullable<ServerOperations['load']>['status']> | undefined
  readonly memory?: ServerOperations['memory']
  readonly shedding?: ServerOperations['shedding'] | undefined
  readonly admissions?: ServerOperations['admission']['counters'] | undefined
  readonly access?: Inspection['access'] | undefined
  figure?(name: string): number | undefined
}
