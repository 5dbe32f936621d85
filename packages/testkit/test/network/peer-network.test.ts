import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { test } from 'node:test'
import { PeerNetwork } from '../../src/network/peer-network.ts'

const limits = { timeout: 5_000 }

test('what was dialled in a silence is connected when it ends', limits, async (t) => {
  const { server, port } = await listening()
  t.after(() => server.close())
  const network = new PeerNetwork()
  network.silence([1])
  const socket = network.connect(2, 1, { port, host: '127.0.0.1' })
  t.after(() => socket.destroy())
  const connected = once(socket, 'connect', { signal: t.signal })
  network.heal()
  await connected
})

test('who dials while the network is parted is told', limits, async (t) => {
  const { server, port } = await listening()
  t.after(() => server.close())
  const network = new PeerNetwork()
  const socket = network.connect(2, 1, { port, host: '127.0.0.1' })
  const refused = once(socket, 'error', { signal: t.signal })
  network.partition([[1]])
  assert.match(String(await refused), /partitioned/)
})

async function listening(): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer((socket) => socket.on('error', () => {}).resume())
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { server, port: (server.address() as AddressInfo).port }
}
