/** When a client with a `dns-srv://` connect string looks up its servers, and what it does with the answers. */
import assert from 'node:assert/strict'
import { beforeEach, it } from 'node:test'
import { ServerList } from '../../src/connection/server-list.ts'
import { type ServerAddress, type World, ZooKeeper } from '../../src/index.ts'
import { FakeWorld } from '../support/fake-world.ts'

let world: FakeWorld
let zk: ZooKeeper
let answer: () => Promise<readonly ServerAddress[]>
let lookupCount: number
let cancelCount: number

const serversOf = (...hosts: string[]): ServerAddress[] => hosts.map((host) => ({ host, port: 1 }))
const failure = (): Promise<never> => Promise.reject(new Error('querySrv ESERVFAIL'))

beforeEach(() => {
  lookupCount = cancelCount = 0
  answer = async () => serversOf('a')
  const lookupSrv: World['lookupSrv'] = () => {
    lookupCount++
    return { servers: answer(), cancel: () => void cancelCount++ }
  }
  world = Object.assign(new FakeWorld(), { lookupSrv })
  zk = new ZooKeeper('dns-srv://zk.test', {}, world)
})

async function connect(): Promise<void> {
  zk.connect()
  await world.settle()
  await world.accept()
}

it('refuses a world that cannot look up SRV records', () => {
  assert.throws(() => new ZooKeeper('dns-srv://zk.test', {}, new FakeWorld()), {
    code: 'BadArguments',
    message: /has no lookupSrv/,
  })
})

it('retries the first lookup once a second', async () => {
  answer = failure
  zk.connect()
  await world.advance(2_500)
  assert.deepEqual([lookupCount, world.links.length], [3, 0])
  answer = async () => serversOf('a')
  await world.advance(500)
  assert.equal(world.lastLink.server.host, 'a')
})

for (const [why, lookUp] of [
  ['querySrv ESERVFAIL', failure],
  ['no record has a target and a port', async () => []],
  ['no name server has answered', () => new Promise<never>(() => {})],
] as const) {
  it(`reports "${why}" if the first lookup never succeeds`, async () => {
    answer = lookUp
    const message = new RegExp(`SRV lookup of zk.test found no server \\(${why}\\). Check`)
    const failed = assert.rejects(zk.get('/a'), { code: 'ConnectionLoss', message })
    await world.advance(40_000)
    await failed
    assert.equal(world.alarmCount, 0)
  })

  it(`keeps the last list after "${why}"`, async () => {
    await connect()
    answer = lookUp
    await world.advance(1_000)
    await world.dropConnection(100)
    await world.dropConnection(100)
    assert.equal(lookupCount, 2)
    assert.deepEqual(
      world.links.map(({ server }) => server.host),
      ['a', 'a', 'a'],
    )
  })
}

it('refreshes the list after a minute, and uses it only for the next connection', async () => {
  await connect()
  answer = async () => serversOf('b')
  for (let ping = 0; ping < 7; ping++) {
    await world.advance(10_000)
    for (const { xid } of await world.sentRequests()) await world.reply(xid)
  }
  assert.deepEqual([lookupCount, world.links.length, zk.state], [2, 1, 'connected'])
  answer = failure
  await world.dropConnection(100)
  assert.equal(world.lastLink.server.host, 'b')
})

it('cancels the lookup when it is closed, and ignores a late answer', async () => {
  const late = Promise.withResolvers<ServerAddress[]>()
  answer = () => late.promise
  zk.connect()
  await zk.close()
  late.resolve(serversOf('a'))
  await world.settle()
  assert.deepEqual([cancelCount, world.links.length, world.alarmCount], [1, 0, 0])
})

it('keeps the servers of a followed configuration until the records change', () => {
  const list = new ServerList([], world.random)
  list.updateFromSrv(serversOf('a', 'b'))
  list.update(serversOf('c'), undefined)
  list.updateFromSrv(serversOf('b', 'a'))
  assert.equal(list.next().host, 'c')
  list.updateFromSrv(serversOf('b'))
  assert.equal(list.next().host, 'b')
})
