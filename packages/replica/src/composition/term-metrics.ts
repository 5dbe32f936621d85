/** The metrics of a replica as a whole. Those of its client connections are in `front-stats.ts`. */
import {
  counter,
  countMetrics,
  gauge,
  type MetricSet,
  metricSet,
} from '../monitoring/metric-set.ts'
import { replicaCounts } from '../monitoring/replica-stats.ts'
import { LeaderAuthority } from '../roles/leader-authority.ts'
import type { TermHost } from './term-host.ts'

export type MeasuredTerms = Pick<
  TermHost,
  'stats' | 'service' | 'connectedService' | 'deployment' | 'largeNodes'
>

export const termMetrics: MetricSet<MeasuredTerms> = metricSet([
  countMetrics(replicaCounts).from(({ stats }) => stats.counters),
  gauge(
    'quorate_long_watch_path_bytes',
    'Memory used by watch paths over 1,024 bytes.',
    ({ stats }) => stats.watches?.longPathBytes ?? 0,
    { mntr: 'long_watch_path_bytes' },
  ),
  gauge(
    'quorate_nodes_near_limit',
    'Nodes written since startup whose value or child list has reached 80% of `jute.maxbuffer`. At most 64 are counted per group. The log event `NODE_NEAR_LIMIT` names them.',
    ({ largeNodes }) => largeNodes.count,
  ),
  counter(
    'request_throttle_wait_count',
    'Requests delayed by the request throttle. The count restarts after each election.',
    ({ connectedService }) => connectedService?.throttleCounts.waits ?? 0,
  ),
  counter(
    'throttled_ops',
    'Requests refused because they waited too long. The count restarts after each election.',
    ({ connectedService }) => connectedService?.throttleCounts.refusals ?? 0,
  ),
  counter(
    'outstanding_changes_queued',
    'Node changes that a standalone server has queued for commit.',
    (terms) => changeCountsOf(terms)?.queued,
  ),
  counter(
    'outstanding_changes_removed',
    'Queued node changes that a standalone server has applied.',
    (terms) => changeCountsOf(terms)?.removed,
  ),
])

/** Undefined on a member of an ensemble. */
function changeCountsOf({
  deployment,
  service,
}: MeasuredTerms): LeaderAuthority['changeCounts'] | undefined {
  if (!deployment.isStandalone) return undefined
  const authority = service?.authority
  return authority instanceof LeaderAuthority ? authority.changeCounts : { queued: 0, removed: 0 }
}
