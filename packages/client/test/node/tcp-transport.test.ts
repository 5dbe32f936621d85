import assert from 'node:assert/strict'
import dns from 'node:dns'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { after, before, it, mock } from 'node:test'
import { freePort } from '../../../../harness/ports.ts'
import { byAnyAddress } from '../../src/node/any-address.ts'
import { ZooKeeper } from '../../src/node/index.ts'
import { refusalOf } from '../support/refusal.ts'
import { serveOver } from '../support/socket-server.ts'

let server: Server

before(async () => {
  server = createServer()
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})

after(() => server.close())

function address(): string {
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('speaks over a socket, and closes it', async () => {
  server.once('connection', serveOver)
  const zk = new ZooKeeper(address())
  assert.equal(await zk.get('/grün'), 'value of /grün')
  await zk.close()
  assert.equal(zk.state, 'closed')
})

it('reports why no server could be reached', async () => {
  const port = await freePort()
  const { code } = await refusalOf(new ZooKeeper(`127.0.0.1:${port}`))
  assert.equal(code, 'ECONNREFUSED')
})

it('resolves the name at each dial, so that a server may move', async () => {
  const moved = createServer((socket) => serveOver(socket))
  moved.listen((server.address() as AddressInfo).port, '127.0.0.2')
  await once(moved, 'listening')
  server.once('connection', (socket) => {
    serveOver(socket)
    addresses.shift()
    setImmediate(() => socket.destroy())
  })
  const addresses = ['127.0.0.1', '127.0.0.2']
  const asked: string[] = []
  const answer = (
    host: string,
    _: unknown,
    found: (error: null, addresses: readonly { address?: string; family: number }[]) => void,
  ): void => {
    asked.push(host)
    found(null, [{ address: addresses[0], family: 4 }])
  }
  const lookup = mock.method(dns, 'lookup', answer as unknown as typeof dns.lookup)
  const { port } = server.address() as AddressInfo
  const zk = new ZooKeeper(`zookeeper.example:${port}`)
  assert.equal(await zk.get('/a'), 'value of /a')
  await zk.close()
  lookup.mock.restore()
  moved.close()
  assert.deepEqual(asked, ['zookeeper.example', 'zookeeper.example'])
})

function turnAway(socket: Socket): void {
  socket.destroy()
}

/** Always returns the addresses of a name in the same order. */
function lookUpBoth(
  _host: string,
  _options: unknown,
  found: (error: null, addresses: readonly { address: string; family: number }[]) => void,
): void {
  found(null, [
    { address: '127.0.0.1', family: 4 },
    { address: '127.0.0.2', family: 4 },
  ])
}

it('finds the server that serves behind a name of several, in whichever order they are told', async () => {
  const { port } = server.address() as AddressInfo
  const serving = createServer((socket) => serveOver(socket))
  serving.listen(port, '127.0.0.2')
  await once(serving, 'listening')
  server.on('connection', turnAway)
  const lookup = mock.method(dns, 'lookup', lookUpBoth as unknown as typeof dns.lookup)
  const zk = new ZooKeeper(`zookeeper.example:${port}`, { timeout: 10_000 })
  try {
    assert.equal(await zk.get('/a'), 'value of /a')
  } finally {
    await zk.close()
    lookup.mock.restore()
    server.off('connection', turnAway)
    serving.close()
  }
})

it('begins consecutive dials of a name with different addresses', async (context) => {
  context.mock.method(dns, 'lookup', lookUpBoth as unknown as typeof dns.lookup)
  let previous: unknown
  for (let dial = 0; dial < 20; dial++) {
    const first = await new Promise((resolve) => {
      byAnyAddress.lookup!('zookeeper.example', { all: true }, (_, found) => resolve(found[0]))
    })
    assert.notDeepEqual(first, previous)
    previous = first
  }
})

function lookUpInVain(_host: string, _options: unknown, found: (error: Error) => void): void {
  found(new Error('EAI_AGAIN'))
}

it('reconnects to the last address while the name does not resolve', async (t) => {
  const lookup = t.mock.method(dns, 'lookup', lookUpBoth as unknown as typeof dns.lookup)
  server.once('connection', (socket) => {
    lookup.mock.mockImplementation(lookUpInVain as unknown as typeof dns.lookup)
    server.once('connection', serveOver)
    socket.destroy()
  })
  const { port } = server.address() as AddressInfo
  await using zk = new ZooKeeper(`outage.example:${port}`, { deadlineMs: 10_000 })
  assert.equal(await zk.get('/a'), 'value of /a')
})
