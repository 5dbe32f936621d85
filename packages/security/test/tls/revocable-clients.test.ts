import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { it, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { connect } from 'node:tls'
import { until } from '../../../../harness/wait.ts'
import type { IssuedCertificate } from '../../src/development-ca.ts'
import { readRevocationLists } from '../../src/key-stores/revocation-lists.ts'
import type { TlsCredentials } from '../../src/tls/credentials.ts'
import { HttpsAcceptor } from '../../src/tls/https-acceptor.ts'
import { RevocableClients } from '../../src/tls/revocable-clients.ts'
import { authority, bare, bareList } from './bare-certificates.ts'
import { ca, client, Stores } from './credentials-fixture.ts'

const host = '127.0.0.1'

/** Returns the server's end. `begun` runs when the server has chosen its contexts, before the client's hello. */
async function accept(
  t: TestContext,
  credentials: TlsCredentials,
  { key, cert }: IssuedCertificate,
  begun?: () => Promise<void>,
) {
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const socket = createConnection((server.address() as AddressInfo).port, host)
  t.after(() => socket.destroy())
  const [tcp] = (await once(server, 'connection')) as [Socket]
  server.close()
  const accepted = new HttpsAcceptor(credentials).accept(tcp)
  await begun?.()
  connect({ socket, host, key, cert, ca: ca.cert }).on('error', () => {})
  return (await accepted).socket.resume()
}

function reload(stores: Stores, lists: string): Promise<void> {
  stores.write('crl', lists)
  return until(() => stores.messages('TLS_CONNECTIONS_REVOKED').length > 0)
}

it('closes the connections and handshakes that a reloaded list names, and no others', async (t) => {
  const stores = new Stores(t)
  const credentials = await stores.open({ crlFile: stores.write('crl', await ca.crl([])) })
  const revoked = await accept(t, credentials, client)
  const renewed = await accept(t, credentials, await ca.issue({ name: 'client' }))
  const list = await ca.crl([client])
  await assert.rejects(
    accept(t, credentials, client, () => reload(stores, list)),
    /is revoked/,
  )
  assert.deepEqual([revoked.destroyed, renewed.destroyed], [true, false])
})

it('closes a connection whose intermediate CA is revoked, whichever side has that', async (t) => {
  const root = await bare('top')
  const issuing = await bare('issuing', root, { extensions: [authority()] })
  const { key, cert } = await bare('leaf', issuing)
  const lists = async (revokes: boolean) =>
    (await bareList(root, revokes)) + (await bareList(issuing, false))
  for (const [trusted, presented] of [
    [issuing.cert, ''],
    ['', issuing.cert],
  ]) {
    const stores = new Stores(t)
    stores.write('trust', root.cert + trusted)
    const credentials = await stores.open({ crlFile: stores.write('crl', await lists(false)) })
    const socket = await accept(t, credentials, { key, cert: cert + presented })
    await reload(stores, await lists(true))
    assert.ok(socket.destroyed)
  }
})

it('closes many connections over several event-loop iterations', async () => {
  const clients = new RevocableClients()
  const certificate = new X509Certificate(client.cert)
  const sockets = Array.from({ length: 500 }, () => new PassThrough())
  for (const socket of sockets)
    clients.add(socket, certificate, { anchors: [], allowsPartialChain: false })
  const closing = clients.closeRevoked(
    readRevocationLists(Buffer.from(await ca.crl([client]))).lists,
  )
  await setImmediate()
  assert.deepEqual([sockets[0].destroyed, sockets[499].destroyed], [true, false])
  assert.equal(await closing, 500)
})
