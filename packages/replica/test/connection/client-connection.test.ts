import assert from 'node:assert/strict'
import { test } from 'node:test'
import { purePlatform } from '@quorate/protocol/platform/platform'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { ClientConnection, type ConnectionHost } from '../../src/connection/client-connection.ts'
import { ReplyBuffers } from '../../src/front/reply-buffers.ts'
import type { ClientLink } from '../../src/driver-port.ts'
import { Session } from '../../src/sessions/session-tracker.ts'

function newConnection(): ClientConnection {
  const link = { remoteAddress: '127.0.0.1', remotePort: 1 } as ClientLink
  const host = { buffers: new ReplyBuffers(), platform: purePlatform, juteMaxBuffer: 64, nowMs: 0 }
  return new ClientConnection(link, host as ConnectionHost, 1)
}

test('every field that was writable in 0.1.0 can be assigned and reset', () => {
  const values: Partial<ClientConnection> = {
    session: new Session(7n as SessionId, 4_000),
    isClosed: true,
    isConnecting: true,
    isRefused: true,
    isThrottled: true,
    isBacklogged: true,
    parkedRequest: Uint8Array.of(1),
    writesSubmitted: 5,
    writesAnswered: 4,
    barrierCount: 3,
    deferredBytes: 2,
    deferredAnswerBytes: 1,
    deferredBehindWrites: { count: 1, bytes: 2 },
  }
  for (const name of Object.keys(values) as (keyof ClientConnection)[]) {
    const connection = newConnection()
    for (const value of [values[name], connection[name]]) {
      Object.assign(connection, { [name]: value })
      assert.equal(connection[name], value, name)
    }
  }
})

test('the deprecated setters control reading and the outstanding count', () => {
  const connection = newConnection()
  connection.isConnecting = true
  assert.equal(connection.isReading, false)
  connection.session = new Session(7n as SessionId, 4_000)
  connection.isConnecting = false
  assert.equal(connection.flow.phase, 'serving')
  connection.parkedRequest = Uint8Array.of(1)
  assert.equal(connection.isReading, false)
  connection.parkedRequest = undefined
  assert.equal(connection.isReading, true)
  connection.writesSubmitted += 2
  connection.writesAnswered++
  assert.equal(connection.outstandingCount, 1)
})
