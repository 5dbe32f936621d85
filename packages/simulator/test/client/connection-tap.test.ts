import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathVersionRequest, watcherEvent } from '@quorate/protocol/client/client-records'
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
import { ConnectionTap, type TapParts } from '../../src/client/connection-tap.ts'
import { TestWorld } from '../test-world.ts'

const header = (xid: number): Uint8Array => encode(replyHeader, { xid, zxid: 5, err: 0 })

function frame(...parts: Uint8Array[]): Buffer {
  const all = Buffer.concat([Buffer.alloc(4), ...parts])
  all.writeInt32BE(all.length - 4)
  return all
}

function connectedTap(observe: TapParts['observe'], writes = new Map()): ConnectionTap {
  const host = new TestWorld(1).host('client')
  const tap = new ConnectionTap({ host, server: 's', connection: 1, observe, writes })
  const sessionId = 1n as SessionId
  const session = { protocolVersion: 0, timeOut: 1, sessionId, passwd: null, readOnly: false }
  tap.sent(frame(encode(connectRequest, { ...session, lastZxidSeen: 0 })))
  tap.received(frame(encode(connectResponse, session)), () => {})
  return tap
}

/** Asks about the request with the xid 1. */
function query(xid: number): Buffer {
  const question = encode(outcomesRequest, { questions: [{ xid: 1, after: 0 }] })
  return frame(encode(requestHeader, { xid, type: OpCode.outcomes }), question)
}

function applied(xid: number): Buffer {
  const outcome = { xid: 1, state: OutcomeState.applied, zxid: 4, err: 0, body: null }
  return frame(header(xid), encode(outcomesResponse, [outcome]))
}

test('two connections may report the outcome of one write, but only to queries that were open', () => {
  const writes = new Map()
  const [lost, first, second] = [1, 2, 3].map(() => connectedTap(() => {}, writes))
  const deletion = encode(pathVersionRequest, { path: '/a', version: -1 })
  lost.sent(frame(encode(requestHeader, { xid: 1, type: OpCode.delete }), deletion))
  first.sent(query(2))
  second.sent(query(3))
  second.received(applied(3), () => {})
  first.received(applied(2), () => {})

  first.sent(query(4))
  assert.throws(() => first.received(applied(4), () => {}), /request 1, which is not a write/)
})

test('an event after an unknown outcome is observed only if the client keeps the connection', () => {
  for (const leaves of [true, false]) {
    const seen: string[] = []
    const tap = connectedTap(({ type }) => void seen.push(type))
    tap.sent(query(2))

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
