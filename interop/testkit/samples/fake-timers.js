import assert from 'node:assert/strict'
import { get } from 'node:http'
import { test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { heartbeat, Mutex, setPartitioner } from '@quorate/client/recipes'
import { startEnsemble, startInMemoryServer, startServer } from '@quorate/testkit'
import { timers } from './timers.js'

const hourMs = 3_600_000

function fakeTimers(options) {
  timers.useRealTimers()
  timers.useFakeTimers(options)
  return { [Symbol.dispose]: () => timers.useRealTimers() }
}

/** Fails if a server or one of its clients has set a fake timer, even one that would cause no hang here. */
function jump() {
  assert.equal(timers.getTimerCount(), 0)
  timers.advanceTimersByTime(hourMs)
  timers.runAllTimers()
}

test('a server and its faults work', async () => {
  using _ = fakeTimers()
  await using server = await startServer({
    storage: 'rocksdb',
    settings: { 'quorate.partitions': '/tenants/*', 'quorate.partitions.groups': 1 },
  })
  const zk = await server.client()
  const lock = await new Mutex(zk, '/lock').acquire()
  jump()
  server.slowDisk(5)
  await zk.create('/node', 'value')
  assert.ok(lock.isHeld)
  server.dropConnections()
  await server.kill()
  await server.restart()
  assert.equal(await zk.get('/node'), 'value')
  await server.expire(zk)

  const brief = await server.client({ timeout: 1_000 })
  await new Mutex(brief, '/lock').acquire()
  server.isolate(brief, { isSilent: true })
  await new Mutex(await server.client(), '/lock').acquire()
  jump()
})

for (const consensus of ['zab', 'raft', 'paxos'])
  test(`a ${consensus} ensemble and its faults work`, async () => {
    using _ = fakeTimers()
    await using ensemble = await startEnsemble(3, { consensus })
    const zk = await ensemble.client()
    await zk.create('/member', 'me', { ephemeral: true })
    const leader = await ensemble.leader()
    jump()
    await leader.kill()
    timers.setSystemTime(0)
    assert.notEqual(await ensemble.leader(), leader)
    await leader.restart()
    await ensemble.partition([await ensemble.leader()])
    await ensemble.heal()
    await (await ensemble.leader()).stop({ drain: true })
    assert.equal(await zk.get('/member'), 'me')
    jump()
  })

test('the timers can be switched on and off while a server runs', async () => {
  await using server = await startServer()
  const zk = await server.client()
  await zk.create('/member', 'me', { ephemeral: true })
  {
    using _ = fakeTimers()
    await server.restart()
    assert.equal(await zk.get('/member'), 'me')
    jump()
    await server.kill()
  }
  await server.start()
  assert.equal(await zk.get('/member'), 'me')
})

test('the timers drive the deadlines of calls and recipes', async () => {
  await using server = await startServer()
  const zk = await server.client()
  await new Mutex(zk, '/lock').acquire()
  using _ = fakeTimers()
  const limit = { deadlineMs: hourMs }
  const waits = [new Mutex(zk, '/lock').acquire(limit)]
  await zk.sync('/')
  server.isolate(zk, { isSilent: true })
  // A call also reads `performance`, which node:test does not mock.
  if ('clock' in setTimeout) waits.push(zk.get('/', limit))
  timers.advanceTimersByTime(hourMs)
  server.heal()
  await Promise.all(waits.map((it) => assert.rejects(it, { code: 'OperationTimeout' })))
})

test('the timers drive the intervals of recipes', async () => {
  await using server = await startServer()
  const zk = await server.client()
  using _ = fakeTimers()
  await using beating = heartbeat(zk, '/beats', { id: 'me', intervalMs: hourMs })
  await beating.ready()
  await using partitioner = setPartitioner(zk, '/work', { items: ['a'], settleMs: hourMs })
  while (partitioner.members.length === 0) await zk.sync('/')
  timers.advanceTimersByTime(hourMs)
  while ((await zk.get('/beats/me')) === '0');
  assert.equal(await zk.get('/beats/me'), '1')
  if ('clock' in setTimeout) assert.deepEqual((await partitioner.next()).items, ['a'])
})

test("an alarm on a client's clock goes off in fake or in real time", async () => {
  await using server = await startServer()
  const zk = await server.client()
  using _ = fakeTimers()
  for (const { world } of [zk, zk.chroot('/app')]) {
    const sleep = (ms) => new Promise((resolve) => world.clock.wakeAfter(ms, resolve))
    const slept = sleep(hourMs)
    timers.advanceTimersByTime(hourMs)
    await slept
    await sleep(5)
  }
  jump()
  await zk.create('/still-connected')
})

test("nodes have the test's date, and certificates the real one", async () => {
  using _ = fakeTimers()
  timers.setSystemTime(hourMs)
  await using server = await startServer({ tls: true, saslUsers: { alice: 'secret' } })
  const zk = await server.client({ sasl: { username: 'alice', password: 'secret' } })
  await zk.create('/node')
  assert.equal((await zk.exists('/node')).ctime, hourMs)
  jump()
})

test('the admin server works', async () => {
  using _ = fakeTimers({ doNotFake: ['nextTick', 'queueMicrotask'] })
  await using server = await startServer({ admin: true })
  const zk = await server.client()
  await zk.create('/deleted', 'value')
  timers.advanceTimersByTime(60_000)
  await zk.delete('/deleted')
  // The console's files, a client inside the server, and a worker thread.
  for (const path of ['/', '/v1/node?path=/', '/v1/undo?path=/deleted']) {
    const reply = await new Promise((resolve) => get(server.adminUrl + path, resolve))
    assert.equal(reply.resume().statusCode, 200, path)
  }
  jump()
})

test('the virtual clock works', async () => {
  using _ = fakeTimers()
  await using server = await startInMemoryServer()
  const zk = await server.client({ timeout: 10_000 })
  await zk.create('/member', 'me', { ephemeral: true })
  server.isolate(zk)
  await server.advance(20_000)
  assert.equal(await (await server.client()).exists('/member'), null)
})

test("an application's own client works before and after the timers advance", async () => {
  using _ = fakeTimers()
  await using server = await startServer()
  await using zk = new ZooKeeper(`localhost:${server.port}`)
  await Promise.all(['/a', '/b', '/c'].map((path) => zk.create(path, path)))
  assert.equal(await new Mutex(zk, '/lock').run(() => zk.get('/c')), '/c')
  // Long enough for a ping.
  timers.advanceTimersByTime(12_000)
  assert.equal(await zk.get('/a'), '/a')
})
