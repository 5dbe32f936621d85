/** How a command finds the admin port. `maintenance.slow.test.ts` covers the members of an ensemble. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { it } from 'node:test'
import type { AdminListing } from '@quorate/server/four-letter-words/admin-word'
import { adminAddressOf, findAdminServers } from '../../src/connection/admin-discovery.ts'

/** An address for documentation. It is only compared, and never dialled. */
const remote = { host: '192.0.2.1', port: 2181 }
const local = { host: '127.0.0.1', port: 2181 }

function listing(admin: Partial<NonNullable<AdminListing['admin']>> = {}): AdminListing {
  const defaults = { address: '0.0.0.0', port: 9090, commandUrl: '/c' }
  const protocols = { acceptsHttp: true, acceptsHttps: false }
  return { clientPorts: [2181], admin: { ...defaults, ...protocols, ...admin } }
}

async function find(...args: Parameters<typeof adminAddressOf>): Promise<string> {
  const found = await adminAddressOf(...args)
  return typeof found === 'string' ? found : found.url.href
}

it('uses the host that the user gave, with the reported port and path', async () => {
  assert.equal(await find(remote, listing(), false), 'http://192.0.2.1:9090/c')
  assert.equal(
    await find(remote, listing({ acceptsHttps: true }), true),
    'https://192.0.2.1:9090/c',
  )
})

it('sends the login of a TLS connection without encryption only within this machine', async () => {
  assert.equal(await find(local, listing(), true), 'http://127.0.0.1:9090/c')
  assert.match(await find(remote, listing(), true), /would not be encrypted/)
})

it('refuses an address that may belong to another server', async () => {
  assert.match(await find(remote, listing({ address: '127.0.0.1' }), false), /only its own machine/)
  assert.match(await find({ ...local, port: 2182 }, listing(), false), /is forwarded/)
  assert.match(await find({ ...local, port: 2182 }, undefined, false), /does not report/)
})

it('assumes the default admin port for another release on the default client port', async () => {
  assert.equal(await find(remote, undefined, false), 'http://192.0.2.1:8080/commands')
})

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

it('prefers the default admin port of a host without a port, if an admin server is there', async () => {
  let { admin } = listing()
  await using client = createServer((socket) =>
    socket.once('data', (word) =>
      socket.end(
        word.toString() === 'srvr'
          ? 'Zookeeper version: quorate\n'
          : JSON.stringify({ clientPorts: [socket.localPort], admin }),
      ),
    ),
  )
  await using http = createHttpServer(({ url }, response) =>
    response.end(url === '/custom/ruok' ? '{"command":"ruok"}' : 'another program'),
  )
  const address = { ...local, port: await portOf(client) }
  const origin = `http://127.0.0.1:${await portOf(http)}`
  const warnings: string[] = []
  const warn = (text: string): void => void warnings.push(text)
  const choose = async (path: string): Promise<string> => {
    const search = { direct: new URL(origin + path), tls: undefined, timeoutMs: 5_000, warn }
    return (await findAdminServers([address], search))[0].url.href
  }

  assert.equal(await choose('/commands'), 'http://127.0.0.1:9090/c')
  assert.deepEqual(warnings, [])
  assert.equal(await choose('/custom'), `${origin}/custom`)
  assert.match(warnings.join(), /may not belong to the server/)
  admin = null
  assert.equal(await choose('/custom'), `${origin}/custom`)
  await assert.rejects(choose('/commands'), { code: 'ADMIN_PORT_UNKNOWN' })
})
