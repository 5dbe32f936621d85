/** Opens and closes sessions, a number of them at a time. */
import type { BenchOptions } from './bench-options.ts'
import { newLatencies, recordLatency } from './latencies.ts'
import { type Address, RawSession } from './raw-session.ts'
import type { Measured } from './report.ts'
import { sampleUsage, usageBetween } from './usage.ts'

/** An operation is a session that was opened and closed. */
export async function runSessions(options: BenchOptions): Promise<Measured> {
  const latencies = newLatencies()
  const before = sampleUsage(options.serverPids)
  const endMs = performance.now() + options.seconds * 1_000
  const openAndClose = async (address: Address): Promise<void> => {
    while (performance.now() < endMs) {
      const startMs = performance.now()
      const session = await RawSession.open(address)
      await session.close()
      recordLatency(latencies, performance.now() - startMs)
    }
  }
  const { servers, connectionCount } = options
  await Promise.all(
    Array.from({ length: connectionCount }, (_, i) => openAndClose(servers[i % servers.length]!)),
  )
  const usage = usageBetween(before, sampleUsage(options.serverPids))
  return { operationCount: latencies.count, latencies, usage }
}
