import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { startInMemoryServer } from '@quorate/testkit'
import { until } from '../../../../harness/wait.ts'
import { cache, persistentNode, persistentTtlNode } from '../../src/index.ts'
import { AlarmWorld } from '../support/alarm-world.ts'
import { LossyWorld } from '../support/lossy-world.ts'
import { Perms, type Stat, ZooKeeper as PlainZooKeeper } from '@quorate/client/core'
import { other, path, server, zk, useTwoClients } from '../support/shared-server.ts'

const limits = { timeout: 20_000 }
const tooLarge = 'x'.repeat(2_000_000)

useTwoClients('/kept')

/** Waits until the value that the other client sees satisfies the condition. */
async function untilValue(isSo: (value: string | undefined) => boolean): Promise<void> {
  await using seen = cache(other, path, { scope: 'node' })
  await seen.ready()
  if (isSo(seen.get(path))) return
  for await (const _ of seen) if (isSo(seen.get(path))) return
}

describe('a persistent node', () => {
  it('is there with its value while it is kept, and gone afterwards', limits, async () => {
    const node = persistentNode(zk, path, 'me')
    await node.ready()
    const { value, stat } = await other.getWithStat(path)
    assert.deepEqual([value, stat.ephemeralOwner], ['me', zk.sessionId])
    await node.set('me again')
    assert.equal(await other.get(path), 'me again')
    await node.close()
    assert.equal(await other.exists(path), null)
    await assert.rejects(node.ready(), { code: 'Aborted' })
  })

  it('is put back when somebody deletes it', limits, async () => {
    const node = persistentNode(zk, path, 'me')
    await node.ready()
    const { stat } = await other.getWithStat(path)
    await other.delete(path)
    await untilValue((value) => value === 'me')
    assert.ok((await other.exists(path))!.czxid > stat.czxid)
    await node.close()
  })

  it('is put back by the session that follows a lost one', limits, async () => {
    const renewed = await server.client({ onExpired: 'renew' })
    const node = persistentNode(renewed, path, 'me')
    await node.ready()
    const first = renewed.sessionId
    await server.expire(renewed)
    await untilValue((value) => value === 'me')
    const { stat } = await other.getWithStat(path)
    assert.notEqual(stat.ephemeralOwner, first)
    await node.close()
    assert.equal(await other.exists(path), null)
  })

  it('ends with a session that nothing follows', limits, async () => {
    const lost = await server.client({ onExpired: 'end' })
    const node = persistentNode(lost, path, 'me')
    await node.ready()
    await server.expire(lost)
    await untilValue((value) => value === undefined)
    await assert.rejects(node.set('x'), { code: 'SessionExpired' })
    await node.close()
  })

  it('waits for the place of somebody else, and leaves it alone', limits, async () => {
    await using theirs = persistentNode(other, path, 'theirs')
    await theirs.ready()
    const waiting = persistentNode(zk, path, 'mine')
    await assert.rejects(waiting.ready({ deadlineMs: 30 }), { code: 'OperationTimeout' })
    await waiting.close()
    assert.equal(await other.get(path), 'theirs')

    const next = persistentNode(zk, path, 'mine')
    await theirs.close()
    await next.ready()
    assert.equal(await other.get(path), 'mine')
    await next.close()
  })

  it('is there once, whatever becomes of the answers', limits, async () => {
    for (const lose of ['loseNextRequest', 'loseNextAnswer'] as const) {
      const lossy = new LossyWorld()
      const client = new PlainZooKeeper(server.connectString, {}, lossy)
      await client.exists('/')
      lossy[lose]()
      const node = persistentNode(client, path, 'me')
      await node.ready()
      assert.equal(await other.get(path), 'me')
      await node.close()
      assert.equal(await other.exists(path), null)
      await client.close()
    }
  })

  it('that is closed before it is there leaves nothing behind', limits, async () => {
    const node = persistentNode(zk, path, 'me')
    await node.close()
    assert.equal(await other.exists(path), null)
  })

  it(
    'leaves alone what somebody else makes while it looks at the node before',
    limits,
    async () => {
      await using memory = await startInMemoryServer()
      const renewed = await memory.client({ onExpired: 'renew' })
      const stranger = await memory.client()
      const bytes = renewed.chroot('/', { codec: 'bytes' })
      let before: Stat | null = null
      const exists = async (): Promise<Stat | null> => {
        const stat = before ?? (await bytes.exists('/n'))
        before = null
        return stat
      }
      const client = new Proxy(bytes, {
        get(_, name) {
          const member: unknown = name === 'exists' ? exists : Reflect.get(bytes, name, bytes)
          return typeof member === 'function' ? member.bind(bytes) : member
        },
      })
      await using node = persistentNode({ chroot: () => client } as never, '/n', 'first')
      await node.ready()
      await node.set('second')
      const seen = await bytes.exists('/n')
      memory.isolate(renewed)
      await memory.expire(renewed)
      await stranger.create('/n', 'theirs', { ephemeral: true })
      before = seen
      memory.heal()
      await memory.advance(5_000)
      assert.equal(before, null)
      assert.equal(await stranger.get('/n'), 'theirs')
      assert.equal(node.exists, false)
    },
  )

  it('is kept with the value before when one is refused', limits, async () => {
    await using memory = await startInMemoryServer()
    const renewed = await memory.client({ onExpired: 'renew' })
    const reader = await memory.client()
    await using node = persistentNode(renewed, path, 'small')
    await node.ready()
    await assert.rejects(node.set(tooLarge), { code: 'RequestTooLarge' })
    assert.equal(node.exists, true)
    assert.equal(await reader.get(path), 'small')
    await memory.expire(renewed)
    await memory.advance(1_000)
    assert.equal(await reader.get(path), 'small')
    await node.set('small again')
    assert.equal(await reader.get(path), 'small again')
  })

  it('refuses one of several values that are set at once', limits, async () => {
    await using node = persistentNode(zk, path, 'first')
    await node.ready()
    const isSet = node.set('second')
    await assert.rejects(node.set(tooLarge), { code: 'RequestTooLarge' })
    await isSet
    assert.equal(await other.get(path), 'second')
  })

  it('reports why it cannot be there', limits, async () => {
    const node = persistentNode(zk, '/zookeeper/x/y', 'me', { acl: [] })
    await assert.rejects(node.ready(), { code: 'InvalidACL' })
    await node.close()
  })
})

/** The pending pause between two refreshes, with a TTL of 1,000 s. */
function pauseIn(world: AlarmWorld): number | undefined {
  return world.delaysMs.find((delayMs) => delayMs > 400_000 && delayMs <= 500_000)
}

describe('a persistent TTL node', () => {
  it('is a container whose child is touched while it is kept', limits, async () => {
    const node = persistentTtlNode(zk, path, 'me', { ttlMs: 40 })
    await node.ready()
    assert.equal((await other.exists(path))!.ephemeralOwner === zk.sessionId, false)
    const touched = cache(other, `${path}/touch`, { scope: 'node' })
    for await (const _ of touched) if ((touched.node(`${path}/touch`)?.version ?? 0) >= 2) break
    await touched.close()
    await node.close()
    assert.equal(await other.exists(path), null)
  })

  it('never stands without a child, with which it would go', limits, async () => {
    await using seen = cache(other, path)
    await using node = persistentTtlNode(zk, path, 'me', { ttlMs: 60_000 })
    await node.ready()
    for (let i = 0; i < 2; i++) {
      await seen.sync()
      const { czxid } = seen.node(path)!
      assert.equal(seen.node(`${path}/touch`)?.czxid, czxid)
      // As servers do with a container whose child was not touched in time.
      await other.transaction().delete(`${path}/touch`).delete(path).commit()
      while ((seen.node(path)?.czxid ?? czxid) === czxid) await seen.sync()
    }
  })

  it('is gone when it is closed while it is being made', limits, async () => {
    await using own = await startInMemoryServer()
    const client = await own.client()
    for (let turns = 0; turns < 12; turns++) {
      const node = persistentTtlNode(client, `/${turns}/node`, 'me', { ttlMs: 60_000 })
      for (let i = 0; i < turns; i++) await new Promise((resolve) => setImmediate(resolve))
      await node.close()
      assert.equal(await client.exists(node.path), null)
    }
  })

  it('is not waited for when its client is closed', limits, async () => {
    const world = new AlarmWorld()
    const client = new PlainZooKeeper(server.connectString, {}, world)
    persistentTtlNode(client, path, 'me', { ttlMs: 1_000_000 })
    await until(() => pauseIn(world) !== undefined)
    await client.close()
    await until(() => pauseIn(world) === undefined)
  })

  it('counts the time that a refresh takes towards its period', limits, async () => {
    const world = new AlarmWorld()
    const { nowMs } = world.clock
    let readCount = 0
    // Time passes between any two readings, however fast the server is.
    world.clock.nowMs = () => nowMs() + ++readCount
    await using client = new PlainZooKeeper(server.connectString, {}, world)
    await using _ = persistentTtlNode(client, path, 'me', { ttlMs: 1_000_000 })
    await until(() => pauseIn(world) !== undefined)
    assert.ok(pauseIn(world)! < 500_000)
  })

  it('pauses for at most a quarter of its TTL between repairs', limits, async () => {
    const world = new AlarmWorld()
    await using client = new PlainZooKeeper(server.connectString, {}, world)
    await using node = persistentTtlNode(client, `${path}/node`, 'me', { ttlMs: 444 })
    await node.ready()
    const id = { scheme: 'world', id: 'anyone' }
    await other.create(`${path}/sibling`, '')
    await other.setAcl(path, [{ id, perms: Perms.all & ~Perms.create }])
    await other.transaction().delete(`${node.path}/touch`).delete(node.path).commit()
    await until(() => world.isSet(111))
    assert.equal(node.exists, false)
    await other.setAcl(path, [{ id, perms: Perms.all }])
    await node.ready()
  })

  it('is touched on by the session that follows a lost one', limits, async () => {
    const world = new LossyWorld()
    const options = { timeout: 500, onExpired: 'renew' } as const
    const renewed = new PlainZooKeeper(server.connectString, options, world)
    const node = persistentTtlNode(renewed, path, 'me', { ttlMs: 40 })
    await using touched = cache(other, `${path}/touch`, { scope: 'node' })
    const mzxid = (): number => touched.node(`${path}/touch`)?.mzxid ?? 0
    const untilTouchedSince = async (zxid: number): Promise<number> => {
      for await (const _ of touched) if (mzxid() > zxid) break
      return mzxid()
    }
    await untilTouchedSince(0)
    // A touch is on its way when the session ends.
    const isOver = new Promise((resolve) =>
      renewed.on('state', ({ state }) => state === 'expired' && resolve(state)),
    )
    world.fallSilent()
    await isOver
    const lastZxid = mzxid()
    world.speak()
    await untilTouchedSince(await untilTouchedSince(lastZxid))
    await node.close()
    await renewed.close()
  })
})
