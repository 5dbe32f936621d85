/** The metrics that the admin server measures itself, or that it also reports while there is no server to ask. */
import { gauge, secondsOf } from '@quorate/replica/monitoring/metric-set'
import { dataStates } from '@quorate/server/monitoring/data-problems'
import { buildVersion } from '@quorate/server/monitoring/server-version'
import { ledgerReportOf } from '@quorate/server/monitoring/two-ledgers'
import type { Metric } from '../metric.ts'
import type { Reading } from '../reading.ts'

const stallCodes = ['DISK_STALLED', 'LAGGING', 'COMMITS_STALLED'] as const

const roles = [
  'starting',
  'looking',
  'leader',
  'follower',
  'observer',
  'standalone',
  'read-only',
  'stopped',
] as const

function roleOf({ inspection, config }: Reading): (typeof roles)[number] {
  if (inspection === undefined) return 'starting'
  if (inspection.isServing) return inspection.mode
  return config.ensemble === undefined ? 'stopped' : 'looking'
}

export const adminMetrics: readonly Metric[] = [
  gauge(
    'quorate_build_info',
    'Always 1. The ID of a standalone server is 0.',
    ({ config: { ensemble } }) => {
      const engine = ensemble === undefined ? 'standalone' : ensemble.consensus
      const [version = '', commit = ''] = buildVersion.split('+')
      return [[{ version, commit, engine, server_id: ensemble?.serverId ?? 0 }, 1]]
    },
    { labels: ['version', 'commit', 'engine', 'server_id'] },
  ),
  gauge(
    'quorate_role',
    `1 for the current role and 0 for the others: ${roles.join(', ')}. A member is looking until it has synchronized with a leader.`,
    (reading) => roles.map((role) => [{ role }, Number(role === roleOf(reading))]),
    { labels: ['role'] },
  ),
  gauge(
    'quorate_stalled',
    '1 while `/readyz` fails with this code, otherwise 0. The codes are DISK_STALLED, LAGGING and COMMITS_STALLED.',
    ({ inspection }) =>
      stallCodes.map((code) => [{ code }, Number(inspection?.health.notReady === code)]),
    { labels: ['code'] },
  ),
  gauge(
    'quorate_data_problems',
    "The number of this server's replicas in each state: damaged (awaits a repair), outvoted (a majority has another tree digest), verifying (waits for peers to confirm its digest), disputed (no majority has settled a digest mismatch), unsaved (could not replace files that a restart needs) or diverged (has another history than its peers).",
    ({ inspection }) => {
      const problems = inspection?.health.dataProblems ?? []
      return dataStates.map((state) => [
        { state },
        problems.filter((it) => it.state === state).length,
      ])
    },
    { labels: ['state'] },
  ),
  gauge(
    'quorate_history_conflict',
    '1 for each diverged replica of this server. The labels give its last zxid, the servers with the other history, and the time of the oldest known transaction of each history.',
    ({ inspection }) =>
      (inspection?.health.dataProblems ?? []).flatMap(({ group, ledgers }) => {
        if (ledgers === undefined) return []
        const own = ledgerReportOf(ledgers.own)
        const other = ledgerReportOf(ledgers.other)
        // The last zxid of a history that serves would begin a new series with each write.
        const labels = {
          group: String(group),
          zxid: own.lastZxid ?? 'unknown',
          since: own.since ?? 'unknown',
          other_servers: other.serverIds.join(),
          other_since: other.since ?? 'unknown',
        }
        return [[labels, 1] as const]
      }),
    { labels: ['group', 'zxid', 'since', 'other_servers', 'other_since'] },
  ),
  gauge(
    'quorate_certificate_expiry_timestamp_seconds',
    'When the certificate of a TLS port (client, quorum or admin) expires, in seconds since 1970.',
    ({ metrics, httpsExpiresAtMs }) =>
      Object.entries({ ...metrics?.certificateExpiries, admin: httpsExpiresAtMs }).map(
        ([port, expiresAtMs]) => [{ port }, secondsOf(expiresAtMs)],
      ),
    { labels: ['port'] },
  ),
  {
    type: 'histogram',
    name: 'quorate_event_loop_delay_seconds',
    help: 'Event-loop delay, sampled every 100 ms after the first scrape. Requests wait about as long before they are read.',
    read: ({ eventLoopDelays }) => eventLoopDelays,
  },
  gauge(
    'quorate_storage_info',
    'Always 1. The mode is the value of quorate.storage.',
    ({ config }) => [[{ mode: config.storage.mode }, 1]],
    { labels: ['mode'] },
  ),
  gauge('quorate_backup_interval_seconds', 'The value of quorate.backup.interval.', ({ config }) =>
    secondsOf(config.backup?.intervalMs),
  ),
]
