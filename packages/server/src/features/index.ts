/** The list of a server's features. They start in this order and stop in reverse, and each can use the views of those before it. */
import type { LiveConfig } from '@quorate/config/reload/live-config'
import { metricSet, type MetricSet } from '@quorate/replica/monitoring/metric-set'
import { type CoreOptions, ServerCore } from '../core/server-core.ts'
import { autopilotFeature, type AutopilotView } from './autopilot/feature.ts'
import { autopilotMetrics } from './autopilot/metrics.ts'
import { backupFeature, type BackupView, loadBackups } from './backup/feature.ts'
import { backupMetrics } from './backup/metrics.ts'
import { diagnosisFeature, type DiagnosisView } from './diagnosis/feature.ts'
import { forgetFeature } from './forget/feature.ts'
import { openGroupFeatures } from './group-features.ts'
import { maintenanceFeature, type MaintenanceView } from './maintenance/feature.ts'
import { memoryFeature, type MemoryView } from './memory/feature.ts'
import { memoryMetrics } from './memory/metrics.ts'
import { peerReleasesFeature } from './peer-releases/feature.ts'
import { secretsFeature } from './secrets/feature.ts'
import { tracingFeature } from './tracing/feature.ts'

/** The views that the admin server reads. */
export interface FeatureViews {
  readonly memory: MemoryView
  readonly diagnosis: DiagnosisView
  readonly backups: BackupView
  readonly maintenance: MaintenanceView
  readonly autopilot: AutopilotView
}

/** A built server. The admin server reads both parts directly. */
export interface ServerParts {
  readonly core: ServerCore
  readonly views: FeatureViews
}

export const featureMetrics: MetricSet<FeatureViews> = metricSet([
  memoryMetrics.from(({ memory }) => memory),
  backupMetrics.from(({ backups }) => backups.schedule?.status),
  autopilotMetrics.from(({ autopilot }) => autopilot),
])

/** Builds a server's core and features. Nothing is open or running when this resolves. */
export async function assemble(
  options: Omit<CoreOptions, 'tracer' | 'openGroupFeatures'>,
): Promise<ServerParts> {
  // The request path calls the tracer directly, so this feature is built before the core.
  const tracing = await tracingFeature(options)
  const core = await ServerCore.create({ ...options, tracer: tracing.view, openGroupFeatures })
  const { features } = core

  const tracer = features.add(tracing)
  const secrets = features.add(await secretsFeature(core))
  const memory = features.add(memoryFeature(core))
  const diagnosis = features.add(diagnosisFeature(core, tracer, memory))
  features.add(peerReleasesFeature(core, secrets))
  const backups = features.add(await backupFeature(core, memory))
  const maintenance = features.add(maintenanceFeature(core, backups))
  const autopilot = features.add(await autopilotFeature(core))
  features.add(forgetFeature(core, diagnosis))

  const views = { memory, diagnosis, backups, maintenance, autopilot }
  features.add({ services: { measure: (into) => void featureMetrics.measure(views, into) } })
  return { core, views }
}

/** Loads the code of the features that a reload turns on, so that a failure refuses the reload before anything has changed. */
export async function prepareReload(live: LiveConfig): Promise<void> {
  if (live.backup !== undefined) await loadBackups()
}
