/** The metrics of users and grants. */
import { counter, gauge, type MetricSet, metricSet } from '../monitoring/metric-set.ts'
import { accessModes } from './access-rules.ts'
import type { AccessState } from './access-state.ts'

export const accessMetrics: MetricSet<Readonly<AccessState>> = metricSet([
  counter(
    'quorate_access_failed_logins_total',
    'Failed logins of users, administrators and peers, on all ports.',
    (access) => access.failedLoginCount,
    { mntr: false },
  ),
  gauge(
    'quorate_access_mode',
    '1 for the mode of grants that this server applies: `off`, `report` or `enforce`.',
    ({ isKnown, policy }) =>
      isKnown ? accessModes.map((mode) => [{ mode }, Number(mode === policy.mode)]) : undefined,
    { labels: ['mode'], mntr: false },
  ),
])
