import assert from 'node:assert/strict'
import dns, { type LookupOptions } from 'node:dns'
import { connect, createServer, type LookupFunction } from 'node:net'
import { afterEach, describe, it } from 'node:test'
import { HostResolver } from '@quorate/client/node/host-resolver'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { PeerPort } from '../../../src/network/peer-ports/peer-port.ts'
import { PeerSockets } from '../../../src/network/peer-ports/peer-sockets.ts'
import type { ServerError } from '../../../src/lifecycle/server-error.ts'
import { exposeMocks } from '../../server-fixture.ts'
import { freePort } from '../../../../../harness/ports.ts'
import { idleListener, testPeerPort } from './test-peer-port.ts'

const sockets = new PeerSockets({ keepAliveDelayMs: 10_000 })
const ports: PeerPort[] = []
afterEach(async () => {
  for (const port of ports.splice(0)) port.close()
  await sockets.closeAll()
})

function peerPort(listensOnAllIps = false, over = sockets, bindAttemptsMax = 1) {
  let acceptedCount = 0
  const unavailable = Promise.withResolvers<ServerError>()
  const opened = Promise.withResolvers<string>()
  const port = testPeerPort({
    listensOnAllIps,
    bindAttemptsMax,
    sockets: over,
    accepted: (link) => {
      acceptedCount++
      link.close()
      return idleListener
    },
    addressUnavailable: unavailable.resolve,
    addressOpened: opened.resolve,
  })
  ports.push(port)
  return {
    port,
    acceptedCount: () => acceptedCount,
    unavailable: unavailable.promise,
    opened: opened.promise,
  }
}

/** Where `localhost` has moved to 127.0.0.2. */
class MovedNames extends PeerSockets {
  override readonly names: HostResolver = new HostResolver((_name, _options, answer) =>
    answer(null, [{ address: '127.0.0.2', family: 4 }]),
  )
}

const { lookup: systemLookup } = dns

/** Where the name `both` has an address of IPv6 and one of IPv4, as `localhost` on most machines. */
function lookupOfBoth(
  name: string,
  options: LookupOptions,
  answer: Parameters<LookupFunction>[2],
): void {
  if (name !== 'both') return systemLookup(name, options, answer)
  const both = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ]
  if (options.order === 'ipv4first') both.reverse()
  setImmediate(() => {
    if (options.all === true) answer(null, both)
    else answer(null, both[0].address, both[0].family)
  })
}

/** Whether somebody takes a connection there. */
async function isOpen({ host, port }: HostPort): Promise<boolean> {
  return await new Promise((resolve) => {
    const socket = connect({ host, port })
    socket.on('error', () => resolve(false))
    socket.on('close', () => resolve(true))
    socket.resume()
  })
}

describe('PeerPort', () => {
  it('listens at each of its addresses, and at no others', async () => {
    const { port, acceptedCount } = peerPort()
    const addresses = [
      { host: '127.0.0.1', port: await freePort() },
      { host: '127.0.0.2', port: await freePort() },
    ]
    await port.listen(addresses)
    for (const address of addresses) assert.ok(await isOpen(address))
    assert.equal(acceptedCount(), 2)
    assert.equal(await isOpen({ host: '127.0.0.3', port: addresses[0].port }), false)
  })

  it('listens at the ports of all addresses on every address of the machine when told so', async () => {
    const { port } = peerPort(true)
    const number = await freePort()
    await port.listen([
      { host: '127.0.0.1', port: number },
      { host: '127.0.0.2', port: number },
    ])
    assert.ok(await isOpen({ host: '127.0.0.3', port: number }))
  })

  it('listens on IPv6 addresses, too, where its address stands for all', async () => {
    const number = await freePort()
    const loopback6 = { host: '::1', port: number }
    const everywhere = createServer((socket) => socket.destroy())
    await new Promise<void>((resolve) => everywhere.listen(number, resolve))
    const hasIpv6 = await isOpen(loopback6)
    await new Promise((resolve) => everywhere.close(resolve))
    const { port } = peerPort()
    await port.listen([{ host: '0.0.0.0', port: number }])
    assert.ok(await isOpen({ host: '127.0.0.1', port: number }))
    assert.equal(await isOpen(loopback6), hasIpv6)
  })

  it('listens at the IPv4 address of a name that has one, as peers in Java dial it', async (context) => {
    context.mock.method(dns, 'lookup', lookupOfBoth)
    exposeMocks(context)
    const { port } = peerPort()
    const number = await freePort()
    await port.listen([{ host: 'both', port: number }])
    assert.ok(await isOpen({ host: '127.0.0.1', port: number }))
  })

  it('runs on one address when another is unavailable, and reports it', async () => {
    const { port, unavailable } = peerPort()
    const there = { host: '127.0.0.1', port: await freePort() }
    // An address for documentation: no machine has it.
    await port.listen([{ host: '203.0.113.1', port: there.port }, there])
    assert.ok(await isOpen(there))
    const { code, message } = await unavailable
    assert.equal(code, 'PEER_PORT_UNAVAILABLE')
    assert.match(message, /^Cannot open the election port 203\.0\.113\.1:/)
  })

  it('binds an unavailable address as soon as it becomes free', async () => {
    const { port, unavailable, opened } = peerPort()
    const number = await freePort()
    const there = { host: '127.0.0.1', port: number }
    const taken = { host: '127.0.0.2', port: number }
    const holder = createServer((socket) => socket.destroy())
    await new Promise<void>((resolve) => holder.listen(taken, resolve))
    await port.listen([there, taken])
    assert.match(
      (await unavailable).message,
      /^Cannot open the election port 127\.0\.0\.2:.*EADDRINUSE/,
    )
    await new Promise((resolve) => holder.close(resolve))
    assert.equal(await opened, `127.0.0.2:${number}`)
    assert.ok(await isOpen(taken))
    assert.ok(await isOpen(there))
  })

  it('reports the first failure and the final success when attempts are unlimited', async () => {
    const { port, unavailable, opened } = peerPort(false, sockets, 0)
    const taken = { host: '127.0.0.1', port: await freePort() }
    const holder = createServer((socket) => socket.destroy())
    await new Promise<void>((resolve) => holder.listen(taken, resolve))
    const listening = port.listen([taken])
    assert.match(
      (await unavailable).message,
      /^Cannot open the election port 127\.0\.0\.1:.*EADDRINUSE/,
    )
    await new Promise((resolve) => holder.close(resolve))
    await listening
    assert.equal(await opened, `127.0.0.1:${taken.port}`)
    assert.ok(await isOpen(taken))
  })

  it('fails when none of its addresses is available', async () => {
    const { port } = peerPort()
    const nowhere = [1, 2].map((n) => ({ host: `203.0.113.${n}`, port: 3888 }))
    await assert.rejects(port.listen(nowhere), { code: 'PEER_PORT_UNAVAILABLE' })
  })

  it('follows the address of its own host name', async () => {
    const { port, opened } = peerPort(false, new MovedNames({ keepAliveDelayMs: 10_000 }))
    const number = await freePort()
    await port.listen([{ host: 'localhost', port: number }])
    assert.equal(await opened, `localhost:${number} (127.0.0.2)`)
    assert.ok(await isOpen({ host: '127.0.0.2', port: number }))
    assert.equal(await isOpen({ host: 'localhost', port: number }), false)
  })

  it('survives a move during which an old address fails to bind', async () => {
    const { port, unavailable } = peerPort()
    const before = await freePort()
    const after = await freePort()
    const foreign = { host: '203.0.113.1', port: before }
    await port.listen([{ host: '127.0.0.1', port: before }, foreign])
    // The failure is on its way, and the only address that was open is closed.
    await port.listen([{ host: '127.0.0.1', port: after }])
    assert.match((await unavailable).message, /203\.0\.113\.1/)
    assert.ok(await isOpen({ host: '127.0.0.1', port: after }))
  })

  it('leaves addresses that are no longer its own', async () => {
    const { port } = peerPort()
    const before = { host: '127.0.0.1', port: await freePort() }
    const then = { host: '127.0.0.2', port: await freePort() }
    await port.listen([before])
    await port.listen([then])
    assert.equal(await isOpen(before), false)
    assert.ok(await isOpen(then))
  })
})
