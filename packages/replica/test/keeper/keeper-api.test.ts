/** What a server offers: with the setting off, in each mode, and under each kind of leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { getDataResponse } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { MemberWorld } from '../member/member-world.ts'
import { create, exists, joined, TestReplica } from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'
import {
  allPaths,
  alone,
  askAlone,
  askRead,
  createIfNotExists,
  multiReadRecord,
  readFlags,
  removeRecursive,
  sample,
} from './keeper-fixture.ts'

const keeperApi = true

test('without the setting, the nodes and the operations do not exist', () => {
  const world = new TestReplica()
  const client = world.client()
  assert.equal(client.connect({ capabilities: Capability.keeperApi }).capabilities, 0)
  for (const path of ['/keeper', '/keeper/feature_flags', '/keeper/api_version'])
    assert.equal(askRead(client, { type: OpCode.getData, path }).err, ErrorCode.NoNode)
  assert.equal(create(client, '/keeper').err, ErrorCode.Ok)
  const multi = [createIfNotExists('/a')]
  assert.equal(client.ask(OpCode.multi, multiRequest, multi).err, ErrorCode.MarshallingError)
  for (const type of [OpCode.exists, OpCode.filteredList]) {
    const { err } = client.ask(OpCode.multiRead, multiReadRecord, [{ type, path: '/' }])
    assert.equal(err, ErrorCode.MarshallingError)
  }
  for (let type = 500; type <= 507; type++) {
    const each = world.connectedClient()
    assert.equal(each.ask(type, alone, createIfNotExists('/a')).err, ErrorCode.Unimplemented)
    assert.ok(each.isClosed)
  }
  assert.equal(exists(client, '/a').err, ErrorCode.NoNode)
})

test('/keeper/availability_zone exists only on a server with a zone', () => {
  const read = { type: OpCode.getData, path: '/keeper/availability_zone' }
  assert.equal(askRead(sample('memory').client, read).err, ErrorCode.NoNode)
  const { client } = sample('memory', { zone: 'eu-1a' })
  assert.deepEqual(decode(getDataResponse, askRead(client, read).body).data, utf8Encode('eu-1a'))
})

test('the flags leave out what the mode lacks', () => {
  const { client } = sample('memory')
  assert.equal(readFlags(client), 'fffc')
  const { body } = askRead(client, { type: OpCode.getData, path: '/keeper/api_version' })
  assert.deepEqual(decode(getDataResponse, body).data, utf8Encode('2'))
  const stored = sample('stored').client
  assert.equal(readFlags(stored), '7fcc')
  const version = askRead(stored, { type: OpCode.getData, path: '/keeper/api_version' })
  assert.deepEqual(decode(getDataResponse, version.body).data, utf8Encode('0'))
  assert.equal(readFlags(sample('memory', { extendedTypesEnabled: false }).client), 'fff4')
})

test('Quorate’s client is offered listings with data only from a tree in memory', () => {
  const capabilities = Capability.keeperApi | Capability.keeperScans
  const offered = (['memory', 'stored'] as const).map(
    (store) => sample(store).world.client().connect({ capabilities }).capabilities,
  )
  assert.deepEqual(offered, [capabilities, Capability.keeperApi])
})

test('a connection has one recursive remove in flight at a time, and its requests keep their order', () => {
  const world = new EnginelessEnsemble({ keeperApi })
  const client = world.leading.connectedClient()
  world.isCommitting = false
  const xids = [
    client.send(503, alone, removeRecursive('/a')),
    client.send(502, alone, createIfNotExists('/a')),
    client.send(OpCode.multi, multiRequest, [createIfNotExists('/b'), removeRecursive('/a')]),
    client.send(502, alone, createIfNotExists('/c')),
  ]
  assert.equal(world.leading.leader!.inFlightCount, 2)
  world.isCommitting = true
  world.settle()
  assert.deepEqual(
    client.takeXidsAndErrors(),
    xids.map((xid) => [xid, ErrorCode.Ok]),
  )
  assert.deepEqual(allPaths(world.leading), ['/b', '/c'])
})

test('under a leader without Keeper’s writes, only the reads are advertised, and no such write is forwarded', () => {
  const world = new EnginelessEnsemble({ keeperApi, isLeaderApache: true })
  const client = world.servers[1].connectedClient()
  assert.equal(readFlags(client), 'c530')
  world.forwarded.length = 0
  assert.equal(askAlone(client, createIfNotExists('/a')).err, ErrorCode.Unimplemented)
  const multi = [createIfNotExists('/a')]
  assert.equal(client.ask(OpCode.multi, multiRequest, multi).err, ErrorCode.Unimplemented)
  assert.deepEqual(world.forwarded, [])
  assert.equal(askRead(client, { type: OpCode.listRecursive, path: '/' }).err, ErrorCode.Ok)
})

test('a connection that has seen the write flags is not resumed under such a leader', () => {
  const world = new EnginelessEnsemble({ keeperApi, isLeaderApache: true })
  const [informed, modest] = [0, 1].map((at) => world.servers[at].connectedClient())
  assert.deepEqual([informed, modest].map(readFlags), ['fffc', 'c530'])
  const { learner } = world.servers[1]
  assert.deepEqual(
    [informed, modest].map(({ connection }) => learner!.resume(connection)),
    ['leader', undefined],
  )
})

test('a read-only server refuses the writes', () => {
  const world = new EnginelessEnsemble({ keeperApi })
  world.isolate(world.servers[1])
  const client = world.servers[1].connectedClient({ readOnly: true })
  assert.equal(askAlone(client, createIfNotExists('/a')).err, ErrorCode.NotReadOnly)
})

test('an ephemeral createIfNotExists needs a global session', () => {
  const world = new EnginelessEnsemble({ keeperApi, localSessionsEnabled: true })
  const { err } = askAlone(world.leading.connectedClient(), createIfNotExists('/a', { flags: 1 }))
  assert.equal(err, ErrorCode.EphemeralOnLocalSession)
})

for (const consensus of consensusNames)
  test(`${consensus}: a follower advertises every flag, and its writes in flight survive the leader`, () => {
    const world = new MemberWorld(3, { consensus, replica: { keeperApi } })
    const leader = world.establish()
    const follower = world.machines.find((it) => it !== leader)!
    const client = follower.connectedClient()
    assert.equal(readFlags(client), 'fffc')
    for (const path of ['/a', '/a/b'])
      assert.equal(askAlone(client, createIfNotExists(path)).err, 0)
    world.block(leader, follower)
    for (const each of [removeRecursive('/a'), createIfNotExists('/c')])
      client.send(each.type, alone, each)
    leader.crash()
    world.establish()
    world.run(50)
    assert.deepEqual(
      client.takeReplies().map(({ err, body }) => [err, body.length]),
      [
        [0, 0],
        [0, 6],
      ],
    )
    assert.deepEqual([exists(client, '/a').err, exists(client, '/c').err], [ErrorCode.NoNode, 0])
  })

for (const [version, extras, setting] of [
  [11, [0], /Turn off use_xid_64 /],
  [12, [1, 0], /Turn off pass_opentelemetry_tracing_context /],
] as const)
  test(`the handshake of version ${version} is refused with the setting to turn off`, () => {
    const world = new TestReplica({ keeperApi })
    const client = world.client()
    const rest = new Uint8Array(41)
    rest.set([0x75, 0x30], 10)
    rest[23] = 16
    client.sendRaw(joined(Uint8Array.of(0, 0, 0, 45, 0, 0, 0, version, ...extras), rest))
    assert.ok(client.isClosed)
    assert.deepEqual(client.takeFrames(), [])
    assert.equal(world.reports[0].code, 'CONNECT_REFUSED')
    assert.match(world.reports[0].message, setting)
  })

test('the handshake for compression is answered with the plain version', () => {
  const client = new TestReplica({ keeperApi }).client()
  assert.equal(client.connect({ protocolVersion: 10 }).protocolVersion, 0)
})
