/** Watches without a grant, as stock clients use them. The testkit's cases cover every mode. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  authPacket,
  setWatches2Request,
  type SetWatches2Request,
} from '@quorate/protocol/client/client-records'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { OpCode } from '@quorate/protocol/client/op-code'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { accessPath, formatAccess } from '../../src/access/access-rules.ts'
import { grant, password, user } from '../access/rules-fixture.ts'
import {
  authenticate,
  create,
  exists,
  noRecord,
  sendSetData,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

const lock = '/a/lock-0000000001'

function scene() {
  const world = new TestReplica({
    superDigest: digestId('root:secret'),
    queuedBytesTotalMax: 8_000_000,
  })
  const connect = (login?: string) => {
    const client = world.connectedClient()
    if (login !== undefined) authenticate(client, login)
    return client
  }
  const root = connect('root:secret')
  for (const path of ['/zookeeper/cluster', accessPath, '/a', lock])
    create(root, path, { data: null })
  const allow = (...paths: string[]) => {
    const grants = paths.map((it) => grant('user:app', it))
    return setData(
      root,
      accessPath,
      formatAccess({ mode: 'enforce', users: [user('app')], grants, revocations: [] }),
    ).zxid
  }
  return { world, root, connect, allow, zxid: allow('/a') }
}

function restore(client: TestClient, watches: Partial<SetWatches2Request>): TestClient {
  const none = { relativeZxid: 0, dataWatches: [], existWatches: [], childWatches: [] }
  client.send(OpCode.setWatches2, setWatches2Request, {
    ...none,
    persistentWatches: [],
    persistentRecursiveWatches: [],
    ...watches,
  })
  return client
}

function logIn(client: TestClient): string[] {
  client.send(OpCode.auth, authPacket, { type: 0, scheme: 'digest', auth: utf8Encode('app:first') })
  return takeEvents(client)
}

const pathsBelow = (top: string, length: number) =>
  Array.from({ length }, (_, at) => `${top}/${at}`)

test('until a late login, no reply takes a client past the events that it is owed', () => {
  const { root, connect, zxid } = scene()
  setData(root, '/a', 'missed')
  const client = restore(connect(), {
    relativeZxid: zxid,
    dataWatches: ['/a'],
    childWatches: ['/a'],
  })
  client.send(OpCode.ping, noRecord, {})
  const replies = [...client.takeReplies(), exists(client, '/a')]
  assert.deepEqual(
    replies.map((it) => it.zxid < 0),
    [true, true, true],
  )
  assert.deepEqual(logIn(client), ['3 /a'])
  assert.ok(exists(client, '/a').zxid > zxid)
})

test('a restored watch fires without a change only if it may have lacked a grant', () => {
  const { connect, allow, zxid } = scene()
  const eventsSince = (relativeZxid: number) =>
    takeEvents(restore(connect('app:first'), { relativeZxid, dataWatches: ['/a', lock] }))
  const deniedAt = allow()
  allow('/a')
  assert.deepEqual([zxid, deniedAt].map(eventsSince), [[], ['3 /a']])
  for (let count = 0; count < 16; count++) allow('/a')
  assert.deepEqual([zxid, deniedAt].map(eventsSince), [['3 /a'], ['3 /a']])
})

test('a client that has missed too many events is disconnected when access returns', () => {
  const { root, connect, allow } = scene()
  const client = restore(connect('app:first'), { persistentRecursiveWatches: ['/a'] })
  allow()
  for (const path of pathsBelow('/a', 4)) create(root, path + 'x'.repeat(400_000))
  allow()
  assert.equal(client.isClosed, false)
  allow('/a')
  assert.deepEqual([client.isClosed, takeEvents(client)], [true, []])
})

test('a client that could not set a watch after a reconnect is disconnected when it can', () => {
  const { world, connect, allow } = scene()
  const { sessionId, passwd } = world.client().connect()
  const resumed = world.client()
  const fresh = connect()
  resumed.connect({ sessionId, passwd })
  for (const client of [resumed, fresh]) {
    logIn(client)
    exists(client, '/b', true)
  }
  allow('/c')
  assert.equal(resumed.isClosed, false)
  allow('/b')
  assert.deepEqual([resumed.isClosed, fresh.isClosed], [true, false])
})

test('watches without a grant share one bound, which spares small and permitted clients', () => {
  const { world, connect } = scene()
  const small = restore(connect(), { existWatches: ['/b'] })
  const flood = () =>
    Array.from({ length: 10 }, () => {
      const client = restore(connect(), { existWatches: pathsBelow('/b', 8_000) })
      logIn(client)
      world.endTurn()
      return client
    })
  const others = flood()
  const late = restore(connect(), { dataWatches: pathsBelow('/a', 25_000) })
  world.endTurn()
  assert.equal(logIn(late).length, 25_000)
  others.push(...flood())
  assert.equal(others.filter((it) => !it.isClosed).length, 2)
  assert.deepEqual([small.isClosed, late.isClosed], [false, false])
  const huge = restore(connect(), { existWatches: pathsBelow('/b', 40_000) })
  world.endTurn()
  assert.ok(huge.isClosed)
})

test('a write in flight does not take a client whose password has ended past its event', () => {
  const { world, root, connect } = scene()
  const client = connect('app:first')
  exists(client, '/a', true)
  const users = [user('app', { passwords: [password('app', 'second')] })]
  world.isDiskImmediate = false
  // The next two writes share the fsync after this one's.
  sendSetData(root, lock, '')
  sendSetData(root, accessPath, formatAccess({ mode: 'off', users, grants: [], revocations: [] }))
  sendSetData(client, '/a', 'missed')
  while (world.isSyncing) world.completeSync()
  assert.deepEqual([client.isClosed, client.takeReplies()], [true, []])
})

test('held events are logged at intervals', () => {
  const { world, root, connect, allow } = scene()
  exists(connect('app:first'), '/a', true)
  allow()
  setData(root, '/a', 'missed')
  for (let count = 0; count < 3; count++) world.advance(1_000)
  assert.equal(world.reports.filter(({ code }) => code === 'WATCH_EVENTS_HELD').length, 1)
})

// prettier-ignore
const refusedWatches: [string, paths: string[], granted: string, isClosed: boolean, watch?: boolean][] = [
  ['is above the new grant', ['/b'], '/b/c', true],
  ['sets no watch', ['/b'], '/b', false, false],
  ['is the 32nd', pathsBelow('/b', 33), '/b/31', true],
  ['is the 33rd', pathsBelow('/b', 33), '/b/32', false],
  ['has a path of 1,024 bytes', ['/b/'.padEnd(1_024, 'x')], '/b', true],
  ['has a longer path', ['/b/'.padEnd(1_025, 'x')], '/b', false],
]
for (const [name, paths, granted, isClosed, watch = true] of refusedWatches)
  test(`a refused exists that ${name} is ${isClosed ? 'remembered' : 'forgotten'}, and no event is owed`, () => {
    const { world, allow } = scene()
    const { sessionId, passwd } = world.client().connect()
    const client = world.client()
    client.connect({ sessionId, passwd })
    logIn(client)
    for (const path of paths) assert.ok(exists(client, path, watch).zxid > 0)
    world.advance(0)
    allow(granted)
    assert.equal(client.isClosed, isClosed)
    assert.ok(!world.reports.some(({ code }) => code === 'WATCH_EVENTS_HELD'))
  })

test('restored watches without a grant are logged once a login is overdue, and then every minute', () => {
  const { world, connect, zxid } = scene()
  const clients = [connect(), connect('app:first')].map((it) =>
    restore(it, { relativeZxid: zxid, dataWatches: ['/'], childWatches: ['/a'] }),
  )
  const logged: unknown[] = []
  for (let seconds = 5; seconds <= 105; seconds += 5) {
    world.advance(5_000)
    for (const client of clients) client.send(OpCode.ping, noRecord, {})
    for (const { code, fields } of world.reports.splice(0))
      if (code === 'WATCH_EVENTS_HELD') logged.push(`${seconds} s: ${String(fields!['count'])}`)
  }
  assert.deepEqual(logged, ['45 s: 1', '105 s: 1'])
})
