/** The refusals of streams and histories, which need a group without a journal, another layout or a low limit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  changePage,
  ChangePageFlag,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
  ChangeStatus,
  historyPage,
  historyRequest,
  pushedChangePage,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { encodeStreamCursor } from '../../../src/gateway/changes/cursors.ts'
import { groupBeginning } from '../../../src/model/change-queries.ts'
import type { FakeClient } from '../fake-client.ts'
import { GatewayBed } from '../gateway-bed.ts'

const subject = { path: '/t/a', scope: ChangeScope.subtree, unit: '/t/a', isAboveUnits: false }

function connected(): [GatewayBed, FakeClient] {
  const bed = new GatewayBed({ changeLimits: { waitingPerConnection: 2 } })
  bed.placement.layout = { version: 1, id: 9, patterns: ['/t/*'], nextGroupId: 3 }
  return [bed, bed.connect({ capabilities: Capability.changes })]
}

function cursorOf(layoutId: number, group: number): Uint8Array {
  const positions = new Map([[group, groupBeginning]])
  return encodeStreamCursor(subject, { layoutId, positions, listed: undefined })
}

function ask(client: FakeClient, cursor: Uint8Array | null, streamId = 1, path = '/t/a'): void {
  const request = { ...subject, path, streamId, flags: ChangeRequestFlag.waits, cursor }
  client.send(OpCode.readChanges, encode(changesRequest, request))
}

function pushedStatus(client: FakeClient): number {
  assert.equal(client.takeReply(changePage).body.flags, ChangePageFlag.pending)
  return client.takeReply(pushedChangePage).body.page.status
}

test('a group without a journal makes streams and histories unimplemented', () => {
  const [bed, client] = connected()
  ask(client, cursorOf(9, 1))
  assert.equal(client.frames.length, 1)
  bed.pass(500)
  assert.equal(pushedStatus(client), ChangeStatus.later)
  ask(client, cursorOf(9, 1))
  ask(client, null)
  client.send(OpCode.getHistory, encode(historyRequest, { path: '/t/a', before: null, limit: 1 }))
  assert.deepEqual(client.take(), ['Unimplemented', 'Unimplemented', 'Unimplemented'])
  assert.equal(client.isClosed, false)
  assert.deepEqual(bed.groups.calls, ['awaitChanges 1'])
})

test('changes are withheld if a recovery may have taken their unit elsewhere', () => {
  const [bed, client] = connected()
  const departed = [{ unit: '/t/a', after: 1, nodes: [{ path: '/t/a', czxid: 1 }] }]
  const page = { status: 0, beginsAtZxid: 0, beginsAtMs: 0, next: null, records: [] }
  const markers = [{ type: 'recovery', position: groupBeginning, timeMs: 0 }] as const
  const { outcomes } = bed.groups
  outcomes.readHistory = [{ ok: true, value: { departed }, payload: encode(historyPage, page) }]
  outcomes.traceUnit = [
    { ok: true, value: { markers, acls: {}, latestByPath: {}, mayGrow: false } },
  ]
  client.send(OpCode.getHistory, encode(historyRequest, { path: '/t/a', before: null, limit: 1 }))
  assert.equal(client.takeReply(historyPage).body.status, ChangeStatus.foreign)
})

test('a cursor from before partitioning or a restore is foreign', () => {
  const [, client] = connected()
  ask(client, new Uint8Array(21).fill(1, 0, 1))
  assert.equal(client.takeReply(changePage).body.status, ChangeStatus.foreign)
  for (const cursor of [cursorOf(8, 1), cursorOf(9, 3)]) {
    ask(client, cursor)
    assert.equal(pushedStatus(client), ChangeStatus.foreign)
  }
})

test('pending streams are bounded, delay no request, and end with their connection', () => {
  const [bed, client] = connected()
  bed.withhold(1)
  ask(client, cursorOf(9, 1), 1, `/t/a/${'x'.repeat(2_048)}`)
  assert.equal(client.takeReply(changePage).body.status, ChangeStatus.tooManyStreams)
  for (const streamId of [1, 2, 2, 3]) ask(client, cursorOf(9, 1), streamId)
  const statuses = [1, 2, 2, 3].map(() => client.takeReply(changePage).body.status)
  assert.deepEqual(statuses, [0, 0, 0, ChangeStatus.tooManyStreams])
  client.read('/t/b')
  bed.lane(2).reply()
  assert.deepEqual(client.take(), ['Ok'])
  assert.equal(bed.gateway.waitingStreamCount, 2)
  bed.gateway.disconnected(client.connection)
  assert.equal(bed.gateway.waitingStreamCount, 0)
})
