/** The metrics of the memory budget. */
import { counter, gauge, metricSet, type MetricSet } from '@quorate/replica/monitoring/metric-set'
import type { MemoryView } from './feature.ts'

const numbersByLevel = { ok: 0, low: 1, full: 2 }

export const memoryMetrics: MetricSet<MemoryView> = metricSet([
  gauge('quorate_memory_budget_bytes', 'The memory budget.', (memory) => memory.budgetBytes, {
    mntr: false,
  }),
  gauge(
    'quorate_memory_used_bytes',
    'Memory that counts against the budget.',
    (memory) => memory.usedBytes,
    { mntr: false },
  ),
  gauge(
    'quorate_memory_pressure',
    '1 while memory use is near the budget or a heap limit, and 2 while the server refuses new load, otherwise 0.',
    ({ pressure }) => numbersByLevel[pressure.level],
    { mntr: false },
  ),
  counter(
    'quorate_memory_refusals_total',
    'Sessions, watches, streams and writes that were refused for lack of memory.',
    ({ pressure }) => pressure.refusedCount,
    { mntr: false },
  ),
])
