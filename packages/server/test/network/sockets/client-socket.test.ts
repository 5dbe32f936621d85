import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { Server } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { describe, it, type TestContext } from 'node:test'
import type { Accepted } from '../../../src/network/sockets/acceptance.ts'
import { BareSocket, clientSocketOf } from '../../../src/network/sockets/bare-socket.ts'
import type { ClientSocket } from '../../../src/network/sockets/client-socket.ts'
import { StreamSocket } from '../../../src/network/sockets/stream-socket.ts'
import type { TcpHandle } from '../../../src/network/sockets/tcp-handle.ts'
import { socketPair, spinUntil } from './socket-pair.ts'

interface Kind {
  readonly make: (connection: Accepted) => ClientSocket
  readonly view?: (server: Server) => Server
}

/** A server whose handle is out of reach, as other runtimes have it. */
function opaque(server: Server): Server {
  return new Proxy(server, {
    get: (target, name) => {
      const value: unknown = name === '_handle' ? undefined : Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

async function started(t: TestContext, { make, view }: Kind) {
  const heard = { text: '', drainedCount: 0, closedCount: 0, onReceived: (): void => {} }
  const start = (connection: Accepted): ClientSocket => {
    const socket = make(connection)
    socket.start({
      chunkRead(bytes, end) {
        heard.text += Buffer.from(bytes.subarray(0, end)).toString()
        heard.onReceived()
      },
      drained: () => heard.drainedCount++,
      closed: () => heard.closedCount++,
    })
    return socket
  }
  return { ...(await socketPair(t, start, view)), heard }
}

/** More than any kernel accepts in one write. */
const long = randomBytes(24 * 1_048_576)
const short = Buffer.from('[hello]')

const kinds: Readonly<Record<string, Kind>> = {
  'the cheapest socket': { make: clientSocketOf },
  'a stream around a handle': { make: (connection) => new StreamSocket(connection) },
  'a socket of a runtime without handles': { make: clientSocketOf, view: opaque },
}

for (const [name, kind] of Object.entries(kinds)) {
  describe(name, { timeout: 60_000 }, () => {
    it('knows its peer, receives, sends and closes', async (t) => {
      const { near, far, heard } = await started(t, kind)
      assert.deepEqual([near.peer.address, near.peer.port], ['127.0.0.1', far.localPort])
      near.keepAlive()
      far.write('ping')
      await spinUntil(t, () => heard.text === 'ping')
      near.write(short, 1, 6)
      near.end()
      assert.equal(heard.closedCount, 0, 'not from within the call')
      assert.equal(await text(far), 'hello')
      await spinUntil(t, () => heard.closedCount === 1)
    })

    it('closes gracefully despite unread input', async (t) => {
      const { near, far } = await started(t, kind)
      far.write('unread')
      near.end()
      assert.equal(await text(far), '')
    })

    for (const leave of ['end', 'resetAndDestroy'] as const) {
      it(`is closed by the peer's ${leave}, and does not touch its descriptor after reuse`, async (t) => {
        const { near, far, heard } = await started(t, kind)
        far[leave]()
        await spinUntil(t, () => heard.closedCount > 0)
        // A stale write would hit a closed descriptor, a listener, or one end of this new connection.
        const next = await started(t, kind)
        assert.ok(near.write(short, 0, 7))
        near.pause()
        near.resume()
        near.end()
        near.destroy()
        next.far.end('x')
        assert.equal(await text(next.far), '')
        assert.deepEqual([next.heard.text, heard.closedCount], ['x', 1])
      })
    }

    it('keeps output in order under backpressure, and keeps reading', async (t) => {
      const { near, far, heard } = await started(t, kind)
      heard.onReceived = () => {
        if (heard.text === 'a') assert.equal(near.write(long, 1, long.length), false)
        else near.write(short, 0, 7)
      }
      far.write('a')
      await spinUntil(t, () => near.queuedBytes > 0)
      far.write('b')
      await spinUntil(t, () => heard.text === 'ab')
      near.end()
      assert.ok((await buffer(far)).equals(Buffer.concat([long.subarray(1), short])))
    })

    it('stays paused while it waits for its peer, and reports when the output has drained', async (t) => {
      const { near, far, heard } = await started(t, kind)
      near.pause()
      far.write('early')
      near.write(long, 0, long.length)
      far.resume()
      await spinUntil(t, () => heard.drainedCount > 0)
      assert.deepEqual([heard.text, near.queuedBytes], ['', 0])
      near.resume()
      await spinUntil(t, () => heard.text === 'early')
    })
  })
}

it('this runtime has handles that can be used bare, but on Windows', async (t) => {
  const { near } = await started(t, { make: clientSocketOf })
  assert.equal(near instanceof BareSocket, process.platform !== 'win32')
})

it('a read that brings nothing neither ends a bare socket nor loses what comes', async (t) => {
  let handle: TcpHandle | undefined
  const make = (connection: Accepted): ClientSocket =>
    new BareSocket((handle = connection as TcpHandle))
  const { far, heard } = await started(t, { make })
  handle!.onread()
  far.write('one')
  handle!.onread()
  far.end('two')
  await spinUntil(t, () => heard.closedCount > 0)
  assert.equal(heard.text, 'onetwo')
})
