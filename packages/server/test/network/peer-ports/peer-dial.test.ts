import assert from 'node:assert/strict'
import { lookup } from 'node:dns'
import { once } from 'node:events'
import {
  connect,
  createServer,
  type NetConnectOpts,
  type Server,
  type Socket,
  type TcpNetConnectOpts,
} from 'node:net'
import { afterEach, describe, it } from 'node:test'
import { HostResolver } from '@quorate/client/node/host-resolver'
import type { PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { PeerDial } from '../../../src/network/peer-ports/peer-dial.ts'
import { PeerSockets } from '../../../src/network/peer-ports/peer-sockets.ts'
import { freePort } from '../../../../../harness/ports.ts'
import { idleListener } from './test-peer-port.ts'

const servers: Server[] = []
/** Of each connection that a server of this test has taken. */
const closes: Promise<unknown>[] = []
const sockets = new PeerSockets({ keepAliveDelayMs: 10_000 })
afterEach(async () => {
  await sockets.closeAll()
  closes.length = 0
  for (const server of servers.splice(0)) await new Promise((resolve) => server.close(resolve))
})

async function listen(greeting: string): Promise<HostPort> {
  const server = createServer((socket) => {
    // A reset is one way in which a connection that is not wanted ends.
    socket.on('error', () => {})
    closes.push(new Promise((resolve) => socket.on('close', resolve)))
    socket.write(greeting)
  })
  servers.push(server)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { host: '127.0.0.1', port: (server.address() as { port: number }).port }
}

async function unusedAddress(): Promise<HostPort> {
  return { host: '127.0.0.1', port: await freePort() }
}

/** A name service that never answers for the name `silent`. */
class SilentNames extends PeerSockets {
  override readonly names: HostResolver = new HostResolver((name, options, answer) => {
    if (name !== 'silent') lookup(name, options, answer)
  })

  constructor() {
    super({ keepAliveDelayMs: 10_000 })
  }
}

const enter = (event: () => void): void => event()

/** The outcome of a dial: the first bytes of the peer, or why it failed. */
async function dial(
  addresses: readonly HostPort[],
  timeoutMs = 5_000,
  over: PeerSockets = sockets,
): Promise<string> {
  return await new Promise((resolve) => {
    const listener: PeerLinkListener = {
      received: (bytes, start, end) => resolve(String(Buffer.from(bytes.subarray(start, end)))),
      drained() {},
      closed: (reason) => resolve(`closed: ${reason}`),
    }
    const outcome = { opened: () => listener, failed: resolve }
    const parts = { addresses, connect, timeoutMs, sockets: over, enter }
    assert.ok(new PeerDial(parts, outcome))
  })
}

const attempt = (address: HostPort) => {
  const { promise: ended, resolve } = Promise.withResolvers<unknown>()
  const parts = { addresses: [address], connect, timeoutMs: 5_000, enter }
  const over = address.host === 'silent' ? new SilentNames() : sockets
  const opened = (link: unknown) => (resolve(link), idleListener)
  return {
    ended,
    dialling: new PeerDial({ ...parts, sockets: over }, { opened, failed: resolve }),
  }
}

describe('PeerDial', () => {
  it('takes the address that answers, whichever of them it is', async () => {
    const listening = await listen('hello')
    assert.equal(await dial([await unusedAddress(), listening]), 'hello')
    assert.equal(await dial([listening, await unusedAddress()]), 'hello')
  })

  it('counts only the time for which a connection request is unanswered', async () => {
    const addresses = [await listen(''), await unusedAddress(), { host: 'silent', port: 1 }]
    const attempts = addresses.map(attempt)
    const times = () => attempts.map(({ dialling }) => dialling.unansweredMs())
    await new Promise((resolve) => process.nextTick(resolve))
    assert.deepEqual(times().map(Math.sign), [1, 1, 0])
    await Promise.all([attempts[0].ended, attempts[1].ended])
    assert.deepEqual(times(), [0, Infinity, 0])
    attempts[2].dialling.cancel()
  })

  it('is mute from the connection until the first byte', async () => {
    const { dialling, ended } = attempt(await listen(''))
    const accepted = once(servers[0], 'connection')
    assert.equal(dialling.isMute(), false)
    await ended
    assert.equal(dialling.isMute(), true)
    const [socket] = (await accepted) as [Socket]
    await once(socket.end('hello').resume(), 'close')
    assert.equal(dialling.isMute(), false)
  })

  it('reports the error of each address when none answers', async () => {
    const one = await unusedAddress()
    const other = await unusedAddress()
    const reason = await dial([one, other])
    for (const { port } of [one, other])
      assert.match(reason, new RegExp(`127\\.0\\.0\\.1:${port}: connect ECONNREFUSED`))
  })

  it('reports the error of each address of a name', async () => {
    const { port } = await unusedAddress()
    class TwoAddresses extends PeerSockets {
      override readonly names: HostResolver = new HostResolver((_name, _options, answer) =>
        answer(null, [
          { address: '127.0.0.1', family: 4 },
          { address: '127.0.0.2', family: 4 },
        ]),
      )
    }
    const over = new TwoAddresses({ keepAliveDelayMs: 10_000 })
    const reason = await dial([{ host: 'both', port }], 5_000, over)
    assert.match(
      reason,
      /^both:\d+: connect ECONNREFUSED 127\.0\.0\.1:\d+, connect.* 127\.0\.0\.2:/,
    )
  })

  it('gives each address of a name time for an intercontinental round trip', async () => {
    const listening = await listen('hello')
    const timeoutMs = await new Promise<number | undefined>((resolve) => {
      const parts = {
        addresses: [listening],
        connect(options: NetConnectOpts) {
          resolve((options as TcpNetConnectOpts).autoSelectFamilyAttemptTimeout)
          return connect(options)
        },
        timeoutMs: 5_000,
        sockets,
        enter,
      }
      const outcome = { opened: () => idleListener, failed() {} }
      assert.ok(new PeerDial(parts, outcome))
    })
    assert.ok(timeoutMs !== undefined && timeoutMs >= 1_000)
  })

  it('fails without an address, and when a name does not exist', async () => {
    assert.equal(await dial([]), 'its address is unknown')
    assert.match(
      await dial([{ host: 'no-such-host.invalid', port: 1 }]),
      /no-such-host\.invalid:1: /,
    )
  })

  it('fails at a malformed address, which any peer can advertise', async () => {
    const impossible = { host: 'a\0b', port: 1 }
    assert.match(await dial([impossible]), /null bytes/)
    assert.equal(await dial([impossible, await listen('hello')]), 'hello')
  })

  it('takes one of two addresses that both answer, and closes the other', async () => {
    const addresses = [await listen('hello'), await listen('hello')]
    assert.equal(await dial(addresses), 'hello')
    await sockets.closeAll()
    // Whichever of the two was taken, and whether or not the other one came through.
    await Promise.all(closes)
    assert.ok(closes.length > 0)
  })

  it('tries an address again that refuses while another one is silent', async () => {
    const late = await unusedAddress()
    const answer = dial([{ host: 'silent', port: 1 }, late], 5_000, new SilentNames())
    const server = createServer((socket) => socket.end('at last'))
    servers.push(server)
    // By then the first attempt has been refused.
    await dial([late])
    await new Promise<void>((resolve) => server.listen(late.port, late.host, resolve))
    assert.equal(await answer, 'at last')
  })

  it('keeps a fresh attempt beside one that is not answered', async (t) => {
    const addresses = [await listen('hello')]
    t.mock.timers.enable({ apis: ['setTimeout'] })
    const attempts: Socket[] = []
    const connectLate = (options: NetConnectOpts): Socket => {
      attempts.push(
        connect(attempts.length < 2 ? { host: 'silent', port: 1, lookup() {} } : options),
      )
      return attempts.at(-1)!
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const opened = (): PeerLinkListener => ({ ...idleListener, received: () => resolve() })
    const parts = { addresses, connect: connectLate, timeoutMs: 5_000, sockets, enter }
    assert.ok(new PeerDial(parts, { opened, failed: reject }))
    t.mock.timers.tick(1_500)
    t.mock.timers.tick(1_500)
    assert.deepEqual(
      attempts.map(({ destroyed }) => destroyed),
      [false, true, false],
    )
    await promise
    assert.ok(attempts[0].destroyed)
  })

  it('gives up when its time is over', async () => {
    const silent = { host: 'silent', port: 1 }
    assert.equal(
      await dial([silent, await unusedAddress()], 50, new SilentNames()),
      'no answer within 50 ms',
    )
  })

  it('reports nothing after it was cancelled', async () => {
    const listening = await listen('hello')
    const events: string[] = []
    const parts = { addresses: [listening], connect, timeoutMs: 5_000, sockets, enter }
    const dialling = new PeerDial(parts, {
      opened() {
        events.push('opened')
        return idleListener
      },
      failed: (reason) => events.push(reason),
    })
    dialling.cancel()
    assert.equal(await dial([listening]), 'hello')
    assert.deepEqual(events, [])
  })

  it('closes a connection that opens after the member has stopped', async () => {
    const listening = await listen('hello')
    const accepted = once(servers[0], 'connection')
    const parts = { addresses: [listening], connect, timeoutMs: 5_000, sockets, enter() {} }
    const outcome = { opened: () => assert.fail('nobody is listening'), failed() {} }
    assert.ok(new PeerDial(parts, outcome))
    await accepted
    await closes[0]
  })
})
