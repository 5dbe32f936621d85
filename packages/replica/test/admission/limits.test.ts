import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { formatLimits, type Limit, limitsPath, parseLimits } from '../../src/admission/limits.ts'
import { accessesOf } from '../../src/front/request-view.ts'
import {
  authenticate,
  create,
  createFrame,
  exists,
  joined,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { alone, readRecord, removeRecursive } from '../keeper/keeper-fixture.ts'

const { Ok, NoNode, QuotaExceeded } = ErrorCode
type Asked = Omit<Limit, 'isReportOnly'> & { readonly isReportOnly?: boolean }

function limited(...limits: Asked[]) {
  const world = new TestReplica({ keeperApi: true, superDigest: digestId('super:secret') })
  const administrator = world.connectedClient()
  authenticate(administrator, 'super:secret')
  for (const path of ['/zookeeper/cluster', limitsPath, '/a', '/ab']) create(administrator, path)
  const set = (...asked: Asked[]) =>
    setData(
      administrator,
      limitsPath,
      formatLimits(asked.map((it) => ({ isReportOnly: false, ...it }))),
    )
  set(...limits)
  const codes = () => world.reports.map(({ code }) => code)
  return { world, administrator, set, codes, client: world.connectedClient() }
}

function sendReads(client: TestClient, path: string, count: number): void {
  const frame = () => client.frame(OpCode.getData, pathWatchRequest, { path, watch: false })
  client.sendRaw(joined(...Array.from({ length: count }, frame)))
}

function pass(world: TestReplica, durationMs: number): void {
  for (let ms = 0; ms < durationMs; ms += 5) world.runTimers(5)
}

test('clients share a rate equally and in order, and other paths are not delayed', () => {
  const { world, client } = limited({ kind: 'path', subject: '/a', requestsPerSecond: 100 })
  const second = world.connectedClient()
  for (const each of [client, second]) sendReads(each, '/a', 400)
  for (const each of [client, second]) each.takeFrames()
  pass(world, 2_000)
  for (const each of [client, second]) {
    const xids = each.takeXids()
    assert.ok(Math.abs(xids.length - 100) <= 1, `${xids.length} replies`)
    assert.ok(xids.every((xid, at) => xid === xids[0] + at))
  }
  assert.equal(exists(world.connectedClient(), '/ab').err, Ok)
})

test('latency leaves out the wait for a rate, but not that for the disk', () => {
  const { world, client } = limited({ kind: 'path', subject: '/a', requestsPerSecond: 1 })
  client.sendRaw(joined(...['/a/1', '/a/2', '/b', '/a/3'].map((path) => createFrame(client, path))))
  pass(world, 1_500)
  assert.deepEqual([client.takeErrors(), client.connection.lastLatencyMs], [[Ok, Ok, Ok], 0])
  world.isDiskImmediate = false
  pass(world, 1_100)
  world.completeSync()
  assert.deepEqual([client.takeErrors(), client.connection.lastLatencyMs], [[Ok], 700])
})

for (const [type, path, isLimited] of [
  [OpCode.listWithData, '/a', true],
  [OpCode.listWithData, '/', false],
  [OpCode.filteredList, '/a', false],
  [OpCode.listRecursive, '/', true],
  [OpCode.listRecursive, '/ab', false],
  [OpCode.removeRecursive, '/a', true],
] as const)
  test(`a limit on /a/b ${isLimited ? 'applies' : 'does not apply'} to operation ${type} on ${path}`, () => {
    const { client } = limited({ kind: 'path', subject: '/a/b', requestsPerSecond: 1 })
    for (let n = 0; n < 5; n++)
      if (type === OpCode.removeRecursive) client.send(type, alone, removeRecursive(path))
      else client.send(type, readRecord, { type, path, withData: true })
    assert.equal(client.takeXids().length < 5, isLimited)
  })

test('a byte rate counts replies, sends heartbeats, and ends when it is removed', () => {
  const { world, client, administrator, set } = limited({
    kind: 'address',
    subject: '127.0.0.0/8',
    bytesPerSecond: 1_000,
  })
  setData(administrator, '/a', 'x'.repeat(100_000))
  sendReads(client, '/a', 3)
  assert.deepEqual(client.takeXids(), [1])
  pass(world, 4_000)
  assert.deepEqual(new Set(client.takeXids()), new Set([Xid.ping]))
  set()
  assert.deepEqual(client.takeXids(), [2, 3])
})

test('a size limit refuses in order, without a transaction, and spares the administrator', () => {
  const { world, client, administrator } = limited({ kind: 'path', subject: '/', valueBytes: 3 })
  const frames = ['one', 'four', 'two'].map((it) =>
    createFrame(client, `/${it}`, { data: utf8Encode(it) }),
  )
  const before = world.txns.length
  client.sendRaw(joined(...frames))
  assert.deepEqual([client.takeErrors(), world.txns.length - before], [[Ok, QuotaExceeded, Ok], 2])
  assert.equal(setData(administrator, '/a', 'longer').err, Ok)
})

test('a watch limit counts the watches that a session holds in the subtree', () => {
  const { client, administrator } = limited({ kind: 'path', subject: '/a', watches: 2 })
  const watch = (path: string) => exists(client, path, true).err
  assert.deepEqual(['/ab', '/a/1', '/a/2', '/a/3'].map(watch), [Ok, NoNode, NoNode, QuotaExceeded])
  create(administrator, '/a/1')
  client.takeFrames()
  assert.deepEqual(['/a/3', '/a/4'].map(watch), [NoNode, QuotaExceeded])
})

test('a session beyond the limit stays connected, and works once another has left', () => {
  const { world, client } = limited({ kind: 'identity', subject: 'digest:bob', sessions: 1 })
  const second = world.connectedClient()
  for (const each of [client, second]) authenticate(each, 'bob:secret')
  assert.deepEqual(
    [client, second].map((it) => exists(it, '/a').err),
    [Ok, QuotaExceeded],
  )
  client.close()
  world.endTurn()
  assert.equal(exists(second, '/a').err, Ok)
})

test('a limit that only reports is logged once and changes nothing', () => {
  const { client, codes } = limited({
    kind: 'path',
    subject: '/a',
    requestsPerSecond: 1,
    sessions: 0,
    isReportOnly: true,
  })
  sendReads(client, '/a', 50)
  assert.deepEqual(
    client.takeErrors(),
    Array.from({ length: 50 }, () => Ok),
  )
  assert.equal(codes().filter((it) => it === 'LIMIT_EXCEEDED').length, 1)
})

test('unreadable limits leave the previous ones in force', () => {
  const { client, administrator, codes } = limited({ kind: 'path', subject: '/a', sessions: 0 })
  setData(administrator, limitsPath, '{"version":2}')
  assert.equal(exists(client, '/a').err, QuotaExceeded)
  assert.ok(codes().includes('LIMITS_UNREADABLE'))
})

test('version 1 of the stored limits is read', () => {
  const text =
    '{"version":1,"limits":[{"kind":"path","subject":"/jobs","watches":5,"isReportOnly":true}]}'
  assert.deepEqual(parseLimits(text), [
    { kind: 'path', subject: '/jobs', watches: 5, isReportOnly: true },
  ])
  assert.equal(formatLimits(parseLimits(text)), text)
})

const readsOrRefuses = (text: string): boolean => {
  try {
    return parseLimits(formatLimits(parseLimits(text))).length <= 2
  } catch (error) {
    return (error as { code?: string }).code === 'LIMITS_UNREADABLE'
  }
}

const hasPathsWithin = (type: number, body: number[]): boolean => {
  const bytes = Uint8Array.of(0, 0, 0, 1, 0, 0, 0, type, ...body)
  const operations = accessesOf({ bytes, start: 0, end: bytes.length })
  return operations.every(({ start, end }) => start >= 8 && start <= end && end <= bytes.length)
}

test('any stored text is read or refused with a code, and any frame has paths within it', () => {
  const seeded = { seed: Number(process.env['PROPERTY_SEED'] ?? 1) }
  const kind = fc.constantFrom('path', 'address', 'identity')
  const limit = fc.record({
    kind,
    subject: fc.oneof(fc.string(), fc.ipV4()),
    watches: fc.jsonValue(),
  })
  const stored = fc
    .array(limit, { maxLength: 2 })
    .map((limits) => JSON.stringify({ version: 1, limits }))
  fc.assert(fc.property(fc.oneof(fc.json(), stored), readsOrRefuses), seeded)
  const body = fc.array(fc.constantFrom(0, 0, 0, 0, 1, 4, 255), { size: 'medium' })
  fc.assert(fc.property(fc.nat(22), body, hasPathsWithin), seeded)
})

test('each read of a pipeline is counted', () => {
  const { world, client } = limited()
  const counts = () => [
    world.replica.inspection.view().latency.count,
    client.connection.latency.count,
  ]
  const expected = counts().map((count) => count + 50)
  sendReads(client, '/a', 50)
  assert.deepEqual([counts(), client.connection.lastCxid], [expected, 50])
})
