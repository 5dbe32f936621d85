/** Waits until a server accepts a session and answers a read. */
import { setTimeout as delay } from 'node:timers/promises'
import { getDataResponse, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { BenchOptions } from './bench-options.ts'
import { encodeRequest, RawSession, within } from './raw-session.ts'

/** A server that is starting or stalled may accept a connection or a session and never answer. */
const answerMsMax = 1_000

/** @returns bytes of the node's data */
export async function probe(options: BenchOptions): Promise<number> {
  const endMs = performance.now() + options.timeoutSeconds * 1_000
  for (;;) {
    try {
      return await readOnce(options)
    } catch (error) {
      if (performance.now() > endMs) {
        throw new Error(`Could not read ${options.path} within ${options.timeoutSeconds} s.`, {
          cause: error,
        })
      }
    }
    await delay(2)
  }
}

async function readOnce({ servers, path }: BenchOptions): Promise<number> {
  const session = await RawSession.open(servers[0]!, { connectTimeoutMs: answerMsMax })
  try {
    const request = encodeRequest(OpCode.getData, pathWatchRequest, { path, watch: false })
    const reply = await within(answerMsMax, session.call(request))
    return getDataResponse.decode(reply!).data?.length ?? 0
  } finally {
    await within(answerMsMax, session.close()).catch(() => session.destroy())
  }
}
