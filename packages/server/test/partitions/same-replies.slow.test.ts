/** Sends the same requests to an unpartitioned and a partitioned server, and compares what they answer. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { openAcl, Perms } from '@quorate/protocol/client/acl'
import {
  addWatchRequest,
  authPacket,
  createRequest,
  getEphemeralsRequest,
  pathRecord,
  pathVersionRequest,
  pathWatchRequest,
  setAclRequest,
  setDataRequest,
  watchTypeRequest,
} from '@quorate/protocol/client/client-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { multiRequest } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Codec, encode } from '@quorate/protocol/jute/codec'
import * as fc from 'fast-check'
import type { RunningServer } from '../../src/lifecycle/running-server.ts'
import { startServer } from '../../src/lifecycle/start-server.ts'
import { thisMachine } from '../../src/machine.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { create, placed } from './placed-units.ts'
import { standaloneConfig, temporaryDirectory, untilClosed } from '../server-fixture.ts'
import * as keeper from '../../../replica/test/keeper/keeper-fixture.ts'
import { RawSession } from '../../../../harness/raw-session.ts'

type Request = readonly [type: number, body: Uint8Array]

const rawBytes: Codec<Uint8Array> = {
  encode: (writer, bytes) => writer.writeBytes(bytes),
  decode: (reader) => reader.bytes,
}
/** The replies that contain neither a Stat nor a list in no particular order. */
const exactTypes = new Set<number>([
  OpCode.create,
  OpCode.getAllChildrenNumber,
  OpCode.sync,
  OpCode.whoAmI,
])
const privateAcl = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
const login: Request = [
  OpCode.auth,
  encode(authPacket, { type: 0, scheme: 'digest', auth: Buffer.from('a:b') }),
]

function requestsBelow(parent: string): fc.Arbitrary<Request> {
  const names = [
    '',
    '/a',
    '/a',
    '/a/x',
    '/a/x',
    '/a/x/y',
    '/b',
    '/b/x',
    '/c',
    '/c/x',
    '/a/',
    '/a//x',
  ]
  const path = fc.constantFrom(...names).map((name) => parent + name)
  const version = fc.constantFrom(-1, -1, 0, 5)
  const data = fc.constant(null)
  const acl = fc.constantFrom(openAcl, openAcl, privateAcl)
  const request = <Body>(type: number, codec: Codec<Body>, body: fc.Arbitrary<Body>) =>
    body.map((value): Request => [type, encode(codec, value)])
  const inUnit = fc.constantFrom('/a', '/a/x', '/a/z').map((name) => parent + name)
  const write = fc.oneof(
    fc.record({ type: fc.constant(OpCode.delete), path: inUnit, version }),
    fc.record({ type: fc.constant(OpCode.create), path: inUnit, data, acl, flags: fc.constant(0) }),
  )
  const read = fc.record({
    type: fc.constantFrom(OpCode.getData, OpCode.getChildren),
    path,
    watch: fc.boolean(),
  })
  const valid = fc.oneof(
    {
      weight: 4,
      arbitrary: request(
        OpCode.create,
        createRequest,
        fc.record({ path, data, acl, flags: fc.nat(3) }),
      ),
    },
    {
      weight: 2,
      arbitrary: request(OpCode.delete, pathVersionRequest, fc.record({ path, version })),
    },
    {
      weight: 2,
      arbitrary: request(OpCode.setData, setDataRequest, fc.record({ path, data, version })),
    },
    request(OpCode.setACL, setAclRequest, fc.record({ path: inUnit, acl, version })),
    request(OpCode.multi, multiRequest, fc.array(write, { maxLength: 3 })),
    request(OpCode.multiRead, multiRequest, fc.array(read, { maxLength: 4 })),
    ...[OpCode.getData, OpCode.exists, OpCode.getChildren2].map((type) =>
      request(type, pathWatchRequest, fc.record({ path, watch: fc.boolean() })),
    ),
    ...[OpCode.getACL, OpCode.getAllChildrenNumber, OpCode.sync].map((type) =>
      request(type, pathRecord, fc.record({ path })),
    ),
    request(OpCode.getEphemerals, getEphemeralsRequest, fc.record({ prefixPath: path })),
    request(OpCode.addWatch, addWatchRequest, fc.record({ path, mode: fc.nat(2) })),
    ...[OpCode.checkWatches, OpCode.removeWatches].map((type) =>
      request(type, watchTypeRequest, fc.record({ path, type: fc.nat(5) })),
    ),
    fc.constantFrom<Request>(
      login,
      [OpCode.ping, new Uint8Array(0)],
      [OpCode.whoAmI, new Uint8Array(0)],
    ),
  )
  const truncated = fc
    .tuple(valid, fc.integer({ min: 1, max: 12 }))
    .filter(([[type]]) => type !== OpCode.auth)
    .map(([[type, body], cut]): Request => [type, body.subarray(0, -cut)])
  return fc.oneof({ weight: 10, arbitrary: valid }, truncated)
}

/** Keeper's writes within one unit, its top node included, and its reads of any unit. */
function keeperRequestsBelow(parent: string): fc.Arbitrary<Request> {
  const { checkNotExists, checkStat, createIfNotExists, removeRecursive, tryRemove } = keeper
  const paths = (...names: string[]) => fc.constantFrom(...names.map((name) => parent + name))
  const write = fc
    .tuple(
      fc.constantFrom(
        createIfNotExists,
        createIfNotExists,
        checkNotExists,
        checkStat,
        removeRecursive,
        tryRemove,
      ),
      paths('/a', '/a/x', '/a/x', '/a/x/y', '/a/z'),
    )
    .map(([make, path]) => make(path))
  const read = fc.record({
    type: fc.constantFrom(3, 4, 8, 12, 500, 506, 507),
    path: paths('/a', '/a/x', '/b', '/c'),
    filter: fc.nat(2),
    withStats: fc.boolean(),
    withData: fc.boolean(),
  })
  const watched = fc.tuple(read, fc.boolean()).map(([each, watch]) => ({ ...each, watch }))
  return fc.oneof(
    write.map((each): Request => [each.type, encode(keeper.alone, each)]),
    fc
      .array(write, { maxLength: 3 })
      .map((all): Request => [OpCode.multi, encode(multiRequest, all)]),
    watched.map((each): Request => [each.type, encode(keeper.readRecord, each)]),
    fc
      .array(read, { maxLength: 4 })
      .map((all): Request => [OpCode.multiRead, encode(keeper.multiReadRecord, all)]),
  )
}

/** The replies in order, and then the events. Events from different groups have no mutual order. */
async function transcript(server: RunningServer, requests: readonly Request[]): Promise<string[]> {
  const client = await RawSession.open(server.port)
  const replies: string[] = []

  for (const [type, record] of requests) {
    client.send(type as OpCode, rawBytes, record)
    const { xid, err, body } = await client.reply()
    const bytes = Buffer.from(body)
    const content = exactTypes.has(type)
      ? JSON.stringify(bytes.toString('latin1'))
      : `${bytes.length} bytes`
    replies.push(
      `xid ${xid}, type ${type}, error ${err}, ${content}, after ${client.notifications.length} events`,
    )
  }
  client.abandon()
  const events = client.notifications.map((event) => JSON.stringify(event))
  return [...replies, ...events.toSorted()]
}

async function start(lines: string): Promise<RunningServer> {
  const config = standaloneConfig(temporaryDirectory(), `forceSync=no\n${lines}`)
  return await startServer({ config, log: new LineLog(), machine: { ...thisMachine } })
}

describe('a partitioned server', { timeout: 120_000 }, () => {
  let plain: RunningServer
  let partitioned: RunningServer

  before(async () => {
    plain = await start('')
    partitioned = await start('quorate.partitions=/t*/*,/keeper\nquorate.partitions.groups=2')
  })
  after(() => Promise.all([plain.stop(), partitioned.stop()]))

  async function prepare(parent: string): Promise<void> {
    const units = [`${parent}/a`, `${parent}/b`]
    for (const server of [plain, partitioned]) await create(server, parent, ...units)
    await placed(partitioned, units)
  }

  it('answers valid and malformed requests as an unpartitioned server does', async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const requests = fc.sample(requestsBelow(`/t${seed}`), { seed, numRuns: 150, unbiased: true })
      await prepare(`/t${seed}`)
      assert.deepEqual(
        await transcript(partitioned, requests),
        await transcript(plain, requests),
        `seed ${seed}`,
      )
    }
  })

  it('closes the connection after the requests that end it, and performs no later request', async () => {
    const badLogin = encode(authPacket, { type: 0, scheme: 'unknown', auth: null })
    const none = new Uint8Array(0)
    const endings: Request[] = [
      [OpCode.auth, badLogin],
      ...[77, 500, 502, 601, 604, 605, OpCode.closeSession].map((type): Request => [type, none]),
    ]
    await prepare('/t')
    for (const [type, body] of endings) {
      const errors = []
      for (const server of [plain, partitioned]) {
        const client = await RawSession.open(server.port)
        client.send(OpCode.exists, pathWatchRequest, { path: '/t/a', watch: false })
        client.send(type as OpCode, rawBytes, body)
        client.sendCreate('/t/b/late', '')
        await untilClosed(client)
        errors.push([(await client.reply()).err, (await client.reply()).err])
      }
      assert.deepEqual(errors[1], errors[0], `type ${type}`)
    }
    await create(partitioned, '/t/b/late')
  })

  it('keeps Keeper’s operations from the data groups unless the setting is on', async () => {
    await prepare('/t0')
    for (const server of [plain, partitioned]) await create(server, '/keeper')
    await placed(partitioned, ['/keeper'])
    const requests: Request[] = [
      [OpCode.getData, encode(pathWatchRequest, { path: '/keeper/api_version', watch: false })],
      [OpCode.multi, encode(multiRequest, [keeper.createIfNotExists('/t0/a/x')])],
      [OpCode.multiRead, encode(keeper.multiReadRecord, [{ type: 500, path: '/t0/a' }])],
    ]
    assert.deepEqual(await transcript(partitioned, requests), await transcript(plain, requests))
  })
})

describe('a partitioned server with quorate.keeperApi', { timeout: 120_000 }, () => {
  const flags = { path: '/keeper/feature_flags', watch: false }
  let plain: RunningServer
  let partitioned: RunningServer

  before(async () => {
    plain = await start('quorate.keeperApi=true')
    partitioned = await start(
      'quorate.keeperApi=true\nquorate.partitions=/t*/*\nquorate.partitions.groups=2',
    )
  })
  after(() => Promise.all([plain.stop(), partitioned.stop()]))

  it('answers within the units as an unpartitioned server does, before and after the client has read the flags', async () => {
    for (let seed = 1; seed <= 4; seed++) {
      const units = [`/t${seed}/a`, `/t${seed}/b`]
      for (const server of [plain, partitioned]) await create(server, `/t${seed}`, ...units)
      await placed(partitioned, units)
      const requests = fc.sample(keeperRequestsBelow(`/t${seed}`), {
        seed,
        numRuns: 80,
        unbiased: true,
      })
      requests.splice(10 * seed, 0, [OpCode.getData, encode(pathWatchRequest, flags)])
      assert.deepEqual(
        await transcript(partitioned, requests),
        await transcript(plain, requests),
        `seed ${seed}`,
      )
    }
  })

  it('answers a batch of 10,000 reads above jute.maxbuffer, in one unit and across units', async () => {
    const units = ['/tb/a', '/tb/b'].map((path) => path.padEnd(130, 'x'))
    await create(partitioned, '/tb', ...units)
    await placed(partitioned, units)
    await using client = await RawSession.open(partitioned.port)
    await client.call(OpCode.getData, pathWatchRequest, flags)
    const data = new Uint8Array(1_800)
    for (const path of units)
      await client.call(OpCode.setData, setDataRequest, { path, data, version: -1 })
    for (const last of units) {
      const paths = [...Array.from({ length: 9_999 }, () => units[0]), last]
      const reads = paths.map((path) => ({ type: OpCode.getData, path }))
      const { err, body } = await client.call(OpCode.multiRead, keeper.multiReadRecord, reads)
      assert.deepEqual([err, body.length], [ErrorCode.Ok, 10_000 * (81 + data.length) + 9])
    }
  })

  it('applies a multi above jute.maxbuffer, and refuses a longer one without closing', async () => {
    await create(partitioned, '/tm', '/tm/a')
    await placed(partitioned, ['/tm/a'])
    await using client = await RawSession.open(partitioned.port)
    await client.get('/tm/a')
    await client.call(OpCode.getData, pathWatchRequest, flags)
    const data = new Uint8Array(100_000)
    for (const [length, expected] of [
      [200, ErrorCode.BadArguments],
      [17, ErrorCode.Ok],
    ]) {
      const rows = Array.from({ length }, (_, i) =>
        keeper.createIfNotExists(`/tm/a/${i}`, { data }),
      )
      assert.equal((await client.call(OpCode.multi, multiRequest, rows)).err, expected)
    }
    assert.equal((await client.get('/tm/a/16')).toString().length, data.length)
  })

  it('neither advertises nor performs what would span units', async () => {
    await create(partitioned, '/t', '/t/a', '/other')
    await placed(partitioned, ['/t/a'])
    await using client = await RawSession.open(partitioned.port)
    const { body } = await client.call(OpCode.getData, pathWatchRequest, flags)
    assert.deepEqual([...body.subarray(4, 6)], [0xe3, 0xcc])
    for (const [path, expected] of [
      ['/t', ErrorCode.Unimplemented],
      ['/other', ErrorCode.Ok],
    ] as const) {
      for (const type of [OpCode.listWithData, OpCode.listRecursive]) {
        const { err } = await client.call(type, keeper.readRecord, { type, path, withData: true })
        assert.equal(err, expected)
      }
      const { err } = await client.call(
        OpCode.removeRecursive,
        keeper.alone,
        keeper.removeRecursive(path),
      )
      assert.equal(err, expected)
    }
    assert.equal(await client.get('/t/a'), '/t/a')
  })
})
