/** The shared buffers of TLS connections. These tests fail if a new Node breaks the fast path. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { describe, it, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { connect, createSecureContext, type SecureVersion, TLSSocket } from 'node:tls'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { TlsCarrier } from '../../../src/network/peer-ports/tls-carrier.ts'
import { pausedSocket } from '../../../src/network/sockets/acceptance.ts'
import { StreamSocket } from '../../../src/network/sockets/stream-socket.ts'
import { readBuffer } from '../../../src/network/sockets/tcp-handle.ts'
import { socketPair, spinUntil } from './socket-pair.ts'

const host = '127.0.0.1'
const ca = await DevelopmentCa.create()
const secureContext = createSecureContext(await ca.issue({ name: 'server', hosts: [host] }))
const accept = (stream: Duplex): TLSSocket =>
  new TLSSocket(stream, { isServer: true, secureContext })

/** More than any kernel buffers. */
const long = randomBytes(24 * 1_048_576)

interface Kind {
  readonly maxVersion?: SecureVersion
  readonly hasCarrier?: boolean
  /** Properties that the TLS handle lacks. */
  readonly missing?: readonly string[]
}

async function started(
  t: TestContext,
  { maxVersion = 'TLSv1.3', hasCarrier = false, missing = [] }: Kind,
) {
  const tcp = await socketPair(t, pausedSocket)
  const secure = hasCarrier ? TlsCarrier.secure(tcp.near, accept) : accept(tcp.near)
  const far = connect({ socket: tcp.far, host, ca: ca.cert, maxVersion }).on('error', () => {})
  await Promise.all([once(secure, 'secure'), once(far, 'secureConnect')])
  await setImmediate()
  for (const name of missing)
    Object.defineProperty(Reflect.get(secure, '_handle'), name, { value: undefined })
  const near = new StreamSocket(secure)
  const chunks: Buffer[] = []
  const heard = { chunks, buffers: new Set(), isClosed: false, onReceived: (): void => {} }
  near.start({
    chunkRead(bytes, end) {
      heard.onReceived()
      heard.buffers.add(bytes.buffer)
      chunks.push(Buffer.from(bytes.subarray(0, end)))
    },
    drained() {},
    closed: () => (heard.isClosed = true),
  })
  return { near, far, heard, secure, tcp }
}

const kinds: Readonly<Record<string, Kind>> = {
  'TLS 1.3': {},
  'TLS 1.2': { maxVersion: 'TLSv1.2' },
  'TLS over a carrier': { hasCarrier: true },
  'TLS with an unknown handle': { missing: ['useUserBuffer', 'writeQueueSize'] },
}

for (const [name, kind] of Object.entries(kinds)) {
  const isFast = kind.missing === undefined

  describe(name, { timeout: 60_000 }, () => {
    it(`reads into ${isFast ? 'one buffer' : 'new buffers'} until the peer ends`, async (t) => {
      const { far, heard } = await started(t, kind)
      const input = long.subarray(0, 1_000_000)
      far.end(input)
      await spinUntil(t, () => heard.isClosed)
      assert.ok(Buffer.concat(heard.chunks).equals(input))
      assert.equal(heard.buffers.size === 1, isFast)
      assert.ok(!heard.buffers.has(readBuffer.buffer), 'that one may hold further records')
    })

    it('releases only buffers that it no longer needs, and flushes before it closes', async (t) => {
      const { near, far } = await started(t, kind)
      const received = buffer(far)
      let at = 0
      for (const lengths of [[10, 10, 70_000, 10], [70_000], [16_000_000, 10]]) {
        await spinUntil(t, () => near.queuedBytes === 0)
        for (const [i, length] of lengths.entries()) {
          const bytes = Buffer.concat([Buffer.of(0), long.subarray(at, (at += length))])
          const isReleased = near.write(bytes, 1, bytes.length)
          if (isReleased) bytes.fill(0)
          if (i === 0) assert.equal(isReleased, isFast)
        }
      }
      assert.ok(near.queuedBytes > 0)
      near.end()
      assert.ok((await received).equals(long.subarray(0, at)))
    })

    it('keeps input in order and bounded while it pauses between records', async (t) => {
      const { near, far, heard, secure, tcp } = await started(t, kind)
      const input = long.subarray(0, 3_000_000)
      heard.onReceived = () => near.pause()
      far.end(input)
      for (let count = 1; count < 50; count++) {
        await spinUntil(t, () => heard.chunks.length >= count)
        await setImmediate()
        assert.equal(heard.chunks.length, count)
        assert.ok(secure.readableLength + tcp.near.readableLength < 1_048_576)
        near.resume()
      }
      heard.onReceived = () => {}
      await spinUntil(t, () => heard.isClosed)
      assert.ok(Buffer.concat(heard.chunks).equals(input))
    })

    it('is closed by a reset', async (t) => {
      const { heard, tcp } = await started(t, kind)
      tcp.far.resetAndDestroy()
      await spinUntil(t, () => heard.isClosed)
      assert.deepEqual(heard.chunks, [])
    })
  })
}
