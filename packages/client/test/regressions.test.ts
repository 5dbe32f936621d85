/** Regression tests for bugs that were reported in other Node.js clients. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { beforeEach, it } from 'node:test'
import { connectResponse } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import * as fc from 'fast-check'
import { frame } from '../../../harness/frames.ts'
import { XidSequence } from '../src/connection/xid-sequence.ts'
import { ZooKeeper, type ZooKeeperError } from '../src/index.ts'
import { FakeWorld, nthXid, typesOf } from './support/fake-world.ts'
import { dataBody } from './support/records.ts'

const timeout = 30_000

let world: FakeWorld
let zk: ZooKeeper

beforeEach(() => {
  world = new FakeWorld()
  zk = new ZooKeeper('a,b', { timeout, onExpired: 'end' }, world)
})

it('no request has the xid 0, which servers that throttle take for no request at all', async () => {
  await world.connect(zk)
  void zk.get('/a').catch(() => {})
  await world.settle()
  assert.equal(world.lastLink.requests()[0].xid, nthXid(1))
})

const firstXid = (isTakingOver: boolean, draw: number): number =>
  XidSequence.ofClient(isTakingOver, { next: () => draw }).next()

it('a client that takes a session over avoids the xids of its earlier owners', () => {
  assert.deepEqual(
    [firstXid(false, 0.5), firstXid(true, 0), firstXid(true, 0.5)],
    [0x1000_0001, 0x1800_0001, 0x1a00_0001],
  )
})

it('xids wrap from the largest positive number to 1, past 0 and those that have a meaning of their own', () => {
  const xids = new XidSequence(0x7fff_fffe)
  assert.deepEqual([xids.next(), xids.next(), xids.next()], [0x7fff_ffff, 1, 2])
})

it('traced xids continue at a random one, and again after they wrap', () => {
  const random = { next: () => 0.5 }
  const xids = new XidSequence()
  const first = [xids.next(), xids.nextTraced(random), xids.next(), xids.nextTraced(random)]
  assert.deepEqual(first, [1, 0x6000_0000, 0x6000_0001, 0x6000_0002])
  assert.equal(new XidSequence(0x7fff_ffff).nextTraced(random), 0x6000_0000)
})

it('an out-of-order reply ends the connection, but not the process or the session', async () => {
  await world.connect(zk)
  const { sessionId } = zk
  const get = zk.get('/a')
  await world.settle()
  world.lastLink.reply(nthXid(2), { body: dataBody('of another request') })
  await world.advance(100)
  await world.accept()
  const [again] = world.lastLink.requests()
  world.lastLink.reply(again.xid, { body: dataBody('x') })
  assert.equal(await get, 'x')
  assert.equal(zk.sessionId, sessionId)
})

it(
  'a call is sent again when the header of its oversized reply is invalid',
  { timeout: 5_000 },
  async () => {
    await world.connect(zk)
    const get = zk.get('/a')
    await world.settle()
    const length = '7fff0000'
    const xid = '00000001'
    const zxidOutOfRange = '7fffffffffffffff'
    world.lastLink.receive(Buffer.from(`${length}${xid}${zxidOutOfRange}${'00'.repeat(12)}`, 'hex'))
    await world.advance(100)
    await world.accept()
    const [again] = world.lastLink.requests()
    world.lastLink.reply(again.xid, { body: dataBody('x') })
    assert.equal(await get, 'x')
  },
)

it('no bytes from a peer cause an exception in the socket handler, and the client goes on', async () => {
  const bytes = fc.oneof(
    fc.uint8Array({ minLength: 1, maxLength: 200 }),
    fc.uint8Array({ maxLength: 60 }).map((body) => frame(body)),
    fc.constant(new TextEncoder().encode('HTTP/1.1 400 Bad Request\r\n\r\n')),
    fc.constant(new Uint8Array([0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x28])),
  )
  // Random bytes can grant a session timeout of days, which lasts until the client closes.
  const welcome = encode(connectResponse, {
    protocolVersion: 0,
    timeOut: 0x1000_0000,
    sessionId: 1n as SessionId,
    passwd: null,
    readOnly: false,
  })
  await fc.assert(
    fc.asyncProperty(fc.boolean(), fc.array(bytes, { maxLength: 4 }), async (isLinked, chunks) => {
      world = new FakeWorld()
      zk = new ZooKeeper('a', { timeout, onExpired: 'end' }, world)
      const get = zk.get('/a').then(
        () => undefined,
        ({ code }: ZooKeeperError) => code,
      )
      if (isLinked) await world.connect(zk)
      else world.lastLink.open()
      await world.settle()
      for (const chunk of chunks)
        if (!world.lastLink.isClosed && world.links.length === 1) world.lastLink.receive(chunk)
      await world.settle()
      await world.advance(timeout * 3)
      assert.ok(zk.state === 'expired' || zk.state === 'idle' || zk.state === 'connected')
      const closed = zk.close({ deadlineMs: 1 })
      await world.advance(1)
      await closed
      await get
      assert.equal(world.alarmCount, 0)
    }),
    { seed: 1, numRuns: 300, examples: [[false, [frame(welcome)]]] },
  )
})

it('a session expires during a partition, without a reply from any server', async () => {
  await world.connect(zk)
  const states: string[] = []
  zk.on('state', ({ state }) => states.push(state))
  // From now on nothing comes in, and no dial is answered.
  await world.advance((timeout * 4) / 3 + 1)
  assert.deepEqual(states, ['disconnected', 'expired'])
})

it('calls fail while the ensemble is down, and the client recovers when it is back', async () => {
  const get = zk.get('/a').catch(({ code }: ZooKeeperError) => code)
  await world.advance((timeout * 4) / 3 + 1)
  assert.equal(await get, 'ConnectionLoss')
  const again = zk.get('/a')
  await world.accept()
  world.lastLink.reply(world.lastLink.requests()[0].xid, { body: dataBody('x') })
  assert.equal(await again, 'x')
})

it('each call settles once despite reconnections and duplicate socket events and throw nothing', async () => {
  const settled: number[] = []
  for (let round = 0; round < 20; round++) {
    const settle = (): void => void settled.push(round)
    zk.get('/a').then(settle, settle)
    if (zk.state !== 'connected') world.lastLink.accept()
    await world.settle()
    // The event is reported twice, as on some platforms.
    world.lastLink.break(new Error('reset'))
    world.lastLink.break(new Error('reset again'))
    await world.advance(1_000)
  }
  await world.accept()
  for (const { xid } of world.lastLink.requests())
    world.lastLink.reply(xid, { body: dataBody('x') })
  await world.settle()
  assert.deepEqual(
    settled.toSorted((a, b) => a - b),
    Array.from({ length: 20 }, (_, round) => round),
  )
  assert.equal(zk.state, 'connected')
})

it('a watch without readers is removed from the server', async () => {
  await world.connect(zk)
  const changes = zk.watch('/a')
  await world.replyToNext({ body: new Uint8Array(4) })
  const left = changes.return()
  const [removal] = await world.sentRequests()
  assert.equal(removal.type, OpCode.removeWatches)
  world.lastLink.reply(removal.xid)
  await left
})

it('a watch that was abandoned before the server had set it is taken from the server, too', async () => {
  await world.connect(zk)
  const changes = zk.watch('/a')
  const [addition] = await world.sentRequests()
  await changes.return()
  await world.reply(addition.xid, { body: new Uint8Array(4) })
  assert.deepEqual(typesOf(world.lastLink.requests()), [OpCode.removeWatches])
})

it('a watch is left at once when the connection is lost with it, however long no server is there', async () => {
  await world.connect(zk)
  const changes = zk.watch('/a')
  await world.replyToNext({ body: new Uint8Array(4) })
  let isLeft = false
  const left = changes.return().then(() => (isLeft = true))
  await world.settle()
  world.lastLink.break()
  await world.settle()
  assert.ok(isLeft)
  await left
  await world.advance(100)
  await world.accept()
  assert.deepEqual(world.lastLink.requests(), [], 'the server has forgotten it, too')
})

it('the package installs without scripts or a compiler', async () => {
  const own = ['client', 'protocol', 'gssapi']
  for (const name of own) {
    const path = new URL(`../../${name}/package.json`, import.meta.url)
    const manifest = JSON.parse(await readFile(path, 'utf8')) as {
      readonly scripts?: object
      readonly dependencies?: object
      readonly optionalDependencies?: object
      readonly peerDependencies?: object
      readonly peerDependenciesMeta?: Record<string, { readonly optional?: boolean }>
      readonly gypfile?: boolean
    }
    const { scripts = {}, peerDependencies = {}, gypfile = false } = manifest
    const installing = Object.keys(scripts).filter((script) => /install|prepare/.test(script))
    assert.deepEqual([installing, gypfile], [[], false])
    // npm installs all of these. It leaves out only the optional peers.
    const installed = [
      ...Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies }),
      ...Object.keys(peerDependencies).filter(
        (peer) => manifest.peerDependenciesMeta?.[peer]?.optional !== true,
      ),
    ]
    const foreign = installed.filter((one) => !own.includes(one.replace('@quorate/', '')))
    // The package bundles these, so they must be plain JavaScript.
    for (const library of foreign) {
      const location = new URL(`../../../node_modules/${library}/package.json`, import.meta.url)
      const bundled = JSON.parse(await readFile(location, 'utf8')) as typeof manifest
      assert.deepEqual(
        [
          bundled.gypfile,
          Object.keys({ ...bundled.dependencies, ...bundled.optionalDependencies }),
        ],
        [undefined, []],
        library,
      )
    }
  }
})

it('server restarts do not leak connections', async () => {
  await world.connect(zk)
  for (let restart = 0; restart < 20; restart++) {
    await world.dropConnection(timeout / 10)
    await world.accept()
    const open = world.links.filter(({ isClosed }) => !isClosed)
    assert.deepEqual(open, [world.lastLink])
  }
})

/** Counts the dials in one minute to a server that behaves as given and then closes the connection. */
async function dialsInMinute(meet: () => void): Promise<number> {
  zk.connect()
  for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += 10) {
    if (!world.lastLink.isClosed) {
      meet()
      world.lastLink.break()
    }
    await world.advance(10)
  }
  return world.links.length
}

it('a server that closes every connection is retried with backoff', async () => {
  const count = await dialsInMinute(() => void world.lastLink.open())
  assert.ok(count > 10 && count < 200, `it dialled ${count} times`)
})

it('so is one that takes the session each time before it closes the connection', async () => {
  const count = await dialsInMinute(() => void world.lastLink.accept())
  assert.ok(count > 10 && count < 200, `it dialled ${count} times`)
})
