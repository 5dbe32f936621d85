/** The requests that an Apache ZooKeeper server sees when several kinds of watch share a path. */
import assert from 'node:assert/strict'
import { beforeEach, it } from 'node:test'
import {
  addWatchRequest,
  pathWatchRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { AddWatchMode, EventType, WatcherType } from '@quorate/protocol/client/watch-event'
import type { Change } from '../../src/index.ts'
import type { SeenRequest } from '../support/fake-world.ts'
import { dataBody } from '../support/records.ts'
import { useConnectedClient, world, zk } from '../support/fake-client.ts'

let events: string[]

const listener = ({ type, path }: Change): void => void events.push(`${type} ${path}`)

useConnectedClient('a:1')
beforeEach(() => {
  events = []
})

/** Answers the one request that is pending, and returns it. */
async function answer(err = 0): Promise<SeenRequest> {
  const requests = await world.sentRequests()
  assert.equal(requests.length, 1)
  await world.reply(requests[0].xid, { err, body: dataBody('value') })
  return requests[0]
}

/** Adds a persistent watch after a recursive one, up to the request that reveals the server's version. */
async function addBoth(probeErr: number): Promise<void> {
  await Promise.all([zk.addWatch('/a', { recursive: true }), answer()])
  const added = zk.addWatch('/a', { listener })
  assert.equal((await answer(ErrorCode.NoNode)).type, OpCode.exists)
  await added
  assert.equal((await answer(probeErr)).type, OpCode.checkWatches)
}

it('leaves a persistent watch in place until the one-shot watch that it covers has fired', async () => {
  const stream = zk.watch('/a')
  await answer()
  const [, read] = await Promise.all([zk.get('/a', { watch: listener }), answer()])
  assert.deepEqual(read.body(pathWatchRequest), { path: '/a', watch: false })
  const [, closing] = await Promise.all([stream.return(), answer()])
  assert.equal(closing.type, OpCode.exists)
  world.lastLink.event(EventType.nodeDataChanged, '/a')
  assert.deepEqual((await answer()).body(watchTypeRequest), { path: '/a', type: WatcherType.any })
  assert.deepEqual(events, ['nodeDataChanged /a'])
})

it('derives child events on a server that keeps one watch per path', async () => {
  await addBoth(ErrorCode.MarshallingError)
  world.lastLink.event(EventType.nodeCreated, '/a/b')
  world.lastLink.event(EventType.nodeCreated, '/a/b/c')
  world.lastLink.event(EventType.nodeDeleted, '/a/d')
  assert.deepEqual(await world.sentRequests(), [])
  assert.deepEqual(events, ['nodeChildrenChanged /a', 'nodeChildrenChanged /a'])
})

it('registers both watches on a server that keeps them apart, and reports each change once', async () => {
  await addBoth(0)
  assert.equal((await answer()).body(addWatchRequest).mode, AddWatchMode.persistent)
  world.lastLink.event(EventType.nodeCreated, '/a/b', 5)
  world.lastLink.event(EventType.nodeChildrenChanged, '/a', 5)
  // A child that the client may not read causes only the parent's event.
  world.lastLink.event(EventType.nodeChildrenChanged, '/a', 6)
  await world.settle()
  assert.deepEqual(events, ['nodeChildrenChanged /a', 'nodeChildrenChanged /a'])
})

it('loses no event when a recursive watch becomes a persistent one', async () => {
  const view = zk.chroot('/a')
  await Promise.all([zk.addWatch('/a', { listener }), answer()])
  await Promise.all([view.addWatch('/', { recursive: true, listener: () => {} }), answer()])
  const closed = view.close()
  await answer()
  await closed
  const [persistent] = world.lastLink.requests()
  assert.equal(persistent.body(addWatchRequest).mode, AddWatchMode.persistent)
  world.lastLink.event(EventType.nodeCreated, '/a/b', -1)
  world.lastLink.reply(persistent.xid, { body: dataBody('value') })
  world.lastLink.event(EventType.nodeChildrenChanged, '/a', -1)
  await world.settle()
  assert.deepEqual(events, ['nodeChildrenChanged /a', 'nodeChildrenChanged /a'])
})

it('reconnects and repeats a read whose covering watch the server refused', async () => {
  const refused = assert.rejects(zk.addWatch('/a'), { code: 'ThrottledOp' })
  const read = zk.get('/a', { watch: listener })
  await world.settle()
  const first = world.lastLink
  first.reply(first.requests()[0].xid, { err: ErrorCode.ThrottledOp })
  await refused
  assert.equal(first.isClosed, true)
  await world.advance(1000)
  world.lastLink.accept()
  assert.deepEqual((await answer()).body(pathWatchRequest), { path: '/a', watch: true })
  assert.equal(await read, 'value')
})

it('sends every watch to Quorate as it was requested', async () => {
  await world.dropConnection(1000)
  world.lastLink.accept({ capabilities: 0 })
  await Promise.all([zk.addWatch('/a'), answer()])
  const [, read] = await Promise.all([zk.get('/a', { watch: listener }), answer()])
  assert.deepEqual(read.body(pathWatchRequest), { path: '/a', watch: true })
})
