import assert from 'node:assert/strict'
import { test } from 'node:test'
import { watcherEvent } from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  connectResponse,
  replyHeader,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  outcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { encode } from '@quorate/protocol/jute/codec'
import { ConnectionTap } from '../../src/client/connection-tap.ts'
import { TestWorld } from '../test-world.ts'

const header = (xid: number): Uint8Array => encode(replyHeader, { xid, zxid: 5, err: 0 })

function frame(...parts: Uint8Array[]): Buffer {
  const all = Buffer.concat([Buffer.alloc(4), ...parts])
  all.writeInt32BE(all.length - 4)
  return all
}

test('an event after an unknown outcome is observed only if the client keeps the connection', () => {
  for (const leaves of [true, false]) {
    const seen: string[] = []
    const host = new TestWorld(1).host('client')
    const observe = ({ type }: { type: string }): void => void seen.push(type)
    const tap = new ConnectionTap({ host, server: 's', connection: 1, observe, writes: new Map() })
    const sessionId = 1n as SessionId
    const session = { protocolVersion: 0, timeOut: 1, sessionId, passwd: null, readOnly: false }
    tap.sent(frame(encode(connectRequest, { ...session, lastZxidSeen: 0 })))
    tap.received(frame(encode(connectResponse, session)), () => {})
    const question = encode(outcomesRequest, { questions: [{ xid: 1, after: 0 }] })
    tap.sent(frame(encode(requestHeader, { xid: 2, type: OpCode.outcomes }), question))

    const unknown = { xid: 1, state: OutcomeState.unknown, zxid: 0, err: 0, body: null }
    const reply = frame(header(2), encode(outcomesResponse, [unknown]))
    const event = frame(header(-1), encode(watcherEvent, { type: 1, state: 3, path: '/a' }))
    const lengths: number[] = []
    tap.received(reply.subarray(0, 7), () => {})
    tap.received(Buffer.concat([reply.subarray(7), event]), ({ length }) => {
      lengths.push(length)
      if (leaves) tap.closed()
    })
    assert.deepEqual(lengths, [reply.length - 7, event.length])
    assert.deepEqual(seen.slice(-2), ['replied', leaves ? 'disconnected' : 'notified'])
  }
})
