/** A server that was suspended for longer than a session's timeout reads the buffered pings before it expires sessions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { pathWatchRequest, statResponse } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { create, ephemeral } from '../../harness/node-calls.ts'
import { startQuorate } from '../../harness/quorate-server.ts'
import { RawSession } from '../../harness/raw-session.ts'

/** Long enough for a test that waits for its turn on a busy machine. */
const sessionTimeoutMs = 2_000
const stallMs = 5_000

test(
  'a session whose pings waited in the socket survives a stall',
  { timeout: 60_000 },
  async () => {
    await using server = await startQuorate({
      configuration: ['tickTime=500', `minSessionTimeout=${sessionTimeoutMs}`],
    })

    const session = await RawSession.open(server.port, { timeOut: sessionTimeoutMs })
    await create(session, '/mine', ephemeral)
    server.program.signal('SIGSTOP')
    await pingRegularly(session, stallMs)
    server.resume()
    // Every buffered ping is answered, and the session's node is still there.
    for (let i = 0; i < Math.floor(stallMs / pingIntervalMs); i++) await session.reply()
    const { stat } = await session.ask(
      OpCode.exists,
      pathWatchRequest,
      { path: '/mine', watch: false },
      statResponse,
    )
    assert.equal(stat.ephemeralOwner, BigInt(session.sessionId))
    await session.close()
  },
)

const pingIntervalMs = 250

/** As a client does whose server is slow to answer. */
async function pingRegularly(session: RawSession, durationMs: number): Promise<void> {
  for (let i = 0; i < Math.floor(durationMs / pingIntervalMs); i++) {
    session.client.sendRequest(-2, OpCode.ping)
    await delay(pingIntervalMs)
  }
}
