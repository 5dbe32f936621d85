/** What a running server offers to the admin server: the core's parts and the features' views, under their released names. */
import type { ScheduledBackups } from '@quorate/backup/schedule/scheduled-backups'
import type { Agent } from '@quorate/cluster/agent/agent'
import type { LoadAgent } from '@quorate/cluster/load/load-agent'
import type { AdmissionView } from '@quorate/replica/admission/traffic-report'
import type { AuditLog } from './audit/audit-log.ts'
import type { ServerCore } from './core/server-core.ts'
import type { LoadSamples } from './features/diagnosis/load-samples.ts'
import type { MemberReports } from './features/diagnosis/member-reports.ts'
import type { ServerDiagnosis } from './features/diagnosis/server-diagnosis.ts'
import type { FeatureViews } from './features/index.ts'
import type { Maintenance } from './features/maintenance/maintenance.ts'
import type { MemoryMonitor } from './features/memory/memory-monitor.ts'
import type { ServerInspection } from './monitoring/server-inspection.ts'
import type { ServerMetrics } from './monitoring/server-metrics.ts'
import type { ConnectionShedding } from './network/client-port/connection-shedding.ts'
import type {
  InProcessConnection,
  InProcessListener,
  InProcessPeer,
} from './network/client-port/in-process-socket.ts'
import type { PartitionHost } from './partitions/partition-host.ts'
import type { RequestedSnapshots } from './storage/requested-snapshots.ts'

export interface ServerOperations {
  /** Call it for each liveness probe. From then on, a standalone server never waits for its disk on the event loop. */
  readonly livenessProbed?: () => void
  /** Roles, elections, stalls and ended sessions. */
  readonly diagnosis: ServerDiagnosis
  /** This server's load over the last five minutes. */
  readonly loadSamples: LoadSamples
  /** Reads the records of any member, and ends sessions on it. */
  readonly members: MemberReports
  /** The state that four-letter words and admin commands report. */
  readonly inspection: ServerInspection
  /** Opens a client connection inside this process, with the address and certificate name of `peer`. */
  openConnection(peer: InProcessPeer, listener: InProcessListener): InProcessConnection
  /** How many requests have waited or were refused. */
  readonly admission: Pick<AdmissionView, 'counters'>
  /** Undefined unless the audit log is on. */
  readonly audit?: AuditLog['record'] | undefined
  /** The memory budget, and how much of it is used. */
  readonly memory?: Readonly<Pick<MemoryMonitor, 'budgetBytes' | 'usedBytes' | 'pressure'>>
  /** Histograms, follower lag and certificate expiry. */
  readonly metrics: ServerMetrics
  readonly snapshots: RequestedSnapshots
  /** Undefined unless `quorate.backup.dir` is set. */
  readonly backups?: ScheduledBackups | undefined
  /** The cluster agent, with the state of autopilot. Undefined unless autopilot is on or servers can join. */
  readonly autopilot?: Agent | undefined
  /** Undefined unless autoscaling is on. */
  readonly load?: LoadAgent | undefined
  /** Undefined unless the server is partitioned. */
  readonly partitions?: Pick<PartitionHost, 'node' | 'enter'> | undefined
  /** Moves clients to other servers. */
  readonly shedding: ConnectionShedding
  /** Transfers the leadership, and drains this server. */
  readonly maintenance: Maintenance
  /** The digest identity of the superuser, who may come from a password file instead of the configuration. Never log it. */
  readonly superDigest?: string | undefined
}

export function operationsOf(core: ServerCore, views: FeatureViews): ServerOperations {
  const { partitions } = core
  return {
    inspection: core.inspection,
    metrics: core.metrics,
    snapshots: core.snapshots,
    shedding: core.shedding,
    partitions,
    admission: partitions?.node.gateway.admission ?? core.driver.replica.inspection.admission,
    audit: core.security.audit?.record,
    get superDigest() {
      return (core.security.administrator ?? core.config).superDigest
    },
    openConnection: (peer, listener) => core.clientPort.openConnection(peer, listener),
    livenessProbed: () => core.syncPolicy.livenessProbed(),

    memory: views.memory,
    diagnosis: views.diagnosis.records,
    loadSamples: views.diagnosis.loadSamples,
    members: views.diagnosis.members,
    maintenance: views.maintenance,
    ...views.autopilot,
    get backups() {
      return views.backups.schedule
    },
  }
}
