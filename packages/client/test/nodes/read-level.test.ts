import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { pathRecord, pathWatchRequest } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { typesOf } from '../support/fake-world.ts'
import { dataBody, pathBody } from '../support/records.ts'
import { useClient, world, zk } from '../support/fake-client.ts'

useClient('a:1/app')

async function connected(capabilities?: number): Promise<void> {
  zk.connect()
  const request = world.lastLink.accept(capabilities === undefined ? {} : { capabilities })
  assert.equal((request.capabilities ?? 0) & Capability.linearizableReads, 1)
  await world.settle()
}

describe('a linearizable read', () => {
  it('is one request where the server knows it', async () => {
    await connected(Capability.linearizableReads)
    const value = zk.get('/a', { read: 'linearizable' })
    const local = zk.get('/a')
    const [read, other] = await world.sentRequests()
    assert.deepEqual(typesOf([read, other]), [OpCode.linearizableRead, OpCode.getData])
    const type = read.body({
      encode: () => assert.fail('only read'),
      decode: (reader) => reader.readInt(),
    })
    assert.deepEqual([type, read.body(pathWatchRequest).path], [OpCode.getData, '/app/a'])
    world.lastLink.reply(read.xid, { body: dataBody('x') })
    world.lastLink.reply(other.xid, { body: dataBody('y') })
    assert.deepEqual([await value, await local], ['x', 'y'])
  })

  it('goes behind a sync where it does not, on each connection', async () => {
    await connected()
    const value = zk.exists('/a', { read: 'linearizable' })
    await world.settle()
    assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.sync, OpCode.exists])
    await world.dropConnection(1000)
    await world.accept({ capabilities: Capability.linearizableReads })
    const requests = world.lastLink.requests()
    const read = requests.find(({ type }) => type === OpCode.linearizableRead)!
    for (const { xid, type } of requests)
      world.lastLink.reply(xid, type === OpCode.sync ? { body: pathBody('/') } : { err: -101 })
    assert.ok(read !== undefined)
    assert.equal(await value, null)
  })

  it('fails with the sync before it', async () => {
    await connected()
    const value = assert.rejects(zk.children('/a', { read: 'linearizable' }), {
      code: 'SystemError',
      path: '/a',
      op: 'getChildren',
      applied: 'no',
    })
    const [sync, read] = await world.sentRequests()
    assert.equal(sync.body(pathRecord).path, '/')
    world.lastLink.reply(sync.xid, { err: -1 })
    await value
    world.lastLink.reply(read.xid, { err: -101 })
    assert.equal(zk.state, 'connected')
  })
})
