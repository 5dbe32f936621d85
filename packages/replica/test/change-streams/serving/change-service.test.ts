import assert from 'node:assert/strict'
import { describe, test, type TestContext } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import {
  changePage,
  ChangeScope,
  changesRequest,
  ChangeStatus,
  historyRequest,
} from '@quorate/protocol/client/change-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode } from '@quorate/protocol/jute/codec'
import { WriterSearch } from '../../../src/change-streams/peers/writer-search.ts'
import { encodeCursor, readCursor } from '../../../src/change-streams/serving/cursor.ts'
import { IdleStreams } from '../../../src/change-streams/serving/idle-streams.ts'
import { ReadScheduler } from '../../../src/change-streams/serving/read-scheduler.ts'
import { createFrame, joined, noRecord, ping, setData } from '../../replica-fixture.ts'
import {
  caughtUp,
  closes,
  createOp,
  lineOf,
  multi,
  pending,
  put,
  type Scene,
  scene,
  StreamClient,
  waitingCount,
  waits,
} from './stream-fixture.ts'

describe('a request', () => {
  test('is an unknown operation without the capability, which needs a journal', () => {
    const { leader, owner } = scene()
    const stock = leader.connectedClient()
    const { err } = stock.ask(OpCode.readChanges, changesRequest, owner.request())
    assert.deepEqual([err, stock.isClosed], [ErrorCode.Unimplemented, true])
    assert.equal(owner.client.connection.capabilities, Capability.changes)
    const { client } = scene({ journal: { bytesMax: 0 } }).owner
    assert.equal(client.connection.capabilities, 0)
    const request = { path: '/app', before: null, limit: 1 }
    assert.equal(
      client.ask(OpCode.getHistory, historyRequest, request).err,
      ErrorCode.Unimplemented,
    )
  })

  test('needs the authentication that the server requires', () => {
    const { leader } = scene({ replica: { enforceAuthSchemes: ['digest'] } })
    const one = new StreamClient(leader)
    const two = new StreamClient(leader)
    const request = { path: '/app', before: null, limit: 1 }
    for (const { err } of [
      one.client.ask(OpCode.readChanges, changesRequest, one.request()),
      two.client.ask(OpCode.getHistory, historyRequest, request),
    ])
      assert.equal(err, ErrorCode.SessionClosedRequireSaslAuth)
  })

  test('that is malformed gets an error, and the connection stays open', () => {
    const { owner, writer } = scene()
    for (const bad of [{ path: 'app' }, { path: '/app/' }, { scope: 3 }, { scope: -1 }]) {
      const { err } = writer.ask(OpCode.readChanges, changesRequest, owner.request(bad))
      assert.equal(err, ErrorCode.BadArguments)
    }
    for (const type of [OpCode.readChanges, OpCode.getHistory])
      assert.equal(writer.ask(type, noRecord, {}).err, ErrorCode.MarshallingError)
    const request = { path: '/app', before: null, limit: 0 }
    assert.equal(writer.ask(OpCode.getHistory, historyRequest, request).err, ErrorCode.BadArguments)
    for (const [cursor, status] of [
      [new Uint8Array(0), ChangeStatus.invalid],
      [Uint8Array.of(1, 2, 3), ChangeStatus.invalid],
      [Uint8Array.of(2), ChangeStatus.foreign],
    ] as const) {
      assert.equal(owner.page({ cursor }).status, status)
      assert.equal(owner.historyPage('/app', cursor).status, status)
    }
  })

  test("sees the connection's earlier writes and not its later ones, with a local session", () => {
    const { followers } = scene({ count: 3, replica: { localSessionsEnabled: true } })
    const reader = new StreamClient(followers[0]).open()
    const { client } = reader
    client.sendRaw(
      joined(
        createFrame(client, '/app/a'),
        client.frame(OpCode.readChanges, changesRequest, reader.request()),
        createFrame(client, '/app/b'),
      ),
    )
    const replies = client.takeReplies()
    assert.deepEqual(
      replies.map(({ xid }) => xid),
      [2, 3, 4],
    )
    assert.deepEqual(decode(changePage, replies[1].body).changes.map(lineOf), ['created /app/a x'])
  })
})

describe('a waiting stream', () => {
  test('gets one push, for its own path, and does not hold up its connection', () => {
    const { leader, writer } = scene()
    const reader = new StreamClient(leader)
    assert.equal(reader.ask({ flags: waits }).flags, pending | caughtUp)
    reader.ask({ flags: waits, streamId: 2, path: '/app', scope: ChangeScope.node })
    ping(reader.client)
    put(writer, '/other')
    assert.deepEqual(reader.pushes(), [])
    put(writer, '/app/a')
    put(writer, '/app/b')
    assert.deepEqual(
      reader.pushes().map(({ streamId, xid, page }) => [streamId, xid, page.changes.map(lineOf)]),
      [[1, 1, ['created /app/a x']]],
    )
    assert.deepEqual(reader.lines(), ['created /app/b x'])
    assert.deepEqual(
      [waitingCount(leader), leader.member.inspection.counters()['changes_delivered']],
      [1, 2],
    )
  })

  test('is woken by any change of a transaction', () => {
    const { leader, writer } = scene()
    const paths = ['/app/first', '/app/middle', '/app/last']
    const readers = paths.map((path) => new StreamClient(leader, { path }))
    for (const reader of readers) reader.ask({ flags: waits })
    multi(
      writer,
      paths.map((path) => createOp(path)),
    )
    assert.deepEqual(
      readers.map((reader) => reader.pushes().flatMap(({ page }) => page.changes.map(lineOf))),
      paths.map((path) => [`created ${path} x`]),
    )
  })

  test('gets a progress cursor, which never overtakes a change', () => {
    const { leader, writer } = scene({ limits: { progressMs: 300 } })
    const reader = new StreamClient(leader)
    reader.ask({ flags: waits })
    put(writer, '/other')
    const progress = reader.nextPush()
    assert.deepEqual([progress.changes, progress.zxid], [[], leader.member.lastZxid])
    reader.ask({ flags: waits })
    reader.client.connection.flow.beginBacklog()
    leader.world.run(500)
    put(writer, '/app/a')
    reader.client.drain()
    assert.deepEqual(reader.nextPush().changes.map(lineOf), ['created /app/a x'])
  })

  test("ends with the stream's next request, and with its connection", () => {
    const { leader, writer } = scene()
    const reader = new StreamClient(leader)
    for (const streamId of [1, 1, 2, 3]) reader.ask({ flags: waits, streamId })
    for (const streamId of [2, 9]) reader.ask({ flags: closes, streamId })
    assert.equal(waitingCount(leader), 2)
    leader.member.disconnected(reader.client.connection)
    assert.equal(waitingCount(leader), 0)
    put(writer, '/app/a')
    assert.deepEqual(reader.pushes(), [])
  })

  test('counts against limits, but one client cannot shut out the others', () => {
    const { leader } = scene({ limits: { waitingPerConnection: 12, waitingPerServer: 12 } })
    const admitted = (path: string): number => {
      const reader = new StreamClient(leader, { path, flags: waits })
      const statuses = Array.from({ length: 14 }, (_, streamId) => reader.ask({ streamId }).status)
      return statuses.indexOf(ChangeStatus.tooManyStreams)
    }
    assert.deepEqual(['/app', '/app', `/${'x'.repeat(3_100)}`].map(admitted), [12, 8, 2])
  })

  for (const consensus of consensusNames)
    test(`survives a leader change, and is sent nothing between terms, with ${consensus}`, () => {
      const { world, leader, followers } = scene({
        count: 3,
        consensus,
        limits: { progressMs: 1e6 },
      })
      const reader = new StreamClient(followers[0])
      reader.ask({ flags: waits })
      const { flow } = reader.client.connection
      leader.crash()
      world.runUntil(
        () => flow.isHeld || followers.some(({ member }) => member.state === 'leading'),
      )
      assert.deepEqual(reader.pushes(), [])
      put(world.establish().connectedClient(), '/app/a')
      assert.deepEqual(reader.nextPush().changes.map(lineOf), ['created /app/a x'])
    })
})

describe('a cursor that is ahead of the server', () => {
  test('is looked at again in the next term if the leader fails during the sync', () => {
    const { world, leader, followers, owner, writer } = scene({ count: 3 })
    const reader = new StreamClient(followers[0])
    world.block(leader, followers[0])
    put(writer, '/app/a')
    assert.equal(reader.ask({ cursor: owner.open().cursor }).flags, pending)
    leader.crash()
    const { status, flags, changes } = reader.nextPush()
    assert.deepEqual([status, flags, changes], [ChangeStatus.ok, caughtUp, []])
  })

  test('waits for the position, and never returns older changes', () => {
    const { world, leader, followers, owner, writer } = scene({ count: 3 })
    const reader = new StreamClient(followers[0])
    const heal = world.block(leader, followers[0])
    put(writer, '/app/a')
    assert.equal(reader.ask({ cursor: owner.open().cursor }).flags, pending)
    put(writer, '/app/b')
    ping(reader.client)
    heal()
    assert.deepEqual(reader.nextPush().changes.map(lineOf), ['created /app/b x'])
  })

  test('is foreign if the leader lacks it too, as is one with another digest', () => {
    const { followers, owner } = scene({ count: 3 })
    const reader = new StreamClient(followers[0])
    const cursor = readCursor(owner.open().cursor!)!
    for (const change of [
      { zxid: cursor.zxid + 9 },
      { index: 1 },
      { digestLow: ~cursor.digestLow },
    ]) {
      const { status } = reader.page({ cursor: encodeCursor({ ...cursor, ...change }) })
      assert.equal(status, ChangeStatus.foreign)
    }
  })
})

describe('a slow or greedy reader', () => {
  test('has no page built while it does not read, and then misses nothing', () => {
    const { leader, writer } = scene({ replica: { queuedReplyBytesMax: 5_000 } })
    const reader = new StreamClient(leader).open()
    for (let streamId = 0; streamId < 40; streamId++) reader.ask({ flags: waits, streamId })
    reader.client.isStuck = true
    setData(writer, '/app', 'x'.repeat(100_000))
    assert.ok(reader.client.queuedBytes < 1_300_000)
    ping(writer)
    reader.client.drain()
    leader.world.run(10)
    assert.deepEqual(
      reader.pushes().map(({ page }) => page.changes.length),
      Array(40).fill(1),
    )
  })

  test('takes turns with the others once the budget of an iteration is spent', () => {
    const { world, leader, writer } = scene({ limits: { turnBytes: 1 } })
    const greedy = new StreamClient(leader)
    const modest = new StreamClient(leader)
    const { cursor } = greedy.open()
    put(writer, '/app/a')
    for (let streamId = 0; streamId < 20; streamId++) greedy.askInThisTurn({ cursor, streamId })
    modest.askInThisTurn({ cursor })
    assert.equal(waitingCount(leader), 20)
    for (let turn = 0; turn < 2; turn++) leader.member.turnEnded()
    assert.deepEqual([pushedCount(greedy), pushedCount(modest)], [1, 1])
    world.run(50)
    assert.equal(pushedCount(greedy), 18)
  })

  test('does not make idle streams ask again and again', () => {
    const { world, leader, writer } = scene({ limits: { turnBytes: 1 } })
    const reader = new StreamClient(leader).open()
    for (const streamId of [1, 2, 3]) reader.askInThisTurn({ flags: waits, streamId })
    world.run(50)
    const flags = reader.pushes().map(({ page }) => page.flags)
    assert.deepEqual(flags, [pending | caughtUp, pending | caughtUp])
    reader.ask({ flags: closes, streamId: 2 })
    put(writer, '/app/a')
    world.run(50)
    assert.deepEqual(
      reader.pushes().map(({ streamId, page }) => [streamId, ...page.changes.map(lineOf)]),
      [1, 3].map((streamId) => [streamId, 'created /app/a x']),
    )
  })

  test('pays for the files that are read to refuse its cursors', (t) => {
    const { world, leader, owner, writer } = scene({
      limits: { turnBytes: 100_000 },
      journal: { chunkBytes: 100_000, cacheBytes: 1 },
    })
    const cursors = Array.from({ length: 4 }, () => {
      setData(writer, '/app', 'small')
      const cursor = readCursor(owner.open().cursor!)!
      setData(writer, '/app', 'x'.repeat(100_000))
      return encodeCursor({ ...cursor, digestLow: ~cursor.digestLow })
    })
    world.run(2_000)
    const journal = leader.member.changeJournal!
    const countBefore = journal.status().readChunkCount
    for (const [streamId, cursor] of cursors.entries()) owner.askInThisTurn({ cursor, streamId })
    const readCount = () => journal.status().readChunkCount - countBefore
    assert.equal(readCount(), 0)
    // Each read is charged by itself, and costs the whole budget of an iteration.
    const chargedReads: number[] = []
    t.mock.method(ReadScheduler.prototype, 'charge', (costBytes: number) => {
      if (costBytes >= 100_000) chargedReads.push(readCount())
    })
    world.run(100)
    assert.deepEqual(
      owner.pushes().map(({ page }) => page.status),
      cursors.map(() => ChangeStatus.foreign),
    )
    assert.deepEqual(chargedReads, [1, 2, 3, 4])
  })
})

describe('while the disk stalls', () => {
  const journal = { chunkBytes: 1_000, cacheBytes: 1 }

  test('a new stream gets changes, an older one waits, and a history is put off', (t) => {
    const { world, leader, owner, writer } = scene({ journal })
    owner.open()
    setData(writer, '/app', 'x'.repeat(2_000))
    world.run(4_000)
    const end = stall(t, leader)
    const fresh = new StreamClient(leader).open()
    put(writer, '/app/a')
    assert.equal(fresh.ask().changes.length, 1)
    assert.equal(owner.ask().flags, pending)
    assert.equal(new StreamClient(leader).historyPage('/app').status, ChangeStatus.later)
    end()
    assert.equal(owner.nextPush().changes.length, 2)
  })

  test('searches for writers end without them, and do not queue up', (t) => {
    const { world, leader, owner, writer } = scene({ journal })
    setData(writer, '/app', 'x'.repeat(2_000))
    const changes = owner.historyPage('/app').records.slice(0, 1)
    world.run(4_000)
    const deadlines: (() => void)[] = []
    const after = (_delayMs: number, run: () => void) => {
      deadlines.push(run)
      return { cancel() {} }
    }
    const search = new WriterSearch({
      journal: leader.member.changeJournal!,
      driver: { after },
      linkMembers: () => [],
    })
    const found: boolean[] = []
    const find = () => search.findHere(changes, ([first]) => found.push(first !== undefined))
    const end = stall(t, leader)
    find()
    deadlines[0]()
    find()
    assert.deepEqual(found, [false, false])
    end()
    world.run(4_000)
    find()
    world.run(100)
    assert.deepEqual(found, [false, false, true])
  })

  test('an idle stream misses no change that has left memory before it was scanned', (t) => {
    const { world, leader, writer } = scene({ journal })
    const reader = new StreamClient(leader).open()
    reader.ask({ flags: waits })
    const scan = t.mock.method(IdleStreams.prototype, 'scan', () => {}).mock
    put(writer, '/app/a')
    put(writer, '/other', 'x'.repeat(2_000))
    world.run(2_000)
    const end = stall(t, leader)
    scan.restore()
    put(writer, '/app/b')
    assert.deepEqual(reader.pushes(), [])
    end()
    assert.deepEqual(
      reader.nextPush().changes.map(({ path }) => path),
      ['/app/a', '/app/b'],
    )
  })
})

function pushedCount({ client }: StreamClient): number {
  return client.takeXids().filter((xid) => xid === Xid.changes).length
}

/** Returns a function that ends the stall. */
function stall(t: TestContext, { disk }: Scene['leader']): () => void {
  const held = t.mock.method(
    disk.background,
    'call',
    (..._call: Parameters<typeof disk.background.call>) => {},
  ).mock
  const blocking = t.mock.method(disk, 'openForRead').mock
  return () => {
    assert.equal(blocking.callCount(), 0)
    held.restore()
    for (const call of held.calls) disk.background.call(...call.arguments)
  }
}
