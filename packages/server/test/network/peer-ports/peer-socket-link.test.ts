import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { describe, it, type TestContext } from 'node:test'
import { PeerSocketLink } from '../../../src/network/peer-ports/peer-socket-link.ts'
import { readingSocket } from '../../../src/network/sockets/acceptance.ts'
import { socketPair, spinUntil } from '../sockets/socket-pair.ts'

/** More than any kernel accepts in one write. */
const long = randomBytes(48 * 1_048_576)

async function backedUp(t: TestContext) {
  const { near, far } = await socketPair(t, (connection) => readingSocket(connection, () => {}))
  const link = new PeerSocketLink(near, (event) => event())
  const queuedWhenDrained: number[] = []
  link.attach({
    received() {},
    closed() {},
    drained: () => queuedWhenDrained.push(link.queuedBytes),
  })
  assert.equal(link.write(long, 0, long.length), false)
  return { link, far, queuedWhenDrained }
}

describe('a link to a peer that is behind', { timeout: 60_000 }, () => {
  it('shows that the peer takes one long write', async (t) => {
    const { link, far } = await backedUp(t)
    const before = link.queuedBytes
    far.resume()
    await spinUntil(t, () => link.queuedBytes < before)
    assert.ok(link.queuedBytes > 0)
  })

  it('holds on to no buffer of later writes, and sends them all before it closes', async (t) => {
    const { link, far } = await backedUp(t)
    const later = randomBytes(100_000)
    const reused = Buffer.alloc(100)
    for (let at = 0; at < later.length; at += 100) {
      later.copy(reused, 0, at)
      assert.ok(link.write(reused, 0, 100))
    }
    link.close()
    assert.ok((await buffer(far)).equals(Buffer.concat([long, later])))
  })

  it('reports once that the output has drained', async (t) => {
    const { link, far, queuedWhenDrained } = await backedUp(t)
    for (let count = 0; count < 10; count++) link.write(long, 0, 10_000)
    far.resume()
    await spinUntil(t, () => far.bytesRead === long.length + 100_000)
    assert.deepEqual(queuedWhenDrained, [0])
  })
})
