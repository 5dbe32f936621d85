import assert from 'node:assert/strict'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { IncomingMessage } from 'node:http'
import { connect, type Socket } from 'node:net'
import { after, describe, it } from 'node:test'
import { until } from '../../../../harness/wait.ts'
import { processMemory } from '../../../server/src/memory/process-memory.ts'
import { budgetBytes, FakeGauge } from '../../../server/test/memory/fake-gauge.ts'
import type { ChangeEvent, NodeHistory } from '../../src/v1/contract/changes.ts'
import { administratorLogin, send, startAdminServer } from '../admin-fixture.ts'
import { alice, aliceOnly, text, TreeClient } from './tree/tree-client.ts'

const server = await startAdminServer()
after(() => server[Symbol.asyncDispose]())
const zk = await server.client()
await zk.addAuth('digest', alice)
const api = new TreeClient(server)
const asAlice = new TreeClient(server, alice)

type Stream = AsyncGenerator<ChangeEvent, undefined>

/** The next events other than progress, each as one line, and the cursor of the last. */
async function take(stream: Stream, count: number): Promise<{ lines: string[]; cursor: string }> {
  const lines = []
  let cursor = ''
  while (lines.length < count) {
    const event = (await stream.next()).value!
    if (event.type === 'end') lines.push(`end ${event.code}`)
    else if (event.type !== 'progress') {
      const value = 'zxid' in event ? (event.value ?? event.valueBase64 ?? event.unreadable) : ''
      lines.push(`${event.type} ${event.path} ${value ?? ''}`.trim())
      cursor = event.cursor
    }
  }
  return { lines, cursor }
}

async function firstCursor(stream: Stream): Promise<string> {
  const { value } = await stream.next()
  assert.ok(value?.type === 'progress')
  return value.cursor
}

/** A stream whose socket takes nothing until it is uncorked. Filling it instead would depend on the sizes of the system's buffers. */
async function stalledStream(
  user: TreeClient,
  path: string,
): Promise<{ stream: Stream; socket: Socket; cursor: string }> {
  const sockets: Socket[] = []
  const observe = (message: unknown): void => {
    const { url, socket } = (message as { request: IncomingMessage }).request
    if (url!.startsWith('/v1/changes')) sockets.push(socket)
  }
  subscribe('http.server.request.start', observe)
  const stream = user.changes({ path })
  const cursor = await firstCursor(stream)
  unsubscribe('http.server.request.start', observe)
  sockets[0].cork()
  return { stream, socket: sockets[0], cursor }
}

describe('the change stream', () => {
  it('lists, streams, and resumes after the last event ID without a repeat', async () => {
    await zk.create('/app', 'a\n\ndata: b')
    const query = { path: '/app', recursive: true, initial: true }
    const first = api.changes(query)
    const listing = await take(first, 2)
    assert.deepEqual(listing.lines, ['initial /app a\n\ndata: b', 'ready /app'])
    await zk.create('/app/binary', Uint8Array.of(0xff), { codec: 'bytes' })
    const { lines, cursor } = await take(first, 1)
    assert.deepEqual(lines, ['created /app/binary /w=='])
    await first.return(undefined)
    await zk.transaction().set('/app', 'c').delete('/app/binary').commit()
    const second = api.changes({ ...query, from: listing.cursor }, { 'last-event-id': cursor })
    assert.deepEqual((await take(second, 2)).lines, ['changed /app c', 'deleted /app/binary'])
    await second.return(undefined)
  })

  it('gives an idle stream a cursor at once, and shows each user only what the ACLs allow', async () => {
    const query = { path: await zk.create('/acl'), recursive: true }
    const idle = api.changes(query)
    const from = await firstCursor(idle)
    await idle.return(undefined)
    await zk.create('/acl/secret', 'one', { acl: aliceOnly })
    await zk.set('/acl/secret', 'two')
    await zk.set('/acl', 'open')
    const [anonymous, own] = [api, asAlice].map((user) => user.changes({ ...query, from }))
    assert.deepEqual((await take(anonymous, 2)).lines, [
      'created /acl/secret true',
      'changed /acl open',
    ])
    assert.deepEqual((await take(own, 2)).lines, [
      'created /acl/secret one',
      'changed /acl/secret two',
    ])
    await Promise.all([anonymous.return(undefined), own.return(undefined)])
  })

  it('refuses a malformed or foreign cursor, and does not keep a server from stopping', async () => {
    await using other = await startAdminServer({ 'quorate.admin.readOnly': 'true' })
    await (await other.client()).create('/elsewhere')
    const stream = new TreeClient(other).changes({ path: '/' })
    const from = await firstCursor(stream)
    assert.equal(await api.failure('GET changes', { path: '/', from }), '410 CURSOR_FOREIGN')
    for (const bad of ['', from.slice(0, -1)]) {
      assert.equal(await api.failure('GET changes', { path: '/', from: bad }), '400 CURSOR_INVALID')
      assert.equal(
        await api.failure('GET history', { path: '/', before: bad }),
        '400 CURSOR_INVALID',
      )
    }
    assert.equal(await api.failure('GET changes', { path: 'a' }), '400 INVALID_REQUEST')
    const crossSite = await send(api.url('changes', { path: '/' }), {
      headers: { 'sec-fetch-site': 'cross-site' },
    })
    assert.equal(crossSite.json['code'], 'CROSS_SITE_REQUEST')
    const ended = take(stream, 1).then(
      ({ lines }) => lines[0],
      () => 'end UNAVAILABLE',
    )
    await other.stop()
    assert.equal(await ended, 'end UNAVAILABLE')
  })

  it('sends a long binary value as Base64', async () => {
    const path = await zk.create('/long-binary')
    const { stream, socket } = await stalledStream(api, path)
    socket.uncork()
    const value = '\0bytes!'.repeat(10_000)
    await zk.set(path, value)
    let event = (await stream.next()).value!
    while (event.type !== 'changed') event = (await stream.next()).value!
    assert.deepEqual([event.value, event.valueBase64], [undefined, btoa(value)])
    await stream.return(undefined)
  })

  it('buffers a piece of one event for a slow reader, which then misses nothing', async () => {
    const path = await zk.create('/slow')
    const { stream, socket } = await stalledStream(api, path)
    const value = '\u0001😀'.repeat(100_000)
    const count = 8
    for (let i = 0; i < count; i++) await zk.set(path, value)
    await until(() => socket.writableNeedDrain)
    assert.ok(socket.writableLength < value.length)
    socket.uncork()
    for (let version = 1; version <= count;) {
      const event = (await stream.next()).value!
      if (event.type !== 'progress')
        assert.equal(event.type === 'changed' && event.value === value && event.version, version++)
    }
    await stream.return(undefined)
    const page = await api.ok<NodeHistory>('GET history', { path })
    const older = await api.ok<NodeHistory>('GET history', {
      path,
      before: page.next!,
      limit: 1,
    })
    assert.deepEqual([page.entries.length, older.entries[0].stat!.version], [5, count - 5])
  })

  it('ends with an error, and no gap, when a slow reader falls out of the retained history', async () => {
    await using small = await startAdminServer({ 'quorate.history.maxSizeMb': 1 })
    const user = new TreeClient(small)
    const writer = await small.client()
    const path = await writer.create('/busy')
    const { stream, socket, cursor } = await stalledStream(user, path)
    let from = cursor
    for (let i = 0; i < 12; i++) await writer.set(path, 'x'.repeat(500_000))
    await until(async () => (await user.ok<NodeHistory>('GET history', { path })).next === null)
    socket.uncork()
    const versions = []
    for await (const event of stream) {
      if (event.type === 'end') assert.equal(event.code, 'CURSOR_EXPIRED')
      else from = event.cursor
      if (event.type === 'changed') assert.equal(event.version, versions.push(event.version))
      assert.ok(versions.length < 12)
    }
    assert.equal(await user.failure('GET changes', { path, from }), '410 CURSOR_EXPIRED')
  })

  it('counts equal values once, and refuses or closes streams while slow readers hold too much memory', async (t) => {
    const gauge = new FakeGauge()
    t.mock.method(processMemory, 'read', () => gauge.read())
    await using small = await startAdminServer({
      'quorate.memoryBytesMax': budgetBytes,
      'admin.idleTimeout': 600_000,
    })
    const user = new TreeClient(small)
    const writer = await small.client()
    // No reader is closed merely because this test is slow.
    using timers = t.mock.timers
    timers.enable({ apis: ['setInterval'] })
    const sockets: Socket[] = []
    const streams: Stream[] = []
    const stall = async (mark: number): Promise<void> => {
      const path = await writer.create(`/${sockets.length}`)
      const { socket, stream } = await stalledStream(user, path)
      sockets.push(socket)
      streams.push(stream)
      await writer.set(path, `${mark}`.padEnd(1_000_000))
      await until(() => socket.writableNeedDrain)
    }
    const probe = (): Promise<string> => user.failure('GET changes', { path: '/', from: '' })
    for (let i = 0; i < 14; i++) await stall(0)
    assert.equal(await probe(), '400 CURSOR_INVALID')
    for (let i = 1; (await probe()) !== '429 BUSY'; i++) await stall(i)
    assert.ok(sockets.length <= 26 && sockets.every((socket) => !socket.destroyed))
    gauge.live = 99
    await until(() => probe().then(() => sockets.filter((one) => !one.destroyed).length <= 3))
    gauge.live = 70
    await Promise.allSettled(streams.map((stream) => stream.return(undefined)))
    for (const socket of sockets) socket.destroy()
    await until(async () => (await probe()) === '400 CURSOR_INVALID')
  })

  it('ends with its session', async () => {
    const bob = new TreeClient(server, 'bob:secret')
    const query = { path: '/by-bob' }
    await bob.ok('POST node', query, {})
    const [{ sessionId }] = (await bob.ok<NodeHistory>('GET history', query)).entries
    const stream = bob.changes(query)
    await firstCursor(stream)
    await new TreeClient(server, administratorLogin).ok(`DELETE sessions/${sessionId}`)
    assert.deepEqual((await take(stream, 1)).lines, ['end UNAVAILABLE'])
    assert.ok((await stream.next()).done)
  })

  it('refuses a pipelined stream, which could outlive its connection', async () => {
    const { hostname, port } = new URL(server.adminUrl)
    const socket = connect(Number(port), hostname).setEncoding('utf8')
    const urls = ['/v1/node?path=/', '/v1/changes?path=/']
    socket.write(urls.map((url) => `GET ${url} HTTP/1.1\r\nHost: localhost\r\n\r\n`).join(''))
    let received = ''
    for await (const chunk of socket) {
      received += chunk
      if (/pipelined|progress/.test(received)) break
    }
    assert.deepEqual(received.match(/(?<=HTTP\/1\.1 )\d+/g), ['200', '400'])
  })

  it('limits the streams but not other requests, lets an EventSource retry, and frees the place of a reader that leaves', async () => {
    const query = { path: '/limited' }
    const streams: Stream[] = []
    const open = async (): Promise<boolean> => {
      const stream = api.changes(query)
      return await firstCursor(stream).then(
        () => streams.push(stream) > 0,
        () => false,
      )
    }
    while (streams.length < 64) await until(open)
    await api.ok('GET node', { path: '/' })
    assert.equal(await api.failure('GET changes', query), '429 BUSY')
    const retry = api.changes(query, { accept: 'text/event-stream', 'last-event-id': 'c' })
    assert.deepEqual((await take(retry, 1)).lines, ['end BUSY'])
    await streams.pop()!.return(undefined)
    await until(open)
    await Promise.all(streams.map((stream) => stream.return(undefined)))
  })
})

describe('the history of a node', () => {
  it('pages through a deleted node, names the HTTP user, and follows the ACL', async () => {
    const query = { path: '/edited' }
    await zk.create('/edited', 'one', { acl: aliceOnly })
    await asAlice.ok('PUT node', query, { value: text('two'), version: 0 })
    await zk.delete('/edited')
    const { entries, next } = await asAlice.ok<NodeHistory>('GET history', {
      ...query,
      limit: 2,
    })
    const last = await asAlice.ok<NodeHistory>('GET history', { ...query, before: next! })
    assert.deepEqual(
      [...entries, ...last.entries].map(({ type, value }) => [type, value]),
      [
        ['deleted', undefined],
        ['changed', text('two')],
        ['created', text('one')],
      ],
    )
    assert.deepEqual([last.next, last.beginsAt.zxid], [null, '0x0'])
    assert.equal(BigInt(entries[0].sessionId!), zk.sessionId)
    assert.match(entries[1].address!, /^127\.0\.0\.1/)
    assert.ok(entries[1].identities.includes('digest:alice'))
    const denied = await api.ok<NodeHistory>('GET history', query)
    assert.deepEqual(
      denied.entries.map(({ type, value, stat, sessionId }) => [type, value, stat, sessionId]),
      [
        ['deleted', undefined, null, null],
        ['created', undefined, null, null],
      ],
    )
  })

  it('names the setting if the server retains nothing', async () => {
    await using off = await startAdminServer({ 'quorate.history.maxSizeMb': 0 })
    for (const route of ['GET history', 'GET changes']) {
      const { status, json } = await new TreeClient(off).send(route, { path: '/' })
      assert.deepEqual([status, json['code']], [501, 'UNIMPLEMENTED'])
      assert.match(String(json['message']), /quorate\.history\.maxSizeMb/)
    }
  })
})
