/** Every call settles at its deadline or signal, in any state of the session. */
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, it } from 'node:test'
import { ZooKeeper, type ZooKeeperError } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

const timeout = 30_000
const lateMsMax = 50

/** What brings a client to each state. */
const states: Readonly<Record<string, (zk: ZooKeeper, world: FakeWorld) => Promise<void>>> = {
  'without a connection': () => Promise.resolve(),
  'while it dials': (zk) => Promise.resolve(zk.connect()),
  'while a server says nothing': async (zk, world) => {
    zk.connect()
    world.lastLink.open()
    await world.settle()
  },
  'between two dials': async (zk, world) => {
    zk.connect()
    world.lastLink.break(new Error('refused'))
    await world.settle()
  },
  'on a connection that is silent': async (zk, world) => {
    await world.connect(zk)
  },
  'while it reconnects': async (zk, world) => {
    zk.connect()
    world.lastLink.accept()
    await world.dropConnection(100)
  },
  'while a lost session is replaced': async (zk, world) => {
    zk.connect()
    world.lastLink.accept()
    await world.loseSession()
  },
}

interface Outcome {
  code?: string
  atMs?: number
}

function outcomeOf(call: Promise<unknown>, world: FakeWorld): Outcome {
  const outcome: Outcome = {}
  call.catch((error: ZooKeeperError) => {
    outcome.code = error.code
    outcome.atMs = world.clock.nowMs()
  })
  return outcome
}

for (const [state, arrive] of Object.entries(states))
  describe(`a call ${state}`, () => {
    const calls: Readonly<
      Record<
        string,
        (zk: ZooKeeper, limit: { deadlineMs?: number; signal?: AbortSignal }) => Promise<unknown>
      >
    > = {
      get: (zk, limit) => zk.get('/a', limit),
      set: (zk, limit) => zk.set('/a', 'x', limit),
      transaction: (zk, limit) => zk.transaction().delete('/a').commit(limit),
      addAuth: (zk, limit) => zk.addAuth('digest', 'bob:secret', limit),
      subtree: (zk, limit) => zk.subtree('/a', limit),
      create: (zk, limit) => zk.create('/a', 'x', limit),
      'create in steps': (zk, limit) =>
        zk.create('/a/b', 'x', { createParents: true, protected: true, ...limit }),
      update: (zk, limit) => zk.update('/a', (value) => value, { create: true, ...limit }),
      delete: (zk, limit) => zk.delete('/a', limit),
      'recursive delete': (zk, limit) => zk.delete('/a', { recursive: true, ...limit }),
      exists: (zk, limit) => zk.exists('/a', limit),
      'linearizable get': (zk, limit) => zk.get('/a', { read: 'linearizable', ...limit }),
      children: (zk, limit) => zk.children('/a', limit),
      childrenWithValues: (zk, limit) => zk.childrenWithValues('/a', limit),
      multiRead: (zk, limit) => zk.multiRead([{ get: '/a' }], limit),
      getAndWatch: (zk, limit) => zk.getAndWatch('/a', limit),
      addWatch: (zk, limit) => zk.addWatch('/a', limit),
      removeWatches: (zk, limit) => zk.removeWatches('/a', limit),
      sync: (zk, limit) => zk.sync('/a', limit),
      childrenPage: (zk, limit) => zk.childrenPage('/a', limit),
      getAcl: (zk, limit) => zk.getAcl('/a', limit),
      getConfig: (zk, limit) => zk.getConfig(limit),
      reconfig: (zk, limit) => zk.reconfig({ leaving: '1', ...limit }),
      whoAmI: (zk, limit) => zk.whoAmI(limit),
      ephemerals: (zk, limit) => zk.ephemerals('/', limit),
      'get of a view': (zk, limit) => zk.chroot('/v').get('/a', limit),
      close: (zk, limit) => zk.close(limit).then(() => Promise.reject({ code: 'closed' })),
    }

    for (const [name, call] of Object.entries(calls)) {
      it(`settles at its deadline (${name})`, async () => {
        const world = new FakeWorld()
        const zk = new ZooKeeper('a,b', { timeout, onExpired: 'renew' }, world)
        await arrive(zk, world)
        const dueAtMs = world.clock.nowMs() + 2_000
        const outcome = outcomeOf(call(zk, { deadlineMs: 2_000 }), world)
        await world.advance(2_000 + lateMsMax)
        assert.equal(outcome.code, name === 'close' ? 'closed' : 'OperationTimeout')
        assert.ok(outcome.atMs! <= dueAtMs + lateMsMax)
      })

      it(`settles when it is aborted (${name})`, async () => {
        const world = new FakeWorld()
        const zk = new ZooKeeper('a,b', { timeout, onExpired: 'renew' }, world)
        await arrive(zk, world)
        const controller = new AbortController()
        const outcome = outcomeOf(call(zk, { signal: controller.signal }), world)
        await world.advance(100)
        controller.abort()
        await world.settle()
        assert.equal(outcome.code, name === 'close' ? 'closed' : 'Aborted')
      })
    }
  })

it('a call that is made while the client closes is refused at once, and those before it keep their deadlines', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', { timeout }, world)
  zk.connect()
  world.lastLink.accept()
  const set = outcomeOf(zk.set('/a', 'x', { deadlineMs: 500 }), world)
  const closed = zk.close()
  const late = outcomeOf(zk.get('/a', { deadlineMs: 500 }), world)
  await world.settle()
  assert.equal(late.code, 'Closed')
  await world.advance(500)
  assert.equal(set.code, 'OperationTimeout')
  await world.advance(timeout)
  await closed
  assert.equal(zk.state, 'closed')
})

it('a call without a deadline settles when the session ends, even if no server answers', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', { timeout }, world)
  const first = outcomeOf(zk.get('/a'), world)
  await world.advance((timeout * 4) / 3 + 1)
  assert.equal(first.code, 'ConnectionLoss')
})

describe('a call whose deadline passes without a connection says why there is none', () => {
  const fails: Readonly<Record<string, [lose: (world: FakeWorld) => void, message: RegExp]>> = {
    'a server that refuses': [
      (world) => world.lastLink.break(new Error('connect ECONNREFUSED 127.0.0.1:2181')),
      /no reply before its deadline\. Cause: connect ECONNREFUSED 127\.0\.0\.1:2181\.$/,
    ],
    'a name with several addresses': [
      (world) => world.lastLink.break(new AggregateError([new Error('one'), new Error('two')])),
      /Cause: one, two\.$/,
    ],
    'a server that says nothing': [() => {}, /Cause: a:2181 has not accepted the session yet\.$/],
  }
  for (const [name, [lose, message]] of Object.entries(fails))
    it(name, async () => {
      const world = new FakeWorld()
      const zk = new ZooKeeper('a', { timeout }, world)
      const calls = [
        zk.get('/a', { deadlineMs: 500 }),
        zk.addAuth('digest', 'bob:secret', { deadlineMs: 500 }),
      ]
      const late = calls.map((call) => assert.rejects(call, { code: 'OperationTimeout', message }))
      lose(world)
      await world.advance(500)
      await Promise.all(late)
    })

  it('and none when the server is connected and slow', async () => {
    const world = new FakeWorld()
    const zk = new ZooKeeper('a', { timeout }, world)
    zk.connect()
    world.lastLink.break(new Error('refused'))
    await world.advance(100)
    await world.accept()
    const late = assert.rejects(zk.get('/a', { deadlineMs: 500 }), {
      message: /no reply before its deadline\.$/,
    })
    await world.advance(500)
    await late
  })
})

describe('options that are none reject the call, and nothing stays open', () => {
  const options: Readonly<Record<string, [options: object, message: RegExp]>> = {
    'a controller for a signal': [
      { signal: new AbortController() },
      /signal must be an AbortSignal/,
    ],
    'no signal': [{ signal: null }, /signal must be an AbortSignal/],
    'a deadline that is no number': [{ deadlineMs: '500' }, /deadlineMs must be a number/],
    'a listener that is no function': [{ watch: 'data' }, /is of type string/],
  }
  for (const [name, [given, message]] of Object.entries(options))
    it(name, async () => {
      const zk = new ZooKeeper('a', { timeout }, new FakeWorld())
      await assert.rejects(zk.get('/a', given), { code: 'BadArguments', message })
      await zk.close()
      assert.equal(zk.state, 'closed')
    })
})

it('calls with one signal share one listener of it, which goes with the last of them', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', { timeout }, world)
  const controller = new AbortController()
  const { signal } = controller
  const listenerCount = (): number => getEventListeners(signal, 'abort').length
  const short = Array.from({ length: 10 }, () => zk.get('/a', { signal, deadlineMs: 10 }))
  const long = Array.from({ length: 10 }, () => outcomeOf(zk.get('/a', { signal }), world))
  assert.equal(listenerCount(), 1)
  const over = Promise.allSettled(short)
  await world.advance(10)
  await over
  assert.equal(listenerCount(), 1)
  controller.abort()
  await world.settle()
  assert.ok(long.every(({ code }) => code === 'Aborted'))
  assert.equal(listenerCount(), 0)
})
