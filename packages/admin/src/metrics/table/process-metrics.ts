/** Metrics of the Node.js process. */
import { getHeapStatistics } from 'node:v8'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import { counter, gauge, secondsOf } from '@quorate/replica/monitoring/metric-set'
import type { Metric } from '../metric.ts'

export const processMetrics: readonly Metric[] = [
  counter('process_cpu_seconds_total', 'User and system CPU time of all threads.', () => {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1_000_000
  }),
  gauge('process_start_time_seconds', 'When the process started, in seconds since 1970.', () =>
    secondsOf(performance.timeOrigin),
  ),
  gauge('process_resident_memory_bytes', 'Resident memory.', residentBytes),
  counter(
    'quorate_event_loop_busy_seconds_total',
    'Time that the main thread has spent working. At a rate of 1, the server is saturated.',
    () => secondsOf(performance.eventLoopUtilization().active),
  ),
  gauge(
    'quorate_heap_used_bytes',
    'JavaScript heap in use.',
    () => getHeapStatistics().used_heap_size,
  ),
  gauge(
    'quorate_heap_limit_bytes',
    'The limit of the JavaScript heap.',
    () => getHeapStatistics().heap_size_limit,
  ),
  gauge(
    'quorate_external_memory_bytes',
    'Buffers outside the JavaScript heap.',
    () => getHeapStatistics().external_memory,
  ),
]

function residentBytes(): number | undefined {
  // On Linux this reads a file, which fails when the process has run out of descriptors.
  return ifReadable(() => process.memoryUsage.rss())
}
