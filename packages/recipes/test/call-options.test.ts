/** The options that an untyped program passes to recipes. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ZooKeeper } from '@quorate/client/core'
import { nodeWorld } from '@quorate/client/node/node-world'
import {
  cache,
  LeaderLatch,
  LeaderSelector,
  lockingQueue,
  MultiLock,
  Mutex,
  priorityQueue,
  ReadWriteLock,
  runAsLeader,
  Semaphore,
} from '../src/index.ts'
import { path, server, useTwoClients, zk } from './support/shared-server.ts'

useTwoClients()

const acquisitions: Record<string, (client: ZooKeeper, options: never) => Promise<unknown>> = {
  Mutex: (client, options) => new Mutex(client, path).acquire(options),
  Semaphore: (client, options) => new Semaphore(client, path, 1).acquire(options),
  MultiLock: (client, options) => new MultiLock(client, [path]).acquire(options),
  runAsLeader: (client, options) => runAsLeader(client, path, () => {}, options),
  LeaderLatch: async (client, options) => {
    const latch = new LeaderLatch(client, path)
    await latch.start()
    await latch.untilLeader(options)
  },
}

function warningClient(warnings: string[]): ZooKeeper {
  const warn = ({ message }: Error) => void warnings.push(message)
  return new ZooKeeper(server.connectString, {}, { ...nodeWorld, warn })
}

for (const [name, acquire] of Object.entries(acquisitions)) {
  it(`${name} warns that timeout should be deadlineMs`, async () => {
    const warnings: string[] = []
    await using client = warningClient(warnings)
    await acquire(client, { timeout: 5_000 } as never)
    assert.equal(warnings.length, 1)
    assert.match(warnings[0], /"timeout" .* Use "deadlineMs"/)
  })

  it(`${name} refuses a callback in place of the options`, async () => {
    await assert.rejects(acquire(zk, String as never), { code: 'BadArguments' })
  })
}

const constructions: Record<string, (options: never) => unknown> = {
  Mutex: (options) => new Mutex(zk, path, options),
  ReadWriteLock: (options) => new ReadWriteLock(zk, path, options),
  Semaphore: (options) => new Semaphore(zk, path, 1, options),
  MultiLock: (options) => new MultiLock(zk, [path], options),
  LeaderLatch: (options) => new LeaderLatch(zk, path, options),
  LeaderSelector: (options) => new LeaderSelector(zk, path, () => {}, options),
}

for (const [name, construct] of Object.entries(constructions))
  it(`${name} refuses a misspelt loss policy`, () => {
    assert.throws(() => construct({ lossPolicy: 'Session' } as never), {
      code: 'BadArguments',
      message: /'lease', 'session'/,
    })
  })

it('does not warn of the options that a recipe passes on', async () => {
  const warnings: string[] = []
  await using client = warningClient(warnings)
  const limit = { deadlineMs: 60_000 }
  const options = { ...limit, id: 'me', layout: 'kazoo', lossPolicy: 'session' } as const
  await runAsLeader(client, path, ({ guarded }) => guarded.create(`${path}-a`, '', limit), options)
  await priorityQueue(client, `${path}-b`).put('item', { ...limit, priority: 1 })
  await lockingQueue(client, `${path}-c`).put('item', { ...limit, priority: 1 })
  assert.deepEqual(warnings, [])
})

it('writes a cached node as JSON', async () => {
  await zk.create(path, 'value', { ephemeral: true })
  await using copy = cache(zk, path)
  await copy.ready()
  const { czxid, mzxid } = (await zk.exists(path))!
  assert.deepEqual(JSON.parse(JSON.stringify(copy.node(path))), {
    path,
    value: 'value',
    version: 0,
    czxid,
    mzxid,
    ephemeralOwner: String(zk.sessionId),
  })
})
