/** Pings every few milliseconds on one idle session. The longest round trips show how long the server stalled. */
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import type { BenchOptions } from './bench-options.ts'
import { newLatencies, recordLatency } from './latencies.ts'
import { encodeRequest, RawSession } from './raw-session.ts'
import type { Measured } from './report.ts'
import { sampleUsage, usageBetween } from './usage.ts'

/** The latencies are round trips. The next ping goes out after the last one was answered, so one stall is one long round trip. */
export async function runPauses(options: BenchOptions): Promise<Measured> {
  const session = await RawSession.open(options.servers[0]!)
  const ping = encodeRequest(OpCode.ping)
  writeInt32(ping, 4, Xid.ping)
  const latencies = newLatencies()
  const before = sampleUsage(options.serverPids)
  const endMs = performance.now() + options.seconds * 1_000
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  let sentAtMs = 0
  const send = (): void => {
    sentAtMs = performance.now()
    session.write(ping)
  }
  session.receiveWith({
    frame() {
      recordLatency(latencies, session.receivedAtMs - sentAtMs)
      if (session.receivedAtMs < endMs) setTimeout(send, options.intervalMs)
      else resolve()
    },
    turnEnded() {},
    failed: reject,
  })
  send()
  await promise
  const usage = usageBetween(before, sampleUsage(options.serverPids))
  await session.close()
  return { operationCount: latencies.count, latencies, usage }
}
