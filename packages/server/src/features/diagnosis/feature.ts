/** Diagnosis: records roles, elections, stalls, ended sessions and the load, and lets the members read each other's records. */
import type { FeatureWith } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import type { MemoryView } from '../memory/feature.ts'
import type { TracingView } from '../tracing/feature.ts'
import { LoadSamples } from './load-samples.ts'
import { MemberReports } from './member-reports.ts'
import { ServerDiagnosis } from './server-diagnosis.ts'
import { profileOf } from './server-profile.ts'

export interface DiagnosisView {
  readonly records: ServerDiagnosis
  readonly loadSamples: LoadSamples
  readonly members: MemberReports
}

export function diagnosisFeature(
  core: ServerCore,
  tracer: TracingView,
  memory: MemoryView,
): FeatureWith<DiagnosisView> {
  const { config, driver, ensemble, inspection } = core
  const records = new ServerDiagnosis({
    config,
    serverId: inspection.serverId,
    hasObserverMasters: (ensemble?.config.observerMasterPort ?? 0) !== 0,
    log: core.log,
    tracer,
    replica: () => driver.replica,
    memberships: () => ensemble?.memberships,
  })
  const loadSamples = new LoadSamples(inspection, core.metrics)
  const members = new MemberReports({
    config,
    driver,
    inspection,
    loadSamples,
    diagnosis: records,
    partitions: core.partitions,
    questions: ensemble?.questions,
    profile: () => profileOf(core, memory, records.startedAtMs),
    lagReported: () => core.progress.lagReported(),
  })
  return {
    view: { records, loadSamples, members },
    start: () => loadSamples.start(),
    ticked: () => records.ticked(),
    reloaded: () => records.reloaded(),
    stop: () => loadSamples.stop(),
    questions: members.questions,
    observer: records,
    services: { reportLag: (serverId) => members.reportLag(serverId) },
  }
}
