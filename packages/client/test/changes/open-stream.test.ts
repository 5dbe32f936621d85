/** Change streams against a scripted server. A cursor is one byte: the number of the change that it follows. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import {
  ChangeFlag,
  changePage,
  type ChangePage,
  ChangePageFlag,
  type ChangeRecord,
  ChangeRequestFlag,
  ChangeScope,
  changesRequest,
  type ChangesRequest,
  ChangeStatus,
  ChangeType,
  pushedChangePage,
} from '@quorate/protocol/client/change-records'
import { Capability, moveNotice } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { cursorText } from '../../src/changes/cursor-text.ts'
import type { ChangeStream, ZooKeeperOptions } from '../../src/index.ts'
import { setClient, useFakeWorld, world, zk } from '../support/fake-client.ts'
import { type GrantedSession, replyFrame, typesOf } from '../support/fake-world.ts'
import { someStat } from '../support/records.ts'
import { settled } from '../support/settled.ts'

type Request = ChangesRequest & { readonly xid: number }

const { caughtUp, pending, endsListing } = ChangePageFlag
const capable: GrantedSession = {
  capabilities: Capability.changes | Capability.moves,
  outcomes: { writesMax: 256, zxid: 0 },
}
const older: GrantedSession = { ...capable, capabilities: Capability.moves }

useFakeWorld()

async function connect(options: ZooKeeperOptions<'utf8'> = {}, session = capable): Promise<void> {
  setClient('a,b,c', options)
  await world.connect(zk, session)
}

function change(number: number, fields: Partial<ChangeRecord> = {}): ChangeRecord {
  return {
    type: ChangeType.changed,
    flags: ChangeFlag.endsTransaction,
    zxid: number,
    path: '/a',
    value: utf8Encode(String(number)),
    stat: someStat,
    cursorSuffix: Uint8Array.of(number),
    ...fields,
  }
}

function page(end: number, changes: ChangeRecord[], fields: Partial<ChangePage> = {}): ChangePage {
  const cursor = Uint8Array.of(end)
  return { status: 0, flags: caughtUp, zxid: end, cursor, cursorPrefix: null, changes, ...fields }
}

function idle(end: number): ChangePage {
  return page(end, [], { flags: caughtUp | pending })
}

function refusal(status: number): ChangePage {
  return page(0, [], { status, flags: 0, cursor: null })
}

function textOf(number: number): string {
  return cursorText(Uint8Array.of(number))
}

/** The only new request. */
async function requested(): Promise<Request> {
  const requests = (await world.sentRequests()).filter(({ type }) => type !== OpCode.ping)
  assert.deepEqual(typesOf(requests), [OpCode.readChanges])
  return { xid: requests[0].xid, ...requests[0].body(changesRequest) }
}

async function answer(reply: ChangePage): Promise<Request> {
  const request = await requested()
  await world.reply(request.xid, { body: encode(changePage, reply) })
  return request
}

function pushFrame({ streamId, xid }: Request, pushed: ChangePage): Uint8Array {
  const body = encode(pushedChangePage, { streamId, xid, page: pushed })
  return replyFrame(Xid.changes, { zxid: -1, body })
}

async function push(request: Request, pushed: ChangePage): Promise<void> {
  world.lastLink.receive(pushFrame(request, pushed))
  await world.settle()
}

/** Consumes the stream. The list gets each value or else the type, and finally the error's code or `end`. */
function consume(stream: ChangeStream<unknown>): unknown[] {
  const seen: unknown[] = []
  const loop = async (): Promise<void> => {
    for await (const { value, type } of stream) seen.push(value ?? type)
  }
  loop().then(
    () => seen.push('end'),
    ({ code }) => seen.push(code),
  )
  return seen
}

describe('a change stream', () => {
  it('yields decoded changes with paths in its chroot, and cursors that resume after them', async () => {
    await connect()
    const view = zk.chroot('/app', { codec: 'json' })
    const stream = view.changes('/', { recursive: true })
    const changes = [change(1, { path: '/app/x' }), change(2, { type: ChangeType.deleted })]
    const first = await answer(page(3, changes, { cursorPrefix: Uint8Array.of(9) }))
    assert.deepEqual([first.path, first.scope, first.cursor], ['/app', ChangeScope.subtree, null])
    const { type, path, value, stat, zxid, cursor } = (await stream.next()).value!
    assert.deepEqual([type, path, value, stat, zxid], ['changed', '/x', 1, someStat, 1])
    assert.equal(stream.cursor, cursor)
    assert.equal((await stream.next()).value!.value, undefined)
    assert.deepEqual([stream.cursor, stream.zxid], [textOf(3), 3])
    assert.deepEqual((await requested()).cursor, Uint8Array.of(3))
    view.changes('/', { children: true, from: cursor })
    const resumed = await requested()
    assert.deepEqual([resumed.scope, resumed.cursor], [ChangeScope.children, Uint8Array.of(9, 1)])
  })

  it('continues after a value that it cannot decode or may not read', async () => {
    await connect()
    const stream = zk.changes('/a', { codec: 'json' })
    const flags = ChangeFlag.endsTransaction | ChangeFlag.unreadable
    await answer(page(3, [change(1, { value: utf8Encode('{') }), change(2, { flags }), change(3)]))
    assert.deepEqual(
      (await stream.nextBatch())!.map((item) => [
        item.error?.code,
        item.value,
        item.stat,
        item.cursor,
      ]),
      [
        ['InvalidValue', undefined, someStat, textOf(1)],
        ['NoAuth', undefined, undefined, textOf(2)],
        [undefined, 3, someStat, textOf(3)],
      ],
    )
  })

  it('yields a transaction only once it is whole, even if its rest has become unreadable', async () => {
    await connect()
    const stream = zk.changes('/a', { progress: true })
    const seen = consume(stream)
    const part = { flags: 0, zxid: 2 }
    await answer(page(2, [change(1), change(2, part)], { flags: 0, zxid: 1 }))
    await answer(page(3, [change(3, part)], { flags: 0, zxid: 1 }))
    assert.deepEqual([seen, stream.cursor, stream.zxid], [['1'], textOf(1), 1])
    await answer(page(5, [change(4, { zxid: 2 }), change(5, { flags: 0 })], { flags: 0, zxid: 2 }))
    assert.deepEqual(seen, ['1', '2', '3', '4'])
    await answer(idle(6))
    assert.deepEqual(seen, ['1', '2', '3', '4', '5'])
  })

  it('always marks the end of a listing, also of an empty one', async () => {
    await connect()
    const seen = consume(zk.changes('/a', { initial: true }))
    const { flags } = await answer(page(1, [], { flags: caughtUp | endsListing }))
    assert.deepEqual([flags & ChangeRequestFlag.lists, seen], [ChangeRequestFlag.lists, ['ready']])
  })

  it('reads at most two pages ahead of a slow consumer', async () => {
    await connect()
    const stream = zk.changes('/a')
    await answer(page(1, [change(1)]))
    await answer(page(2, [change(2)]))
    await stream.next()
    assert.deepEqual(await world.sentRequests(), [])
    await stream.next()
    assert.deepEqual((await requested()).cursor, Uint8Array.of(2))
  })

  it('reports progress while idle, but never ahead of a change that was not yielded', async () => {
    await connect()
    const stream = zk.changes('/a', { progress: true })
    await push(await answer(idle(1)), page(2, [change(2)]))
    assert.equal((await stream.next()).value!.cursor, textOf(1))
    assert.equal((await stream.next()).value!.type, 'changed')
    await push(await answer(idle(3)), page(4, [change(4)]))
    assert.equal(stream.cursor, textOf(3))
    const seen = consume(stream)
    const request = await answer(idle(5))
    await world.advance(5000)
    await push(request, page(6, []))
    assert.deepEqual([seen, stream.cursor], [['4', 'progress'], textOf(6)])
  })

  it('takes a pushed page that arrives together with its reply', async () => {
    await connect()
    const seen = consume(zk.changes('/a', { from: textOf(1) }))
    const request = await requested()
    const body = encode(changePage, page(-1, [], { flags: pending, cursor: null }))
    world.lastLink.receive(
      replyFrame(request.xid, { body }),
      pushFrame(request, page(2, [change(2)])),
    )
    await world.settle()
    assert.deepEqual([seen, zk.lastZxid], [['2'], 2])
  })

  it('catches up on request, and ignores the stale page of the wait that this replaced', async () => {
    await connect()
    const stream = zk.changes('/a')
    const waited = await answer(idle(1))
    const reached = settled(stream.caughtUp())
    await push(waited, page(2, [change(2)]))
    await answer(page(2, [change(2)]))
    await answer(idle(2))
    await push(waited, page(2, [change(2)]))
    assert.equal((await stream.nextBatch())!.length, 1)
    await world.settle()
    assert.deepEqual(reached, {})
    const seen = consume(stream)
    await world.settle()
    assert.deepEqual([reached, seen], [{ value: undefined }, []])
  })
})

describe('the start of a stream without a cursor', () => {
  it("precedes the client's later writes, even if the first request has to be resent", async () => {
    await connect()
    zk.changes('/a')
    void zk.set('/a', 'x')
    await requested()
    await world.dropConnection(100)
    await world.accept(capable)
    await answer(idle(1))
    assert.deepEqual(typesOf(await world.sentRequests()), [OpCode.setData])
  })

  it('is an error rather than a gap if the server refuses it and a later call has passed', async () => {
    await connect()
    const seen = consume(zk.changes('/a'))
    await world.reply((await requested()).xid, { err: ErrorCode.ThrottledOp })
    await world.advance(100)
    const { xid } = await requested()
    void zk.set('/a', 'x')
    await world.reply(xid, { err: ErrorCode.ThrottledOp })
    await world.advance(100)
    assert.deepEqual(seen, ['ThrottledOp'])
  })

  it('is an error rather than a gap if its request is given up while a later write waits', async () => {
    await connect()
    const seen = consume(zk.changes('/a'))
    zk.set('/a', 'x').catch(() => {})
    for (let losses = 0; losses < 5; losses++) {
      await requested()
      await world.dropConnection(100)
      await world.untilRedialled()
      await world.accept(capable)
    }
    assert.deepEqual(seen, ['ConnectionLoss'])
  })
})

describe('a change stream resumes', () => {
  it('at its own cursor, not at the last zxid seen, after an outage longer than any deadline', async () => {
    await connect({ onExpired: 'renew', deadlineMs: 100 })
    const seen = consume(zk.changes('/a'))
    await answer(idle(1))
    world.lastLink.event(3, '/other', 50)
    await world.dropConnection(150_000)
    await world.untilRedialled()
    await world.accept({ ...capable, id: 2n })
    // The last link only closes the abandoned session.
    world.links.pop()
    assert.deepEqual((await answer(page(2, [change(2)]))).cursor, Uint8Array.of(1))
    assert.deepEqual([seen, zk.sessionId], [['2'], 2n])
  })

  it('after a pause if the server cannot answer yet', async () => {
    await connect()
    const seen = consume(zk.changes('/a', { from: textOf(1) }))
    await answer(refusal(ChangeStatus.later))
    assert.deepEqual(await world.sentRequests(), [])
    await world.advance(100)
    assert.deepEqual((await answer(page(2, [change(2)]))).cursor, Uint8Array.of(1))
    assert.deepEqual(seen, ['2'])
  })

  it('by polling if its server has no space for another wait', async () => {
    await connect()
    const stream = zk.changes('/a')
    await answer(page(1, []))
    const reached = settled(stream.caughtUp())
    await answer(refusal(ChangeStatus.tooManyStreams))
    await world.advance(100)
    assert.equal((await answer(page(2, []))).flags, 0)
    assert.deepEqual([reached, await world.sentRequests()], [{ value: undefined }, []])
    await world.advance(100)
    assert.equal((await requested()).flags, ChangeRequestFlag.waits)
  })

  it('on the new server after a move, and ignores what the old one pushes meanwhile', async () => {
    await connect()
    const seen = consume(zk.changes('/a'))
    const waited = await answer(idle(1))
    const old = world.lastLink
    await world.reply(Xid.move, { zxid: -1, body: encode(moveNotice, { isFinal: true }) })
    old.receive(pushFrame(waited, page(2, [change(2)])))
    await world.accept(capable)
    assert.deepEqual((await answer(page(2, [change(2)]))).cursor, Uint8Array.of(1))
    assert.deepEqual(seen, ['2'])
  })

  it('on an upgraded server during a rolling upgrade, and ends if there is none', async () => {
    await connect()
    const seen = consume(zk.changes('/a'))
    await answer(idle(1))
    await world.dropConnection(100)
    for (const session of [older, older, capable]) await world.accept(session)
    await push(await answer(idle(1)), page(2, [change(2)]))
    await world.dropConnection(100)
    for (let i = 0; i < 4; i++) await world.accept(older)
    assert.deepEqual([seen, zk.state], [['2', 'Unimplemented'], 'connected'])
  })
})

describe('a change stream ends', () => {
  it("with the server's reason, after the changes that it has", async () => {
    for (const [status, code] of [
      [ChangeStatus.expired, 'CursorExpired'],
      [ChangeStatus.foreign, 'CursorForeign'],
      [ChangeStatus.invalid, 'CursorInvalid'],
    ] as const) {
      await connect()
      const stream = zk.changes('/a')
      await answer(page(1, [change(1)]))
      await answer(refusal(status))
      const seen = consume(stream)
      await assert.rejects(stream.caughtUp(), { code, path: '/a' })
      await world.settle()
      assert.deepEqual([seen, stream.cursor], [['1', code], textOf(1)])
    }
  })

  it('without a request if its options are invalid or the server lacks the extension', async () => {
    await connect({}, {})
    const cases: [path: string, options: object, code: string][] = [
      ['a', {}, 'BadArguments'],
      ['/a', { from: null }, 'BadArguments'],
      ['/a', { codec: 'text' }, 'BadArguments'],
      ['/a', { signal: new AbortController() }, 'BadArguments'],
      ['/a', { from: '' }, 'CursorInvalid'],
      ['/a', { signal: AbortSignal.abort() }, 'Aborted'],
      ['/a', {}, 'Unimplemented'],
    ]
    for (const [path, options, code] of cases) {
      const stream = zk.changes(path, options)
      await assert.rejects(stream.opened(), { code })
      await assert.rejects(stream.next(), { code })
    }
    assert.deepEqual(await world.sentRequests(), [])
  })

  it('if a pushed page is larger than replyBytesMax, while other streams go on', async () => {
    await connect({ replyBytesMax: 1000 })
    const other = consume(zk.changes('/b'))
    const waited = await answer(idle(1))
    const seen = consume(zk.changes('/a', { from: textOf(1) }))
    const request = await answer(page(-1, [], { flags: pending, cursor: null }))
    await push(request, page(2, [change(2, { value: new Uint8Array(1000) })]))
    await push(waited, page(3, [change(3)]))
    assert.deepEqual([seen, other], [['ReplyTooLarge'], ['3']])
  })

  it('when its session expires and is not renewed', async () => {
    await connect()
    const seen = consume(zk.changes('/a'))
    await answer(idle(1))
    await world.loseSession()
    assert.deepEqual(seen, ['SessionExpired'])
  })

  for (const how of ['return', 'abort', 'close'] as const)
    it(`and frees the server's wait on ${how}`, async () => {
      await connect()
      const view = zk.chroot('/')
      const controller = new AbortController()
      const stream = view.changes('/a', { signal: controller.signal })
      await answer(page(1, [change(1)]))
      const waited = await answer(idle(1))
      if (how === 'abort') controller.abort()
      else await (how === 'close' ? view.close() : stream.return())
      const seen = consume(stream)
      await push(waited, page(2, [change(2)]))
      const { streamId, flags } = await answer(page(0, []))
      assert.deepEqual([streamId, flags], [waited.streamId, ChangeRequestFlag.closes])
      assert.deepEqual([seen, stream.cursor], [[how === 'abort' ? 'Aborted' : 'end'], undefined])
    })

  it('without an error or a timer when the client closes', async () => {
    await connect()
    const seen = consume(zk.changes('/a', { from: textOf(1) }))
    await answer(refusal(ChangeStatus.later))
    const closed = zk.close()
    await world.replyToNext({})
    await closed
    await world.settle()
    assert.deepEqual([seen, world.alarmCount], [['end'], 0])
    await assert.rejects(zk.changes('/a').next(), { code: 'Closed' })
  })
})
