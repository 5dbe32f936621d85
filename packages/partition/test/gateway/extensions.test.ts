/** The rules of outcome queries and recursive deletes that need a removed group, a refused query or a second owner of a session. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { burstWritesMax, ordinaryWritesMax, windowNotice } from '@quorate/protocol/client/bursts'
import { Capability, connectResponse, replyHeader } from '@quorate/protocol/client/connect-records'
import { deleteSubtreeRequest } from '@quorate/protocol/client/large-tree-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import {
  outcomesRequest,
  type OutcomesRequest,
  outcomesResponse,
  OutcomeState,
} from '@quorate/protocol/client/outcome-records'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import type { Outcome } from '../../src/model/commands.ts'
import { type FakeClient } from './fake-client.ts'
import { unknownQuery } from './fake-groups.ts'
import { checkpointIntervalMs, GatewayBed, sessionId, timeoutMs } from './gateway-bed.ts'

type State = keyof typeof OutcomeState

const capabilities = Capability.outcomes | Capability.subtreeDeletes
const checkpoint = { zxid: 5, mapZxid: 4, positions: { 0: 4, 1: 700 }, zxids: { 1: 70 } }
const questions = [{ xid: 3, after: 6 }]
const ended = { id: 8n as SessionId, passwd: sessionPassword(8n as SessionId) }

/** A client whose session has written in group 1, and has reconnected at the root zxid 9. */
function reconnected(announced: number = capabilities): [GatewayBed, FakeClient] {
  const bed = new GatewayBed()
  bed.placement.zxid = 9
  bed.placement.checkpoints.push(checkpoint)
  bed.groups.outcomes.resumeSession = [
    { ok: true, value: { generation: 1, groups: [1], ticket: 9 } },
  ]
  return [bed, bed.connect({ sessionId, capabilities: announced, lastZxidSeen: 5 })]
}

function report(state: State, isOpen = false): Outcome<'outcomes'> {
  const answer = { xid: 3, state: OutcomeState[state], zxid: 0, err: 0, body: null }
  return { ok: true, value: { isOpen, zxid: 9 }, payload: encode(outcomesResponse, [answer]) }
}

/** @param reports those of the groups, in the order of their numbers */
function ask(
  [bed, client]: [GatewayBed, FakeClient],
  reports: Outcome<'outcomes'>[],
  request: OutcomesRequest = { questions },
): string[] {
  bed.groups.outcomes.outcomes = reports
  client.send(OpCode.outcomes, encode(outcomesRequest, request))
  bed.pass(timeoutMs / 5)
  const names = Object.keys(OutcomeState) as State[]
  const { body } = client.takeReply(outcomesResponse)
  return body.map(({ state }) => names.find((name) => OutcomeState[name] === state)!)
}

const never = report('neverApplied')
const applied = report('applied')

test('the gateway offers the extensions itself, and does not announce them to the groups', () => {
  const bed = new GatewayBed()
  const client = bed.open()
  bed.greet(client, { capabilities })
  bed.accept()
  const response = decode(connectResponse, client.frames[0])
  assert.deepEqual(response.outcomes, { writesMax: 256, zxid: 1 })
  assert.deepEqual([response.capabilities, bed.lane(0).session?.capabilities], [capabilities, 0])
})

test("each of the session's groups is asked with a zxid of its own log", () => {
  const scene = reconnected()
  assert.deepEqual(ask(scene, [never, applied]), ['applied'])
  const asked = [0, 1, 2].map((group) => scene[0].groups.lastArgs.get(`outcomes ${group}`))
  const expected = [6, 70].map((after) => ({ session: '0x7', questions: [{ xid: 3, after }] }))
  assert.deepEqual(asked, [...expected, undefined])
})

test('a write was never applied only if no group is in doubt, refuses the query or is removed', () => {
  const scene = reconnected()
  const { placement } = scene[0]
  assert.deepEqual(ask(scene, [never, never]), ['neverApplied'])
  assert.deepEqual(ask(scene, [never, report('unknown')]), ['unknown'])
  assert.deepEqual(ask(scene, [never, unknownQuery]), ['unknown'])
  placement.layout = { version: 1, patterns: [], nextGroupId: 4 }
  assert.deepEqual(ask(scene, [never, never]), ['unknown'])
  assert.deepEqual(ask(scene, [never, applied]), ['applied'])
  placement.checkpoints[0] = { ...checkpoint, removedGroupCount: 1 }
  assert.deepEqual(ask(scene, [never, never]), ['neverApplied'])
})

test("without a checkpoint's zxid, a recorded write may be that of a previous owner", () => {
  const scene = reconnected()
  const { checkpoints } = scene[0].placement
  checkpoints[0] = { ...checkpoint, zxids: undefined }
  assert.deepEqual(ask(scene, [never, applied]), ['unknown'])
  checkpoints[0] = { ...checkpoint, zxid: 7 }
  assert.deepEqual(ask(scene, [never, applied]), ['unknown'])
  checkpoints[0] = { ...checkpoint, positions: { 0: 4 }, zxids: undefined }
  assert.deepEqual(ask(scene, [never, applied]), ['unknown'])
  // Here the group is newer than the checkpoint.
  checkpoints[0] = { ...checkpoint, positions: { 0: 4 }, zxids: {} }
  assert.deepEqual(ask(scene, [never, applied]), ['applied'])
})

test('a repeated question is not answered twice', () => {
  const request = { questions: [...questions, ...questions] }
  assert.deepEqual(ask(reconnected(), [applied, never], request), ['applied', 'unknown'])
})

test('the write of an ended session is undecided while it is open or any group is silent', () => {
  const scene = reconnected()
  const [bed, client] = scene
  const request = { questions, ended }
  assert.deepEqual(ask(scene, [never, never, never], request), ['neverApplied'])
  assert.deepEqual(ask(scene, [report('neverApplied', true), never, never], request), ['undecided'])
  bed.withhold(2)
  assert.deepEqual(ask(scene, [never, never], request), ['undecided'])
  const guessed = { questions, ended: { ...ended, passwd: new Uint8Array(16) } }
  client.send(OpCode.outcomes, encode(outcomesRequest, guessed))
  assert.deepEqual(client.take(), ['NoAuth'])
})

test("a new owner's first query waits for a checkpoint after the previous owner's writes", () => {
  const [bed, client] = reconnected()
  bed.groups.positions.set(0, 10).set(1, 701)
  client.send(OpCode.outcomes, encode(outcomesRequest, { questions: [] }))
  bed.pass(500)
  assert.deepEqual(client.take(), [])
  bed.placement.checkpoints.push({ zxid: 11, mapZxid: 10, positions: { 0: 10, 1: 701 } })
  bed.pass(100)
  assert.equal(client.takeReply(outcomesResponse).zxid, 11)
})

test('the wait for a checkpoint counts as an outage only once that is overdue', () => {
  const [bed, client] = reconnected()
  bed.groups.positions.set(0, 10).set(1, 701)
  client.send(OpCode.outcomes, encode(outcomesRequest, { questions: [] }))
  for (let leftMs = checkpointIntervalMs + timeoutMs / 2; leftMs > 0; leftMs -= timeoutMs / 2) {
    bed.pass(timeoutMs / 2)
    client.send(OpCode.ping, undefined, Xid.ping)
  }
  assert.equal(client.isClosed, false)
  bed.pass(timeoutMs / 2 + 1_000)
  assert.deepEqual(bed.codes, ['GROUP_UNAVAILABLE'])
})

test('a recursive delete is declined if the group refuses to plan it', () => {
  const [bed, client] = reconnected()
  bed.groups.outcomes.planDelete = [unknownQuery]
  const step = { path: '/t/a/x', version: -1, limit: 1 }
  client.send(OpCode.deleteSubtree, encode(deleteSubtreeRequest, step))
  assert.deepEqual([client.take(), client.isClosed], [['Unimplemented'], false])
})

test('a malformed request of either extension is answered with MarshallingError', () => {
  const [, client] = reconnected()
  for (const type of [OpCode.outcomes, OpCode.deleteSubtree]) client.send(type, Uint8Array.of(1))
  assert.deepEqual(client.take(), ['MarshallingError', 'MarshallingError'])
})

test("a client is allowed bursts while each of its lanes' groups has room for them", () => {
  const bed = new GatewayBed()
  const client = bed.open()
  bed.greet(client, { capabilities: capabilities | Capability.bursts })
  bed.accept()
  assert.equal(decode(connectResponse, client.frames[0]).outcomes?.writesMax, burstWritesMax)
  for (const writesMax of [ordinaryWritesMax, burstWritesMax]) {
    const header = encode(replyHeader, { xid: Xid.window, zxid: -1, err: 0 })
    const notice = concatBytes([header, encode(windowNotice, writesMax)])
    bed.lane(0).deliver(notice)
    bed.gateway.ticked()
    assert.deepEqual(new Uint8Array(client.frames.at(-1)!), notice)
  }
})
