import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  addWatchRequest,
  pathWatchRequest,
  setWatches2Request,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import {
  create,
  exists,
  remove,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'

/** A path that counts with 1,000 bytes. */
function longPath(name: string): string {
  return `/${name}`.padEnd(2_024, 'x')
}

function metrics(world: TestReplica): readonly number[] {
  const counters = world.replica.inspection.counters()
  return [counters['long_watch_path_bytes'], counters['watches_refused']]
}

const watchers: Record<string, (client: TestClient, path: string) => number> = {
  exists: (client, path) => exists(client, path, true).err,
  getData: (client, path) =>
    client.ask(OpCode.getData, pathWatchRequest, { path, watch: true }).err,
  getChildren: (client, path) =>
    client.ask(OpCode.getChildren, pathWatchRequest, { path, watch: true }).err,
  persistent: (client, path) => client.ask(OpCode.addWatch, addWatchRequest, { path, mode: 0 }).err,
  recursive: (client, path) => client.ask(OpCode.addWatch, addWatchRequest, { path, mode: 1 }).err,
}

for (const [name, watch] of Object.entries(watchers))
  test(`${name}: a watch on one long path too many is refused until memory is free`, () => {
    const bytes = name === 'persistent' ? 2_000 : 1_000
    const world = new TestReplica({ longWatchPathBytesMax: bytes })
    const first = world.connectedClient()
    const second = world.connectedClient()
    const a = longPath('a')
    const b = longPath('b')
    const ordinary = '/'.padEnd(1_024, 'x')
    for (const path of [a, b, ordinary]) create(first, path)
    assert.equal(watch(first, a), ErrorCode.Ok)
    assert.equal(watch(first, a), ErrorCode.Ok, 'the path is stored once')
    assert.equal(watch(second, b), ErrorCode.SystemError)
    assert.equal(watch(second, b), ErrorCode.SystemError)
    assert.equal(watch(second, ordinary), ErrorCode.Ok)
    assert.deepEqual(metrics(world), [bytes, 2])
    assert.deepEqual(
      world.reports.map(({ code }) => code),
      ['WATCH_LIMIT_REACHED'],
    )
    first.close()
    world.endTurn()
    assert.deepEqual(metrics(world), [0, 2])
    assert.equal(watch(second, b), ErrorCode.Ok)
  })

test('a watch that fires frees its memory, and a refused one never fires', () => {
  const world = new TestReplica({ longWatchPathBytesMax: 1_000 })
  const watcher = world.connectedClient()
  const writer = world.connectedClient()
  assert.equal(exists(watcher, longPath('a'), true).err, ErrorCode.NoNode)
  assert.equal(exists(watcher, longPath('b'), true).err, ErrorCode.SystemError)
  for (const name of ['a', 'b']) create(writer, longPath(name))
  remove(writer, longPath('b'))
  assert.deepEqual(takeEvents(watcher), [`1 ${longPath('a')}`])
  assert.deepEqual(metrics(world), [0, 1])
})

const noWatches = {
  dataWatches: [],
  existWatches: [],
  childWatches: [],
  persistentWatches: [],
  persistentRecursiveWatches: [],
}

for (const list of Object.keys(noWatches))
  test(`setWatches closes the connection if its ${list} do not fit`, () => {
    const world = new TestReplica({ longWatchPathBytesMax: 2_000 })
    const client = world.connectedClient()
    const paths = ['a', 'b', 'c'].map(longPath)
    if (list !== 'existWatches') for (const path of paths) create(client, path)
    const request = { ...noWatches, relativeZxid: world.tree.lastZxid }
    const send = (some: readonly string[]): number =>
      client.send(OpCode.setWatches2, setWatches2Request, { ...request, [list]: some })
    send(paths.slice(0, 1))
    assert.deepEqual([client.takeReplies().length, client.isClosed], [1, false])
    send(paths)
    assert.deepEqual([client.takeReplies().length, client.isClosed], [0, true])
    assert.equal(metrics(world)[0], 0)
  })
