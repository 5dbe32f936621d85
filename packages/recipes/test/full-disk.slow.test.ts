/** Background work of recipes survives a period in which the server rejects writes but keeps its sessions, as with a full disk. */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, it } from 'node:test'
import type { ZooKeeper } from '@quorate/client/core'
import { startServer, type TestServer } from '@quorate/testkit'
import { until } from '../../../harness/wait.ts'
import {
  groupMember,
  LeaderSelector,
  MultiLock,
  Mutex,
  party,
  persistentNode,
  persistentTtlNode,
  serviceDiscovery,
  setPartitioner,
  sharedValue,
} from '../src/index.ts'

/** For the whole suite, whose tests each wait for the server to notice the free space. */
const limits = { timeout: 120_000 }

let server: TestServer
let zk: ZooKeeper

async function fillDisk(): Promise<void> {
  server.failDisk('ENOSPC')
  await assert.rejects(zk.create('/refused'), { code: 'NotReadOnly' })
}

async function makeRoom(): Promise<void> {
  server.repairDisk()
  await until(() => server.mode === 'standalone')
}

describe('while the disk of the server is full', limits, () => {
  before(async () => void (server = await startServer()))
  after(() => server.close())
  beforeEach(async () => void (zk = await server.client()))

  it('a job behind a lock gives what it gives, and fails with its own error', async () => {
    for (const lock of [new Mutex(zk, '/job'), new MultiLock(zk, ['/job', '/jobs'])]) {
      const job = async (): Promise<string> => {
        await fillDisk()
        return 'done'
      }
      assert.equal(await lock.run(job), 'done')
      await makeRoom()
      const refused = async (): Promise<void> => {
        await fillDisk()
        await zk.create('/refused')
      }
      await assert.rejects(lock.run(refused), { code: 'NotReadOnly', path: '/refused' })
      await makeRoom()
    }
  })

  it('a block ends whose end takes nodes away', async () => {
    const members = party(zk, '/block/party')
    const kept = [
      persistentNode(zk, '/block/node', ''),
      persistentTtlNode(zk, '/block/ttl', '', { ttlMs: 60_000 }),
      groupMember(zk, '/block/group', { id: 'a', value: '' }),
      await serviceDiscovery(zk, '/block/services').register({ name: 'api' }),
      members,
    ]
    await members.join('a')
    for (const one of kept) if ('ready' in one) await one.ready()
    const partitioner = setPartitioner(zk, '/block/shards', { items: ['a'], settleMs: 0 })
    for await (const _ of partitioner) {
      await fillDisk()
      break
    }
    for (const one of kept) await one[Symbol.asyncDispose]()
    await makeRoom()
    await until(async () => (await zk.exists('/block/node')) === null)
  })

  it('a selector whose turn ends gets others later', async () => {
    let turnCount = 0
    const selector = new LeaderSelector(zk, '/selector', async () => {
      if (++turnCount === 1) await fillDisk()
      else void selector.close()
    })
    const ended = selector.start()
    await until(() => server.mode === 'read-only')
    await assert.rejects(zk.create('/refused'), { code: 'NotReadOnly' })
    await makeRoom()
    await ended
    assert.equal(turnCount, 2)
  })

  it('a persistent node is kept', async () => {
    await using node = persistentNode(zk, '/node', 'old')
    await node.ready()
    await fillDisk()
    const set = node.set('new')
    await assert.rejects(zk.create('/refused'), { code: 'NotReadOnly' })
    await makeRoom()
    await set
    assert.equal(await zk.get('/node'), 'new')
  })

  it('a partitioner continues with its shares', async () => {
    await using partitioner = setPartitioner(zk, '/shards', { items: ['a', 'b'], settleMs: 0 })
    await partitioner.next()
    await fillDisk()
    const next = partitioner.next()
    await assert.rejects(zk.create('/refused'), { code: 'NotReadOnly' })
    await makeRoom()
    assert.deepEqual((await next).items, ['a', 'b'])
  })

  it('a partitioner that is closed leaves the others as soon as it can', async () => {
    const partitioner = setPartitioner(zk, '/left', { items: ['a'], settleMs: 0 })
    await partitioner.next()
    await fillDisk()
    await assert.rejects(partitioner.close(), { code: 'NotReadOnly' })
    await makeRoom()
    await until(async () => (await zk.children('/left/party')).length === 0)
  })

  it('a partitioner that could not join yet is closed at once', async () => {
    await fillDisk()
    const partitioner = setPartitioner(zk, '/late', { items: ['a'], settleMs: 0 })
    await assert.rejects(partitioner.next({ deadlineMs: 10 }), { code: 'OperationTimeout' })
    await partitioner.close()
    await makeRoom()
  })

  it('a member of a group that leaves follows it no more', async () => {
    const member = groupMember(zk, '/group', { id: 'a', value: '' })
    await member.ready()
    await fillDisk()
    await assert.rejects(member.close(), { code: 'NotReadOnly' })
    await makeRoom()
    await assert.rejects(member.sync(), { code: 'Closed' })
  })

  it('a shared value whose node could not be created is ready as soon as it can', async () => {
    await fillDisk()
    await using shared = sharedValue(zk, '/shared', { initial: 'a' })
    await assert.rejects(shared.ready(), { code: 'NotReadOnly' })
    await makeRoom()
    await shared.ready()
    assert.equal(shared.versioned.version, 0)
  })
})
