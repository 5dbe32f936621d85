/** Revocation lists with intermediate CAs. Every port accepts and dials with the contexts that are tested here. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { it, type TestContext } from 'node:test'
import { createServer } from 'node:tls'
import type { IssuedCertificate } from '../../src/development-ca.ts'
import type { TlsCredentials } from '../../src/tls/credentials.ts'
import { dialTls } from '../../src/tls/secure-sockets.ts'
import { describeTlsError } from '../../src/tls/tls-errors.ts'
import { authority, type Bare, bare, bareList } from './bare-certificates.ts'
import { handshake, Stores } from './credentials-fixture.ts'

const host = '127.0.0.1'
const root = await bare('top')
const policy = await bare('policy', root, { extensions: [authority()] })
const issuing = await bare('issuing', policy, { extensions: [authority()] })
const leaf = await bare('leaf', issuing)
const authorities = [issuing, policy, root]

const pemOf = (chain: readonly Bare[]): string => chain.map(({ cert }) => cert).join('')
const peers = [[leaf], [leaf, issuing, policy], [leaf, ...authorities]].map((chain) => ({
  key: leaf.key,
  cert: pemOf(chain),
}))

async function open(t: TestContext, trusted: Bare[], listed = authorities, revoking?: Bare) {
  const stores = new Stores(t)
  stores.write('trust', pemOf(trusted))
  const lists = await Promise.all(listed.map((one) => bareList(one, one === revoking)))
  const credentials = await stores.open({ crlFile: stores.write('crl', lists.join('')) })
  return { credentials, warnings: stores.messages('TLS_SETTING_INCOMPLETE').join('\n') }
}

/** Checks the verdict on the peer as a client and as a server. */
async function assertVerdict(
  credentials: TlsCredentials,
  peer: IssuedCertificate,
  verdict: RegExp,
) {
  assert.match(await handshake(credentials, peer), verdict)
  await using server = createServer(peer, (socket) => socket.on('error', () => {}).resume())
  await once(server.listen(0, host), 'listening')
  const tcp = connect((server.address() as AddressInfo).port, host)
  const socket = dialTls(tcp, credentials.contexts, { host, rejectUnauthorized: true })
  const found = await once(socket, 'secureConnect').then(() => 'accepted', describeTlsError)
  socket.destroy()
  assert.match(found, verdict)
}

it('accepts a valid certificate, whatever the order of the chain file', async (t) => {
  for (const trusted of [authorities, authorities.toReversed(), [policy, root, issuing]]) {
    const { credentials, warnings } = await open(t, trusted)
    assert.equal(warnings, '')
    for (const peer of peers) await assertVerdict(credentials, peer, /^accepted/)
  }
  for (const trusted of [[root], [policy, root]])
    await assertVerdict((await open(t, trusted)).credentials, peers[1], /^accepted/)
})

it('refuses a certificate if it or a CA of the chain file is revoked', async (t) => {
  for (const revoking of authorities) {
    const { credentials } = await open(t, authorities, authorities, revoking)
    await assertVerdict(credentials, peers[0], /is revoked/)
  }
})

it('refuses a chain that lacks a list, and warns of that', async (t) => {
  const { credentials, warnings } = await open(t, authorities, [issuing, root])
  assert.match(warnings, /no revocation list of "CN=policy"/)
  await assertVerdict(credentials, peers[1], /no revocation list/)
})

it('warns of a chain file that does not reach its root', async (t) => {
  assert.match((await open(t, [issuing, policy])).warnings, /lacks the issuer of "CN=policy"/)
  assert.match((await open(t, [issuing, root])).warnings, /lacks the issuer of "CN=issuing"/)
})
