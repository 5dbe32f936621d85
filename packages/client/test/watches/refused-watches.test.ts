/** The requests that restore watches on a new connection can be refused by a busy server, or lost with the connection. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { setWatchesRequest } from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { EventType } from '@quorate/protocol/client/watch-event'
import { ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'
import { dataBody } from '../support/records.ts'
import { reconnected } from '../support/scripted-server.ts'

it('watches that a busy server refuses to set again are set at the next one, from where they were missed on', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a,b', {}, world)
  const seen: string[] = []
  const read = zk.get('/a', { watch: ({ type }) => seen.push(type) })
  await world.accept()
  world.lastLink.reply(world.lastLink.requests()[0].xid, { zxid: 9, body: dataBody('x') })
  await read

  await reconnected(world)
  await world.settle()
  const busy = world.lastLink
  busy.reply(busy.requests()[0].xid, { zxid: 20, err: ErrorCode.ThrottledOp })
  assert.ok(busy.isClosed)

  await world.advance(1000)
  await world.accept()
  const [again] = world.lastLink.requests()
  assert.equal(again.type, OpCode.setWatches)
  const { relativeZxid, dataWatches } = again.body(setWatchesRequest)
  assert.deepEqual([relativeZxid, dataWatches], [9, ['/a']])
  world.lastLink.event(EventType.nodeDataChanged, '/a')
  await world.settle()
  assert.deepEqual(seen, ['nodeDataChanged'])
})

it('a stream whose watch a busy server refuses asks for it again, and says that changes may be missing', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', {}, world)
  const stream = zk.watch('/a')
  world.lastLink.accept()
  for (const reply of [{ err: ErrorCode.ThrottledOp }, { body: new Uint8Array(4) }]) {
    const [request] = await world.sentRequests()
    assert.equal(request?.type, OpCode.addWatch)
    world.lastLink.reply(request.xid, reply)
  }
  assert.equal((await stream.next()).value?.type, 'gap')
})

it('watches that were not set again before the connection was lost, too, are told all that they missed', async () => {
  const world = new FakeWorld()
  const zk = new ZooKeeper('a', {}, world)
  // More watches than fit in one request.
  const paths = ['a', 'b'].map((name) => `/${name.repeat(100_000)}`)
  const reads = paths.map((path) => zk.get(path, { watch: true }))
  await world.accept()
  for (const { xid } of world.lastLink.requests())
    world.lastLink.reply(xid, { zxid: 9, body: dataBody('x') })
  await Promise.all(reads)

  await reconnected(world)
  const [first, second] = await world.sentRequests()
  assert.deepEqual([first.type, second.type], [OpCode.setWatches, OpCode.setWatches])
  world.lastLink.reply(first.xid, { zxid: 20 })
  world.lastLink.event(EventType.nodeDataChanged, paths[0], 21)
  await world.settle()
  assert.deepEqual([zk.lastZxid, zk.completeZxid], [21, 9])

  await reconnected(world)
  const [again] = await world.sentRequests()
  const { relativeZxid, dataWatches } = again.body(setWatchesRequest)
  assert.deepEqual([relativeZxid, dataWatches], [9, [paths[1]]])
  world.lastLink.reply(again.xid, { zxid: 22 })
  assert.equal(zk.completeZxid, 22)
})
