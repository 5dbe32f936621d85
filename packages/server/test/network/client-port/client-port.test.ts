import assert from 'node:assert/strict'
import { once } from 'node:events'
import fs from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { afterEach, describe, it } from 'node:test'
import {
  ClientPort,
  type ClientPortHandler,
  type ClientPortOptions,
} from '../../../src/network/client-port/client-port.ts'
import type { SocketLink } from '../../../src/network/client-port/socket-link.ts'
import { exposeMocks, runWithFileLimit, standaloneConfig } from '../../server-fixture.ts'
import { until } from '../../../../../harness/wait.ts'
import { clientPortOptionsOf } from '../../../src/lifecycle/server-options.ts'

/** Replaces the replica, and records what each link delivers. */
class Recorder implements ClientPortHandler<Recording> {
  readonly recordings: Recording[] = []
  readonly reports: string[] = []

  connected(link: SocketLink<Recording>): Recording {
    const recording: Recording = {
      link,
      text: '',
      isClosed: false,
      hasSession: false,
      hasDrained: false,
    }
    this.recordings.push(recording)
    return recording
  }

  enterWithInput(recording: Recording, bytes: Uint8Array, start: number, end: number): void {
    recording.text += Buffer.from(bytes.subarray(start, end)).toString('latin1')
  }

  get first(): Recording {
    const recording = this.recordings[0]
    assert.ok(recording !== undefined, 'a connection has handed over its first bytes')
    return recording
  }

  disconnected(recording: Recording): void {
    recording.isClosed = true
  }

  drained(recording: Recording): void {
    recording.hasDrained = true
  }

  hasSession(recording: Recording): boolean {
    return recording.hasSession
  }

  answer(word: string, argument: Uint8Array): string {
    return `${word}:${argument.join(',')}`
  }

  report(_level: string, code: string): void {
    this.reports.push(code)
  }
}

interface Recording {
  readonly link: SocketLink<Recording>
  text: string
  isClosed: boolean
  hasSession: boolean
  hasDrained: boolean
}

const openPorts: ClientPort<Recording>[] = []
const openSockets: Socket[] = []

afterEach(async () => {
  for (const socket of openSockets.splice(0)) socket.destroy()
  for (const port of openPorts.splice(0)) {
    port.stopAccepting()
    await port.closeAll()
  }
})

/** The wildcard address of this machine, which is that of IPv6 if it has any. */
async function anyAddress(): Promise<string> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, resolve))
  const { address } = server.address() as AddressInfo
  await new Promise((resolve) => server.close(resolve))
  return address
}

async function open(options: Partial<ClientPortOptions> = {}) {
  const recorder = new Recorder()
  const port = new ClientPort<Recording>(
    { ...clientPortOptionsOf(standaloneConfig('/data')), ...options },
    recorder,
  )
  openPorts.push(port)
  const bound = await port.listen()
  return { recorder, port, number: bound.port }
}

async function dial(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  openSockets.push(socket)
  await once(socket, 'connect')
  socket.setNoDelay(true)
  return socket
}

async function readAll(socket: Socket): Promise<string> {
  let text = ''
  socket.on('error', () => {})
  for await (const chunk of socket) text += (chunk as Buffer).toString('latin1')
  return text
}

const frame = '\0\0\0\x04abcd'

/** A link whose peer has sent a frame, and reads nothing yet. */
async function openSlow() {
  const { recorder, number } = await open()
  const socket = await dial(number)
  socket.pause()
  socket.write(frame, 'latin1')
  await until(() => recorder.recordings.length === 1)
  return { recorder, socket, link: recorder.first.link }
}

/** Writes until no more is taken. @returns how many bytes */
function fill(link: SocketLink<Recording>): number {
  const chunk = new Uint8Array(1_048_576).fill(0x61)
  let written = chunk.length
  while (link.write(chunk, 0, chunk.length)) written += chunk.length
  // The kernel may have left only a few bytes, which a stream queues without backpressure.
  link.write(chunk, 0, chunk.length)
  return written + chunk.length
}

describe('ClientPort', () => {
  it('hands over everything from the first byte on', async () => {
    const { recorder, number } = await open()
    const socket = await dial(number)
    socket.write(`${frame}more`, 'latin1')
    await until(() => recorder.recordings[0]?.text === `${frame}more`)
  })

  it('waits for the first four bytes, however they come', async () => {
    const { recorder, port, number } = await open()
    const socket = await dial(number)
    for (const [index, letter] of Array.from(frame).entries()) {
      socket.write(letter, 'latin1')
      // The next byte goes out when this one has been read, so that they do not arrive together.
      while (port.receivedBytes <= index) await new Promise((resolve) => setImmediate(resolve))
      assert.equal(recorder.recordings.length, index < 3 ? 0 : 1)
    }
    assert.equal(recorder.recordings[0]?.text, frame)
  })

  it('keeps the bytes of connections that share a read buffer apart', async () => {
    const { recorder, number } = await open()
    const sockets = await Promise.all([dial(number), dial(number)])
    for (let round = 0; round < 20; round++) {
      for (const [index, socket] of sockets.entries())
        socket.write(index === 0 ? '\0aa' : '\0bb', 'latin1')
    }
    await until(
      () =>
        recorder.recordings.length === 2 &&
        recorder.recordings.every(({ text }) => text.length === 60),
    )
    const letters = recorder.recordings.map(({ text }) => text.replaceAll('\0', '')).toSorted()
    assert.deepEqual(letters, ['a'.repeat(40), 'b'.repeat(40)])
  })

  it('writes from the middle of a buffer and tells whether it was taken', async () => {
    const { recorder, number } = await open()
    const socket = await dial(number)
    socket.write(frame, 'latin1')
    await until(() => recorder.recordings.length === 1)
    const { link } = recorder.first
    assert.equal(link.write(Buffer.from('xxhelloxx'), 2, 7), true)
    assert.equal(link.queuedBytes, 0)
    link.close()
    assert.equal(await readAll(socket), 'hello')
    await until(() => recorder.first.isClosed)
  })

  it('says when the peer takes no more, and sends the rest before it closes', async () => {
    const { recorder, socket, link } = await openSlow()
    const written = fill(link)
    assert.ok(link.queuedBytes > 0)
    assert.equal(recorder.first.hasDrained, false)
    link.close()
    assert.equal((await readAll(socket)).length, written)
  })

  it('tells when the peer has taken everything', async () => {
    const { recorder, socket, link } = await openSlow()
    fill(link)
    socket.resume()
    await until(() => recorder.first.hasDrained)
    assert.equal(link.queuedBytes, 0)
  })

  it('shows how much of one long write the peer has taken', async () => {
    const { link } = await openSlow()
    const answer = new Uint8Array(16_000_000)
    assert.equal(link.write(answer, 0, answer.length), false)
    assert.ok(link.queuedBytes > 0 && link.queuedBytes < answer.length)
  })

  it('buffers output for a slow peer, and sends it in order', async () => {
    const { recorder, socket, link } = await openSlow()
    const written = fill(link)
    const queuedBytes = link.queuedBytes
    const pieces = Array.from({ length: 10_000 }, (_, index) => `${index},`)
    for (const piece of pieces)
      assert.equal(link.write(Buffer.from(`--${piece}`), 2, 2 + piece.length), true, 'was copied')
    const packed = pieces.join('')
    assert.equal(link.queuedBytes, queuedBytes + packed.length)
    const text = readAll(socket)
    await until(() => recorder.first.hasDrained)
    const last = Buffer.from('the end')
    link.write(last, 0, last.length)
    link.close()
    assert.equal((await text).slice(written), `${packed}the end`)
  })

  it('answers words and closes, also when they come with a newline or in pieces', async () => {
    const { number } = await open()
    const whole = await dial(number)
    whole.write('ruok\n')
    assert.equal(await readAll(whole), 'ruok:')
    const pieces = await dial(number)
    pieces.write('st')
    pieces.write('mk\0\0\0\0')
    pieces.write('\0\0\x01\x02', 'latin1')
    assert.equal(await readAll(pieces), 'stmk:0,0,0,0,0,0,1,2')
  })

  it('does not wait for the argument of a word outside the whitelist', async () => {
    const { number } = await open({ fourLetterWords: new Set(['srvr']) })
    const socket = await dial(number)
    socket.write('stmk')
    assert.equal(await readAll(socket), 'stmk:')
  })

  it('sends an answer of any length before it closes', async () => {
    const { recorder, number } = await open()
    const length = 24 * 1_048_576
    recorder.answer = () => 'x'.repeat(length)
    const socket = await dial(number)
    socket.write('dump')
    assert.equal((await readAll(socket)).length, length)
  })

  it('reports and closes connections that use another protocol', async () => {
    const { recorder, number } = await open()
    for (const bytes of ['GET / HTTP/1.1\r\n\r\n', '\x16\x03\x01\x00\xa5', '\xff\xf4\xff\xfd']) {
      const socket = await dial(number)
      socket.write(bytes, 'latin1')
      assert.equal(await readAll(socket), '')
    }
    assert.deepEqual(recorder.reports, ['CLIENT_SPOKE_HTTP', 'CLIENT_SPOKE_TLS'])
    assert.deepEqual(recorder.recordings, [])
  })

  it('closes at once what exceeds a limit, and admits again when one has gone', async () => {
    for (const [options, key] of [
      [{ maxByAddress: 1 }, 'maxClientCnxns'],
      [{ maxTotal: 1 }, 'maxCnxns'],
    ] as const) {
      const { recorder, port, number } = await open(options)
      const first = await dial(number)
      first.write(frame, 'latin1')
      await until(() => recorder.recordings.length === 1)
      assert.equal(await readAll(await dial(number)), '', key)
      assert.equal(port.rejectedCount, 1)
      assert.deepEqual(recorder.reports, ['CLIENT_CONNECTIONS_EXCEEDED'])
      first.destroy()
      await until(() => recorder.first.isClosed)
      const next = await dial(number)
      next.write(frame, 'latin1')
      await until(() => recorder.recordings.length === 2)
    }
  })

  it('frees the slot of a connection before its client sees the close', async () => {
    const { recorder, port, number } = await open({ maxByAddress: 1 })
    const socket = await dial(number)
    socket.write('\0\0\0\x01')
    await until(() => recorder.recordings.length === 1)
    recorder.first.link.close()
    assert.equal(port.connectionCount, 0)
    await once(socket, 'close')
    assert.equal(port.connectionCount, 0)
  })

  it('closes connections that never asked for a session', async () => {
    const { recorder, port, number } = await open({ sessionlessTimeoutMs: 1_000 })
    const silent = await dial(number)
    const established = await dial(number)
    established.write(frame, 'latin1')
    await until(() => recorder.recordings.length === 1)
    recorder.first.hasSession = true
    while (port.connectionCount < 2) await new Promise((resolve) => setImmediate(resolve))
    port.sweep(performance.now())
    assert.equal(port.sessionlessExpiredCount, 0)
    port.sweep(performance.now() + 1_001)
    assert.equal(await readAll(silent), '')
    assert.equal(port.sessionlessExpiredCount, 1)
    assert.equal(port.connectionCount, 1)
  })

  it('warns when no descriptor is left, because the system then drops connections silently', async (t) => {
    const { recorder, port } = await open()
    port.sweep(0)
    assert.deepEqual(recorder.reports, [])
    t.mock.method(fs, 'openSync', () => {
      throw Object.assign(new Error('too many open files'), { code: 'EMFILE' })
    })
    exposeMocks(t)
    port.sweep(0)
    assert.deepEqual(recorder.reports, ['CLIENT_ACCEPT_FAILED'])
  })

  it('leaves descriptors for other servers when clients open as many connections as they can', () => {
    const program = join(import.meta.dirname, 'exhausted-port.ts')
    const stdout = runWithFileLimit(128, program)
    assert.ok(Number(stdout) >= 12, stdout)
  })

  it('stops and starts reading', async () => {
    const { recorder, port, number } = await open()
    const socket = await dial(number)
    socket.write(frame, 'latin1')
    await until(() => recorder.recordings.length === 1)
    const { link } = recorder.first
    link.pause()
    assert.equal(link.isReading, false)
    socket.write('later')
    // A second connection's bytes prove that the loop has been round, and the first one's were left alone.
    const other = await dial(number)
    other.write(frame, 'latin1')
    await until(() => recorder.recordings.length === 2)
    assert.equal(recorder.first.text, frame)
    link.resume()
    await until(() => recorder.first.text === `${frame}later`)
    assert.equal(port.receivedBytes, 21)
  })

  it('says what to do when the port is taken', async () => {
    const { number } = await open()
    await assert.rejects(open({ port: number }), {
      code: 'CLIENT_PORT_UNAVAILABLE',
      exitCode: 1,
      message: /Another process is using the port/,
    })
  })

  it('moves to all addresses with the port that it has, and back', async () => {
    const { port, number } = await open()
    const everywhere = await port.move({ address: '0.0.0.0', port: number })
    assert.deepEqual(everywhere, { address: await anyAddress(), port: number })
    const back = await port.move({ address: '127.0.0.1', port: number })
    assert.deepEqual(back, { address: '127.0.0.1', port: number })
    await dial(number)
  })

  it('listens where it did when it cannot move', async () => {
    const { port, number } = await open()
    // An address for documentation: no machine has it.
    const nowhere = { address: '192.0.2.1', port: number }
    await assert.rejects(port.move(nowhere), { code: 'CLIENT_PORT_UNAVAILABLE' })
    await dial(number)
  })

  it('does not listen at a new address if it was stopped during the move', async () => {
    const { port } = await open()
    const moving = port.move({ address: '127.0.0.1', port: 0 })
    port.stopAccepting()
    const { port: number } = await moving
    await assert.rejects(dial(number), { code: 'ECONNREFUSED' })
  })
})
