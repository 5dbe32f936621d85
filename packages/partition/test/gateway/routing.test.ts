/** Where requests go, and the requests that the gateway answers itself. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Perms } from '@quorate/protocol/client/acl'
import {
  createRequest,
  getAllChildrenNumberResponse,
  getEphemeralsRequest,
  getEphemeralsResponse,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
} from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { type MultiOp, multiRequest, multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { concatBytes } from '@quorate/protocol/jute/bytes'
import { encode, int, string } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import * as fc from 'fast-check'
import { UnitFinder } from '../../src/model/unit-finder.ts'
import { LaneError } from '../../src/model/commands.ts'
import { UnitPatterns } from '../../src/model/unit-patterns.ts'
import { nothing } from './fake-client.ts'
import { GatewayBed } from './gateway-bed.ts'

function create(path: string, flags: number = CreateMode.persistent) {
  return { type: OpCode.create, path, data: null, acl: [], flags } as const
}

function check(path: string): MultiOp {
  return { type: OpCode.check, path, version: -1 }
}

const linearizable = concatBytes([
  encode(int, OpCode.exists),
  encode(pathWatchRequest, { path: '/t/a', watch: false }),
])
const routes: readonly (readonly [name: string, type: number, body: Uint8Array, group: number])[] =
  [
    ['a create in a unit', OpCode.create, encode(createRequest, create('/t/a/x')), 1],
    ['a create of a top node', OpCode.create, encode(createRequest, create('/t/a')), 0],
    ['a read outside the units', OpCode.getACL, encode(pathRecord, { path: '/t' }), 0],
    ['a read of a unit without a record', OpCode.getACL, encode(pathRecord, { path: '/t/ab' }), 0],
    [
      'a multi within a unit',
      OpCode.multi,
      encode(multiRequest, [check('/t/b'), create('/t/b/x')]),
      2,
    ],
    [
      'a multi that names a new top node',
      OpCode.multi,
      encode(multiRequest, [create('/t/a', 2)]),
      0,
    ],
    ['a linearizable read', OpCode.linearizableRead, linearizable, 1],
    [
      'a request for the type of a node',
      OpCode.getNodeType,
      encode(pathRecord, { path: '/t/b' }),
      2,
    ],
    [
      'an extension that was not negotiated',
      OpCode.getChildrenPage,
      encode(pathRecord, { path: '/t/b' }),
      0,
    ],
    ['a truncated multi', OpCode.multi, encode(multiRequest, [check('/t/a')]).subarray(0, -1), 0],
    ['an unknown request', 77, encode(pathRecord, { path: '/t/a' }), 0],
  ]

for (const [name, type, body, group] of routes)
  test(`${name} goes to group ${group}`, () => {
    const bed = new GatewayBed()
    bed
      .connect({ capabilities: Capability.linearizableReads | Capability.nodeTypes })
      .send(type, body)
    assert.deepEqual(
      bed.lane(group).unanswered.map((frame) => frame.subarray(8)),
      [body],
    )
  })

test('the unit of a path does not depend on the paths before it', () => {
  const patterns = new UnitPatterns(['/t/*', '/é*/x'])
  const path = fc.array(fc.constantFrom('/', '/t', '/t/a', '/é', '/x', 'a', 'é'), { maxLength: 4 })
  const property = fc.property(fc.array(path), (paths) => {
    const finder = new UnitFinder(patterns)
    for (const text of paths.map((parts) => parts.join(''))) {
      const bytes = utf8Encode(`..${text}/`)
      assert.equal(finder.unitOf(bytes, 2, bytes.length - 1), patterns.unitOf(text))
      assert.equal(finder.isTopNode, patterns.unitOf(text) === text)
    }
  })
  fc.assert(property, { seed: 1 })
})

test('a request with any body is sent to a group or answered', () => {
  const types = Object.values(OpCode).filter((type) => type !== OpCode.ping)
  const field = fc.oneof(
    fc.constantFrom('/t/a', '/t/b/x', '/', '').map((path) => encode(string, path)),
    fc.integer({ min: -2, max: 22 }).map((value) => encode(int, value)),
    fc.uint8Array({ maxLength: 2 }),
  )
  const property = fc.property(
    fc.constantFrom(...types),
    fc.array(field, { maxLength: 8 }),
    (type, fields) => {
      const bed = new GatewayBed()
      const client = bed.connect({ capabilities: 0xff })
      client.send(type, concatBytes(fields))
      const sentCount = bed.groups.lanes.flatMap(({ unanswered }) => unanswered).length
      assert.ok(sentCount + client.frames.length >= 1)
    },
  )
  fc.assert(property, { seed: 1, numRuns: 500 })
})

test('everything goes to the root group until the client has authenticated as required', () => {
  const bed = new GatewayBed({ enforceAuthSchemes: ['digest'] })
  const client = bed.connect()
  client.read('/t/a')
  bed.lane(0).reply()
  client.send(OpCode.auth)
  client.read('/t/a')
  assert.deepEqual(bed.lane(0).types, ['auth'])
  const identities = [{ scheme: 'digest', id: 'user:hash' }]
  bed.lane(0).listener.identified(identities)
  bed.lane(0).reply()
  assert.deepEqual(bed.lane(1).types, ['getData'])
  assert.deepEqual(bed.lane(1).session?.identities, identities)
})

test('a request with the xid of an event is answered with that xid', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.send(OpCode.getACL, encode(pathRecord, { path: '/t/a' }), Xid.notification)
  bed.lane(1).reply()
  assert.equal(client.takeReply(nothing).xid, Xid.notification)
  assert.equal(client.connection.outstandingCount, 0)
})

test('a client cannot send a command to a group', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  client.send(OpCode.partition, encode(string, '{}'))
  assert.deepEqual(client.take(), ['Unimplemented'])
  assert.deepEqual([bed.lane(0).types, bed.codes], [[], ['UNKNOWN_OP']])
})

test('the admin handler is called after the earlier replies, with the identities', () => {
  const bed = new GatewayBed({}, ({ text, identities }, done) =>
    done(`${text} ${identities[0]?.id}`),
  )
  const client = bed.connect()
  client.read('/t/a')
  client.send(OpCode.partitionAdmin, encode(string, 'list'))
  client.send(OpCode.partitionAdmin)
  assert.deepEqual(client.take(), [])
  bed.lane(1).reply()
  client.takeReply(nothing)
  assert.equal(client.takeReply(string).body, 'list 127.0.0.1')
  assert.deepEqual(client.take(), ['MarshallingError'])
})

for (const other of ['/t/c', '/t'])
  test(`a multi that leaves its unit for ${other} is refused without reaching a group`, () => {
    const bed = new GatewayBed()
    const client = bed.connect()
    client.send(OpCode.multi, encode(multiRequest, [check('/t/b'), check(other), check('/t/b')]))
    const errs = [ErrorCode.Ok, ErrorCode.BadArguments, ErrorCode.RuntimeInconsistency]
    assert.deepEqual(
      client.takeReply(multiResponse).body,
      errs.map((err) => ({ type: -1, err })),
    )
    assert.deepEqual(
      bed.groups.lanes.flatMap(({ types }) => types),
      [],
    )
    assert.equal(bed.gateway.counters.refusedMultis, 1)
  })

test('a multiRead across units is answered in the order of its operations', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  const paths = ['/t/b', '/t/b/x', '/t/a', '/t']
  client.send(
    OpCode.multiRead,
    encode(
      multiRequest,
      paths.map((path) => ({ type: 8, path, watch: false })),
    ),
  )
  for (const group of [2, 1, 0]) {
    const results = bed
      .lane(group)
      .body(multiRequest)
      .map(({ path }) => ({ type: 8 as const, children: [path] }))
    bed.lane(group).reply(0, encode(multiResponse, results))
  }
  assert.deepEqual(
    client.takeReply(multiResponse).body,
    paths.map((path) => ({ type: 8, children: [path] })),
  )
})

test('a multiRead across units fails once its reply is too long', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  const reads = ['/t/a', '/t/b'].map((path) => ({ type: 8 as const, path, watch: false }))
  client.send(OpCode.multiRead, encode(multiRequest, reads))
  bed.lane(1).reply(0, new Uint8Array(17 * 1_048_576))
  assert.deepEqual(client.take(), ['SystemError'])
})

test('a count above units is taken again if a unit has moved meanwhile', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.groups.outcomes.countBelow = [0, 0, 10, 200].map((count) => ({ ok: true, value: { count } }))
  client.send(OpCode.getAllChildrenNumber, encode(pathRecord, { path: '/t' }))
  bed.move('/t/a', 2)
  for (let round = 0; round < 2; round++) {
    bed.lane(0).reply(0, encode(int, 3))
    bed.pass(10)
  }
  assert.deepEqual(client.takeReply(getAllChildrenNumberResponse).body, { totalNumber: 213 })
})

test('a count waits for the target of a committed move to serve the unit, but not for the end of the move', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  const move = { from: 1, to: 2, attempt: 1, phase: 'committed', reason: '' } as const
  bed.placement.units.set('/t/a', { group: 2, changedAt: 1, move })
  bed.groups.outcomes.countBelow = [0, 0, 0, 10].map((count) => ({ ok: true, value: { count } }))
  client.send(OpCode.getAllChildrenNumber, encode(pathRecord, { path: '/t' }))
  bed.lane(0).reply(0, encode(int, 3))
  for (const err of [LaneError.retry, ErrorCode.Ok]) {
    bed.lane(2).reply(err)
    bed.pass(10)
  }
  bed.lane(0).reply(0, encode(int, 3))
  assert.deepEqual(client.takeReply(getAllChildrenNumberResponse).body, { totalNumber: 13 })
})

test('ephemerals are collected from the groups of the session', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.placement.record = { generation: 0, groups: [2] }
  bed.groups.outcomes.ephemeralsOf = [{ ok: true, value: { paths: ['/t/b/x', '/t/c/x'] } }]
  client.send(OpCode.getEphemerals, encode(getEphemeralsRequest, { prefixPath: '/t/b' }))
  bed.lane(0).reply(0, encode(getEphemeralsResponse, { ephemerals: ['/t/bb'] }))
  assert.deepEqual(client.takeReply(getEphemeralsResponse).body.ephemerals, ['/t/bb', '/t/b/x'])
})

test('deleting a top node brings its unit back to the root group', () => {
  const bed = new GatewayBed()
  bed.connect().send(OpCode.delete, encode(pathVersionRequest, { path: '/t/a', version: -1 }))
  bed.lane(1).reply(LaneError.mustReturn)
  bed.settle()
  assert.equal(bed.groups.calls.at(-1), 'beginMove 0')
  bed.move('/t/a', 0)
  bed.pass(10)
  assert.deepEqual(bed.lane(0).types, ['delete'])
})

test('a client that may not delete a top node cannot move its unit', () => {
  const bed = new GatewayBed()
  const client = bed.connect()
  bed.placement.acl = [{ perms: Perms.read, id: { scheme: 'world', id: 'anyone' } }]
  client.send(OpCode.delete, encode(pathVersionRequest, { path: '/t/a', version: -1 }))
  client.read('/t/a')
  bed.lane(1).reply(LaneError.mustReturn)
  bed.lane(1).reply(LaneError.retry)
  bed.lane(1).reply()
  assert.deepEqual(client.take(), ['NoAuth', 'Ok'])
  assert.ok(!bed.groups.calls.includes('beginMove 0'))
})
