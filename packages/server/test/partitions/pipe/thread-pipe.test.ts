import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { describe, it, type TestContext } from 'node:test'
import { MessageChannel } from 'node:worker_threads'
import { bridge } from '../../../src/partitions/pipe/bridge.ts'
import { type ThreadLink, windowBytes } from '../../../src/partitions/pipe/thread-link.ts'
import { ThreadPipe } from '../../../src/partitions/pipe/thread-pipe.ts'

function connect(t: TestContext) {
  const { port1, port2 } = new MessageChannel()
  t.after(() => port1.close())
  const messages = new EventEmitter()
  const [near, far] = [port1, port2].map(
    (port) =>
      new ThreadPipe({ port, enter: (event) => event(), received: () => messages.emit('message') }),
  )
  /** Resolves when all that either end has sent has arrived. */
  const settled = async (): Promise<void> => {
    for (const pipe of [near, far, near, far]) {
      pipe.send({})
      await once(messages, 'message')
    }
  }
  return { near, far, settled }
}

function listen(link: ThreadLink) {
  const chunks: Buffer[] = []
  const drained = Promise.withResolvers<void>()
  const closed = Promise.withResolvers<Buffer>()
  link.attach({
    received: (bytes, start, end) => chunks.push(Buffer.from(bytes.subarray(start, end))),
    drained: drained.resolve,
    closed: () => closed.resolve(Buffer.concat(chunks)),
  })
  return { chunks, drained: drained.promise, closed: closed.promise }
}

describe('the pipe between two threads', () => {
  it('forwards bytes for a socket early and only once, while other links wait', async (t) => {
    const { near, far, settled } = connect(t)
    const bridged = far.open(1)
    const local = far.open(2)
    const sent = listen(bridged).chunks
    const kept = listen(local).chunks
    bridged.forward = (bytes) => sent.push(Buffer.from(bytes))
    const links = [near.open(1), near.open(2)]
    for (const letter of 'abc') {
      far.forwardEarly()
      for (const link of links) link.write(Buffer.from(letter), 0, 1)
      near.flush()
    }
    assert.deepEqual([sent.join(''), kept.join('')], ['ab', ''])
    await settled()
    assert.deepEqual([sent.join(''), kept.join('')], ['abc', 'abc'])
  })

  it('keeps the bytes of each link apart and in order, and closes after them', async (t) => {
    const { near, far } = connect(t)
    const links = [1, 3].map((id) => ({
      link: near.open(id),
      reader: listen(far.open(id)),
      bytes: randomBytes(700_000),
    }))
    for (const [start, end] of [
      [0, 1],
      [1, 131_060],
      [131_060, 131_070],
      [131_070, 700_000],
    ])
      for (const { link, bytes } of links) link.write(bytes, start, end)
    for (const { link } of links) link.close()
    for (const { reader, bytes } of links) assert.ok(bytes.equals(await reader.closed))
  })

  for (const isKept of [false, true])
    it(`takes back the buffer of a long batch ${isKept ? 'unless a socket keeps its bytes' : 'with the next answer'}`, async (t) => {
      const { near, far, settled } = connect(t)
      const from = near.open(1)
      const to = far.open(1)
      const written: Uint8Array[] = []
      const socket = { queuedBytes: 0, mayClaim: () => true, pause() {}, resume() {}, close() {} }
      const write = (bytes: Uint8Array): boolean => written.push(bytes) > 0 && !isKept
      const input = bridge({ ...socket, write }, to)
      const sent = [1, 2, 3].map(() => randomBytes(50_000))
      for (const bytes of sent) {
        from.write(bytes, 0, bytes.length)
        await settled()
        input.received(bytes, 0, 1)
        await settled()
      }
      // A buffer that has gone back to the other end is empty here.
      const expected = sent.map((bytes) => (isKept ? bytes.toString('hex') : ''))
      const seen = written.map((bytes) =>
        bytes.length === 0 ? '' : Buffer.from(bytes).toString('hex'),
      )
      assert.deepEqual(seen, expected)
    })

  it('counts bytes beyond the window as queued until a paused reader resumes', async (t) => {
    const { near, far, settled } = connect(t)
    const from = near.open(1)
    const to = far.open(1)
    const writer = listen(from)
    const reader = listen(to)
    const bytes = randomBytes(windowBytes + 5)
    to.pause()
    from.write(bytes, 0, bytes.length)
    await settled()
    assert.deepEqual([from.queuedBytes, reader.chunks.length], [5, 0])
    to.resume()
    await writer.drained
    from.close()
    assert.ok(bytes.equals(await reader.closed))
  })

  it('passes backpressure and the close through a bridge', async (t) => {
    const { near, far, settled } = connect(t)
    const from = near.open(1)
    const outer = far.open(1)
    const to = near.open(2)
    outer.attach(bridge(outer, far.open(2)))
    const writer = listen(from)
    const reader = listen(to)
    const bytes = randomBytes(4 * windowBytes)
    to.pause()
    from.write(bytes, 0, bytes.length)
    await settled()
    assert.ok(from.queuedBytes > windowBytes)
    to.resume()
    await writer.drained
    from.close()
    assert.ok(bytes.equals(await reader.closed))
  })
})
