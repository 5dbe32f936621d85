/** The metrics of the memory budget. */
import { counter, gauge, type MetricGroup } from '../metric.ts'

const numbersByLevel = { ok: 0, low: 1, full: 2 }

export const memoryMetrics: MetricGroup = {
  title: 'Memory',
  intro: 'See the [memory budget](limits.md#memory-budget).',
  metrics: [
    gauge('quorate_memory_budget_bytes', 'The memory budget.', ({ memory }) => memory?.budgetBytes),
    gauge(
      'quorate_memory_used_bytes',
      'Memory that counts against the budget.',
      ({ memory }) => memory?.usedBytes,
    ),
    gauge(
      'quorate_memory_pressure',
      '1 while memory use is near the budget or a heap limit, and 2 while the server refuses new load, otherwise 0.',
      ({ memory }) => memory && numbersByLevel[memory.pressure.level],
    ),
    counter(
      'quorate_memory_refusals_total',
      'Sessions, watches, streams and writes that were refused for lack of memory.',
      ({ memory }) => memory?.pressure.refusedCount,
    ),
  ],
}
