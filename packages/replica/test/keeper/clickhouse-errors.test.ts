import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Capability, replyHeader } from '@quorate/protocol/client/connect-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { encode } from '@quorate/protocol/jute/codec'
import { formatLimits, limitsPath } from '../../src/admission/limits.ts'
import { substituteErrors } from '../../src/keeper/clickhouse-errors.ts'
import {
  authenticate,
  create,
  exists,
  sendCreate,
  sendExists,
  setData,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import { EnginelessEnsemble } from '../roles/engineless-ensemble.ts'
import { askRead, nameOf } from './keeper-fixture.ts'

function readPath(client: TestClient, path = '/keeper/feature_flags'): string {
  return nameOf(askRead(client, { type: OpCode.getData, path }).err)
}

function clickHouseOf(server: { connectedClient(): TestClient }): TestClient {
  const client = server.connectedClient()
  readPath(client)
  return client
}

function limited(limit: object): TestReplica {
  const world = new TestReplica({ superDigest: digestId('super:secret') })
  const administrator = world.connectedClient()
  authenticate(administrator, 'super:secret')
  for (const path of ['/zookeeper/cluster', limitsPath]) create(administrator, path)
  const limits = [{ kind: 'path', subject: '/', isReportOnly: false, ...limit } as const]
  setData(administrator, limitsPath, formatLimits(limits))
  return world
}

const isKnown = (err: number): boolean =>
  (err >= -8 && err <= 0) ||
  [-100, -101, -102, -103, -108, -110, -111, -112, -113, -114, -115, -118, -119].includes(err)

test('every code becomes one that ClickHouse 26.7 knows, and those stay as they are', () => {
  for (let err = -2_000; err <= 100; err++) {
    const reply = encode(replyHeader, { xid: 1, zxid: 1, err })
    substituteErrors(reply, 0, reply.length)
    const sent = readInt32(reply, 12)
    assert.ok(isKnown(err) ? sent === err : isKnown(sent) && sent !== ErrorCode.Ok, `${err}`)
  }
})

test('only a stock client that has read Keeper’s flags is treated as ClickHouse', () => {
  const world = limited({ valueBytes: 1 })
  const errorAfter = (path: string, options = {}): string => {
    const client = world.client()
    client.connect(options)
    assert.equal(readPath(client, path), 'NoNode')
    return nameOf(create(client, '/a', { data: new Uint8Array(2) }).err)
  }
  assert.deepEqual(
    [
      errorAfter('/keeper/feature_flags'),
      errorAfter('/keeper/api_version'),
      errorAfter('/keeper/feature_flagz'),
      errorAfter('/keeper/feature_flags', { capabilities: Capability.outcomes }),
    ],
    ['BadArguments', 'BadArguments', 'QuotaExceeded', 'QuotaExceeded'],
  )
})

test('the read of the flags is itself refused with a known code', () => {
  const crowded = limited({ sessions: 1 })
  exists(crowded.connectedClient(), '/')
  assert.equal(readPath(crowded.connectedClient()), 'BadArguments')
  const guarded = new TestReplica({ enforceAuthSchemes: ['sasl'] })
  assert.equal(readPath(guarded.connectedClient()), 'AuthFailed')
})

test('a throttled request times out, so that ClickHouse retries it', () => {
  const world = new TestReplica({ throttledOpWaitMs: 100 })
  const client = clickHouseOf(world)
  world.isDiskImmediate = false
  sendCreate(client, '/a')
  sendExists(client, '/a')
  world.advance(101)
  world.completeSync()
  assert.deepEqual(client.takeErrors().map(nameOf), ['Ok', 'OperationTimeout'])
})

test('an error that waits for an earlier reply is replaced too', () => {
  const world = new EnginelessEnsemble({ localSessionsEnabled: true })
  for (const server of world.servers) {
    const client = clickHouseOf(server)
    world.isCommitting = false
    sendCreate(client, `/${server.serverId}`)
    sendCreate(client, '/ephemeral', { flags: 1 })
    world.commitOnce()
    assert.deepEqual(client.takeErrors().map(nameOf), ['Ok', 'BadArguments'])
  }
})
