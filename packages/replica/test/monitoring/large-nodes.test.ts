import assert from 'node:assert/strict'
import { it } from 'node:test'
import { pathWatchRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { logIntervalMs, nodeCountMax } from '../../src/monitoring/large-nodes.ts'
import { coldServer, flush } from '../cold/held-store.ts'
import { create, remove, setData, type TestClient, TestReplica } from '../replica-fixture.ts'

const options = { juteMaxBuffer: 1_000 }
const large = { data: new Uint8Array(800) }

function start(): { world: TestReplica; client: TestClient } {
  const world = new TestReplica(options)
  return { world, client: world.connectedClient() }
}

function warnings({ reports }: TestReplica) {
  return reports.filter(({ code }) => code === 'NODE_NEAR_LIMIT').map(({ fields }) => fields!)
}

function gauge({ replica }: TestReplica): number {
  return replica.inspection.counters()['quorate_nodes_near_limit']
}

/** Each name takes 10 bytes of a reply. */
function createChildren(client: TestClient, from: number, until: number): void {
  for (let i = from; i < until; i++) create(client, `/list/${String(i).padStart(6, '0')}`)
}

it('warns when a value reaches 80% of the limit', () => {
  const { world, client } = start()
  create(client, '/a', { data: new Uint8Array(799) })
  assert.deepEqual(warnings(world), [])
  setData(client, '/a', 'x'.repeat(800))
  assert.deepEqual(warnings(world), [
    { path: '/a', part: 'value', sizeBytes: 800, limitBytes: 1_000 },
  ])
})

it('repeats the warning for a path only after an interval', () => {
  const { world, client } = start()
  create(client, '/a', large)
  setData(client, '/a', '')
  world.advance(1_000)
  setData(client, '/a', 'x'.repeat(900))
  assert.equal(warnings(world).length, 1)
  world.advance(logIntervalMs)
  assert.equal(warnings(world).length, 2)
})

it('warns about a child list that nobody reads, with the size of its reply', () => {
  const { world, client } = start()
  create(client, '/list')
  createChildren(client, 0, 77)
  assert.deepEqual(warnings(world), [])
  createChildren(client, 77, 80)
  const { body } = client.ask(OpCode.getChildren, pathWatchRequest, { path: '/list', watch: false })
  assert.deepEqual(warnings(world), [
    { path: '/list', part: 'children', sizeBytes: 16 + body.length, limitBytes: 1_000 },
  ])
})

it('counts a node until it has shrunk or is deleted', () => {
  const { world, client } = start()
  for (const path of ['/shrunk', '/deleted', '/list']) create(client, path, large)
  for (const name of 'abcd') create(client, `/list/${name.repeat(200)}`)
  const settled = (): number => {
    for (let i = 0; i < 4; i++) world.advance(1)
    return gauge(world)
  }
  assert.equal(settled(), 4)
  setData(client, '/shrunk', '')
  remove(client, '/deleted')
  remove(client, `/list/${'a'.repeat(200)}`)
  assert.equal(settled(), 1)
})

it('does not visit the children of a large list that has only grown', (context) => {
  const { world, client } = start()
  create(client, '/list')
  createChildren(client, 0, 80)
  const { mock } = context.mock.method(world.tree.znodes, 'childListBytesMin')
  createChildren(client, 80, 90)
  world.advance(logIntervalMs)
  assert.deepEqual([mock.callCount(), warnings(world).at(-1)!['sizeBytes']], [0, 920])
})

it('follows and logs a bounded number of nodes', () => {
  const { world, client } = start()
  for (let i = 0; i < nodeCountMax + 5; i++) create(client, `/${i}`, large)
  assert.deepEqual([gauge(world), warnings(world).length], [nodeCountMax, nodeCountMax])
})

it('estimates a stored child list without reading it', () => {
  const { world, release } = coldServer((client) => {
    create(client, '/list')
    createChildren(client, 0, 70)
  }, options)
  release()
  createChildren(world.connectedClient(), 70, 80)
  flush(world.tree)
  world.tree.storage!.endTurn()
  world.advance(1)
  assert.deepEqual(warnings(world), [
    { path: '/list', part: 'children', sizeBytes: 820, limitBytes: 1_000 },
  ])
  assert.deepEqual([gauge(world), world.tree.storage!.counters.scans], [1, 0])
})
