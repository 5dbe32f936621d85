import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { getChildren2Response } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { listWithDataResponse } from '@quorate/protocol/client/keeper-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { stat } from '@quorate/protocol/client/stat'
import { EventType } from '@quorate/protocol/client/watch-event'
import { decode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { coldServer, createAll, numbered } from '../cold/held-store.ts'
import {
  create,
  exists,
  joined,
  setData,
  takeEvents,
  type TestClient,
  TestReplica,
} from '../replica-fixture.ts'
import {
  askRead,
  multiReadRecord,
  nameOf,
  namesOf,
  type Read,
  readFlags,
  readRecord,
  sample,
} from './keeper-fixture.ts'

const { filteredList, listWithData, listRecursive } = OpCode
const both = { withStats: true, withData: true }

/** The read, and its error or the names in its result. */
const cases: readonly (readonly [Read, string | readonly string[]])[] = [
  [{ type: filteredList, path: '/a' }, ['b', 'e']],
  [{ type: filteredList, path: '/a', filter: 1 }, ['b']],
  [{ type: filteredList, path: '/a', filter: 2 }, ['e']],
  [{ type: filteredList, path: '/a', filter: 3 }, 'BadArguments'],
  [{ type: filteredList, path: '/a', filter: -1 }, 'BadArguments'],
  [{ type: filteredList, path: '/none' }, 'NoNode'],
  [{ type: filteredList, path: '/locked' }, 'NoAuth'],
  [{ type: filteredList, path: '/mixed' }, ['kept', 'secret']],
  [{ type: filteredList, path: '/mixed', filter: 1 }, 'NoAuth'],
  [{ type: filteredList, path: '/mixed', filter: 2 }, []],
  [{ type: filteredList, path: '/keeper' }, ['api_version', 'feature_flags']],
  [{ type: filteredList, path: '/keeper/availability_zone' }, 'NoNode'],

  [{ type: listWithData, path: '/a', ...both }, ['b', 'e']],
  [{ type: listWithData, path: '/a', filter: 2, ...both }, ['e']],
  [{ type: listWithData, path: '/v', ...both }, []],
  [{ type: listWithData, path: '/none', ...both }, 'NoNode'],
  [{ type: listWithData, path: '/locked' }, 'NoAuth'],
  [{ type: listWithData, path: '/mixed' }, ['kept', 'secret']],
  [{ type: listWithData, path: '/mixed', withStats: true }, 'NoAuth'],
  [{ type: listWithData, path: '/mixed', withData: true }, 'NoAuth'],
  [{ type: listWithData, path: '/keeper', ...both }, ['api_version', 'feature_flags']],

  [{ type: listRecursive, path: '/a', limit: -1 }, ['/a/b', '/a/b/c', '/a/e']],
  [{ type: listRecursive, path: '/a', limit: 2 }, ['/a/b', '/a/e']],
  [{ type: listRecursive, path: '/a', limit: 0 }, []],
  [{ type: listRecursive, path: '/mixed' }, ['/mixed/kept']],
  [{ type: listRecursive, path: '/none' }, 'NoNode'],
  [{ type: listRecursive, path: '/locked' }, 'NoAuth'],
  [{ type: listRecursive, path: '/keeper', limit: 1 }, ['/keeper/feature_flags']],

  [{ type: OpCode.getChildren2, path: '/a' }, ['b', 'e']],
  [{ type: OpCode.getChildren, path: '/keeper' }, ['api_version', 'feature_flags']],
  [{ type: OpCode.getData, path: '/none' }, 'NoNode'],
  [{ type: OpCode.exists, path: '/none' }, 'NoNode'],
  [{ type: OpCode.exists, path: '/locked' }, 'NoAuth'],
]

function header(type: number, isDone: boolean, err: number): Uint8Array {
  const bytes = Buffer.alloc(9)
  bytes.writeInt32BE(type, 0)
  bytes.writeUInt8(Number(isDone), 4)
  bytes.writeInt32BE(err, 5)
  return bytes
}

for (const store of ['memory', 'stored'] as const)
  describe(store, () => {
    for (const [read, expected] of cases)
      test(`${JSON.stringify(read)}, alone and in both encodings of a multiRead`, () => {
        const { world, client: stock } = sample(store)
        const single = askRead(stock, read)
        const { err, body } = single
        assert.deepEqual(err === 0 ? namesOf(single).toSorted() : nameOf(err), expected)

        const keeper = world.connectedClient()
        readFlags(keeper)
        const last = [header(3, false, 0), exists(stock, '/v').body, header(-1, true, -1)]
        const reads = [read, { type: OpCode.exists, path: '/v' }]
        const inKeepers = joined(header(read.type, false, err), body, ...last)
        const failed = header(-1, false, err)
        const inZooKeepers = err === 0 ? inKeepers : joined(failed, failed.subarray(5), ...last)
        assert.deepEqual(keeper.ask(OpCode.multiRead, multiReadRecord, reads).body, inKeepers)
        assert.deepEqual(stock.ask(OpCode.multiRead, multiReadRecord, reads).body, inZooKeepers)
      })

    test('Stats and data follow the order of the names, and are empty unless requested', () => {
      const { client } = sample(store)
      const statOf = (path: string) => decode(stat, exists(client, path).body)
      for (const withStats of [false, true])
        for (const withData of [false, true]) {
          const reader = new JuteReader(
            askRead(client, { type: listWithData, path: '/a', withStats, withData }).body,
          )
          const listed = listWithDataResponse.decode(reader)
          const paths = listed.children.map((name) => `/a/${name}`)
          assert.equal(reader.remaining, 0)
          assert.deepEqual(listed.stat, statOf('/a'))
          assert.deepEqual(listed.stats, withStats ? paths.map(statOf) : [])
          const values = listed.values.map((value) => utf8Decode(value!, 0, value!.length))
          assert.deepEqual(values, withData ? paths : [])
        }
      const { body } = askRead(client, { type: filteredList, path: '/a', filter: 1 })
      assert.deepEqual(decode(getChildren2Response, body), { children: ['b'], stat: statOf('/a') })
    })
  })

test('children of the root are listed by name, and recursively by path', () => {
  const client = new TestReplica({ keeperApi: true }).connectedClient()
  assert.deepEqual(namesOf(askRead(client, { type: filteredList, path: '/', filter: 1 })), [
    'zookeeper',
  ])
  assert.deepEqual(namesOf(askRead(client, { type: listRecursive, path: '/', limit: 1 })), [
    '/zookeeper',
  ])
})

test('listings set child watches, and a multiRead sets watches only for a client that has read the flags', () => {
  const { world, client } = sample('memory')
  const [single, keeper, stock, own] = [1, 2, 3, 4].map(() => world.client())
  for (const each of [single, keeper, stock]) each.connect()
  own.connect({ capabilities: Capability.keeperApi })
  for (const each of [keeper, own]) readFlags(each)
  const reads = [
    { type: filteredList, path: '/a', filter: 2 },
    { type: listWithData, path: '/a/b', ...both },
    { type: OpCode.exists, path: '/none' },
    { type: OpCode.getData, path: '/v' },
    { type: OpCode.getData, path: '/missing' },
  ].map((read) => ({ ...read, watch: true }))
  for (const read of reads) askRead(single, read)
  for (const each of [keeper, stock, own]) each.ask(OpCode.multiRead, multiReadRecord, reads)
  for (const path of ['/a/new', '/a/b/new', '/none', '/missing']) create(client, path)
  setData(client, '/v', 'two')
  const expected = [
    `${EventType.nodeChildrenChanged} /a`,
    `${EventType.nodeChildrenChanged} /a/b`,
    `${EventType.nodeCreated} /none`,
    `${EventType.nodeDataChanged} /v`,
  ]
  assert.deepEqual([single, keeper, stock, own].map(takeEvents), [expected, expected, [], []])
})

test('a listing with data has the size limit of a multiRead, which is higher for ClickHouse', () => {
  const { world, client } = sample('memory')
  createAll(client, numbered('/v/', 17), { data: new Uint8Array(1_000_000) })
  const read = { type: listWithData, path: '/v', withData: true }
  assert.equal(askRead(client, read).err, ErrorCode.SystemError)
  assert.equal(client.ask(OpCode.multiRead, multiReadRecord, [read]).err, ErrorCode.SystemError)
  const keeper = world.connectedClient()
  readFlags(keeper)
  assert.equal(namesOf(askRead(keeper, read)).length, 17)
  const eight = Array.from({ length: 8 }, () => read)
  assert.equal(keeper.ask(OpCode.multiRead, multiReadRecord, eight).err, ErrorCode.SystemError)
})

test('the scans of one request visit at most 16,384 nodes of a stored tree, however little they return', () => {
  const paths = ['/p', ...numbered('/p/', 128)]
  const { world, release } = coldServer((it) => createAll(it, paths), { keeperApi: true })
  release()
  const client = world.connectedClient()
  const errorOf = (count: number, filter: number): number => {
    const reads = Array.from({ length: count }, () => ({ type: filteredList, path: '/p', filter }))
    return client.ask(OpCode.multiRead, multiReadRecord, reads).err
  }
  assert.deepEqual(
    [errorOf(128, 2), errorOf(129, 2), errorOf(129, 0)],
    [0, ErrorCode.SystemError, 0],
  )
})

test('filtered lists that visit many children and return none take turns with other reads', () => {
  const world = new TestReplica({ keeperApi: true })
  const other = world.connectedClient()
  createAll(other, ['/p', ...numbered('/p/', 2_000)])
  const reads = Array.from({ length: 20 }, () => ({ type: filteredList, path: '/p', filter: 2 }))
  const clients = Array.from({ length: 10 }, () => world.connectedClient())
  const receive = (client: TestClient, frame: Uint8Array): void =>
    world.replica.serveInput(client.connection, frame, 0, frame.length)
  for (const client of clients)
    receive(client, client.frame(OpCode.multiRead, multiReadRecord, reads))

  const errors: number[] = []
  for (let iteration = 0; iteration < 50; iteration++) {
    receive(other, other.frame(OpCode.exists, readRecord, { type: OpCode.exists, path: '/p' }))
    assert.deepEqual(other.takeErrors(), [ErrorCode.Ok])
    const answered = clients.flatMap((client) => client.takeErrors())
    assert.ok(answered.length <= 2, `${answered.length} multiReads in iteration ${iteration}`)
    errors.push(...answered)
    world.replica.turnEnded()
  }
  assert.deepEqual(
    errors,
    clients.map(() => ErrorCode.Ok),
  )
})

test('a truncated record is a MarshallingError', () => {
  const { client } = sample('memory')
  for (const type of [filteredList, listWithData, listRecursive]) {
    const frame = client.frame(type, readRecord, { type, path: '/keeper' }).subarray(4)
    for (let length = 8; length < frame.length; length++) {
      client.sendFrame(frame.subarray(0, length))
      assert.deepEqual(client.takeErrors(), [ErrorCode.MarshallingError])
    }
  }
})
