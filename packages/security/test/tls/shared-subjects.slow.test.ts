/** Chains without key identifiers in which two certificates have the same subject. */
import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { describe, it, type TestContext } from 'node:test'
import { connect, type ConnectionOptions, createSecureContext, TLSSocket } from 'node:tls'
import { connectTls } from '@quorate/client/node/certificates/second-verification'
import type { IssuedCertificate } from '../../src/development-ca.ts'
import { HttpsAcceptor } from '../../src/tls/https-acceptor.ts'
import {
  authority,
  type Bare,
  bare,
  bareList,
  type BareOptions,
  loopback,
  trustedBlock,
  usage,
  x509,
} from './bare-certificates.ts'
import { handshake, storeOf, Stores } from './credentials-fixture.ts'

const host = '127.0.0.1'
const old = await bare('CA')
const renewed = await bare('CA')

/** The peer's key and chain, and the certificates to trust. */
type Scene = readonly [peer: IssuedCertificate, trusted: string]

const chain = (leaf: Bare, ...issuers: Bare[]): IssuedCertificate => ({
  key: leaf.key,
  cert: [leaf, ...issuers].map(({ cert }) => cert).join(''),
})
const both = old.cert + renewed.cert
const leafWith = async (options: BareOptions): Promise<Scene> => [
  chain(await bare('a', renewed, options)),
  both,
]
async function rootWith(options: BareOptions): Promise<Scene> {
  const root = await bare('CA', undefined, options)
  return [chain(await bare('a', root)), old.cert + root.cert]
}
async function middleWith(options: BareOptions, root = renewed): Promise<Scene> {
  const middle = await bare('middle', root, options)
  return [chain(await bare('a', middle), middle), old.cert + root.cert]
}
const pinned = await Promise.all([1, 2].map(() => bare('a', undefined, { extensions: [loopback] })))
const { digitalSignature, dataEncipherment } = x509.KeyUsageFlags
const emailOnly = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.emailProtection])
const unknown = new x509.Extension('1.2.3.4', true, new Uint8Array([5, 0]))
const onlyNameX = new x509.Extension(
  '2.5.29.30',
  false,
  new Uint8Array(Buffer.from('3007a0053003820178', 'hex')),
)

const valid: Readonly<Record<string, Scene>> = {
  'the first of two CAs with one name': [chain(await bare('a', old)), both],
  'the second of two CAs with one name': await leafWith({}),
  'the second CA, which has another type of key': await rootWith({ rsaBits: 2048 }),
  'a CA with the same name as the certificate': [chain(await bare('CA', old)), old.cert],
  'an intermediate CA of the second CA': await middleWith({ extensions: [authority(0)] }),
  'itself, like another trusted one with the same name': [
    chain(pinned[1]),
    pinned[0].cert + pinned[1].cert,
  ],
}

const invalid: Readonly<Record<string, Scene>> = {
  'an untrusted CA with the trusted name': [chain(await bare('a', await bare('CA'))), both],
  'its own signature and the trusted name': [
    chain(await bare('CA', undefined, { extensions: [loopback] })),
    both,
  ],
  'an untrusted CA that it includes': [chain(await bare('a', renewed), renewed), old.cert],
  'a past validity period': await leafWith({ days: [-9, -1] }),
  'a future validity period': await leafWith({ days: [1, 9] }),
  'another purpose': await leafWith({ extensions: [loopback, emailOnly] }),
  'another key usage': await leafWith({
    extensions: [loopback, new x509.KeyUsagesExtension(dataEncipherment)],
  }),
  'an unknown critical extension': await leafWith({ extensions: [loopback, unknown] }),
  'a SHA-1 signature': await leafWith({ hash: 'SHA-1' }),
  'a weak CA': await rootWith({ rsaBits: 1024 }),
  'an expired CA': await rootWith({ days: [-9, -1] }),
  'a trusted issuer that is not a CA': await rootWith({
    extensions: [new x509.BasicConstraintsExtension(false)],
  }),
  'an intermediate issuer that is not a CA': await middleWith({ extensions: [loopback] }),
  'a CA that may not sign certificates': await rootWith({
    extensions: [authority(), new x509.KeyUsagesExtension(digitalSignature)],
  }),
  'a CA for another purpose': await middleWith({ extensions: [authority(), emailOnly] }),
  'a CA with name constraints': await middleWith({ extensions: [authority(), onlyNameX] }),
  'too many intermediate CAs': await middleWith(
    { extensions: [authority()] },
    await bare('CA', undefined, { extensions: [authority(0)] }),
  ),
  'a CA that is marked as rejected': [
    chain(await bare('a', renewed)),
    old.cert + trustedBlock(renewed, '3008a0060604551d2500'),
  ],
}

async function listen(t: TestContext, accepted: (tcp: Socket) => void): Promise<number> {
  const server = createServer((tcp) => {
    t.after(() => tcp.destroy())
    accepted(tcp.on('error', () => {}))
  })
  t.after(() => void server.close())
  await once(server.listen(0, host), 'listening')
  return (server.address() as AddressInfo).port
}

/** The client sends each record separately, so that the server has to wait for input after it has checked the chain. */
async function verdictOnClient(
  t: TestContext,
  [peer, trusted]: Scene,
  options: ConnectionOptions = {},
  alter: (record: Buffer) => void = () => {},
): Promise<string> {
  const stores = new Stores(t)
  stores.write('trust', trusted)
  const acceptor = new HttpsAcceptor(await stores.open())
  const verdict = Promise.withResolvers<string>()
  const port = await listen(t, (tcp) => {
    acceptor.accept(tcp).then(
      () => verdict.resolve('accepted'),
      (error: Error) => verdict.resolve(error.message),
    )
  })
  const tcp = connectTcp(port, host)
    .setNoDelay()
    .on('error', () => {})
  const sendFirst = (bytes: Buffer, done: () => void): void => {
    if (bytes.length === 0) return done()
    const end = 5 + bytes.readUInt16BE(3)
    alter(bytes.subarray(0, end))
    tcp.write(bytes.subarray(0, end), () =>
      setImmediate(() => setImmediate(sendFirst, bytes.subarray(end), done)),
    )
  }
  const socket = new Duplex({
    read() {},
    write: (bytes: Buffer, _, done) => sendFirst(bytes, done),
  })
  tcp.on('data', (bytes) => socket.push(bytes))
  connect({
    socket,
    ...peer,
    ...options,
    ciphers: 'DEFAULT:@SECLEVEL=0',
    rejectUnauthorized: false,
  }).on('error', () => tcp.end())
  return await verdict.promise
}

async function verdictOnServer(
  t: TestContext,
  [peer, ca]: Scene,
  options: ConnectionOptions = {},
): Promise<string> {
  const secureContext = createSecureContext({ ...peer, ciphers: 'DEFAULT:@SECLEVEL=0' })
  const port = await listen(t, (tcp) =>
    new TLSSocket(tcp, { isServer: true, secureContext }).on('error', () => {}),
  )
  return await once(connectTls({ host, port, ca, ...options }), 'secureConnect').then(
    () => 'accepted',
    (error: NodeJS.ErrnoException) => String(error.code),
  )
}

for (const [side, verdictOn] of [
  ['client', verdictOnClient],
  ['server', verdictOnServer],
] as const)
  describe(`a ${side}'s certificate`, { timeout: 60_000 }, () => {
    for (const [what, scene] of Object.entries(valid))
      it(`is accepted if it is signed by ${what}`, async (t) => {
        for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const)
          assert.equal(await verdictOn(t, scene, { maxVersion }), 'accepted')
      })

    for (const [what, scene] of Object.entries(invalid))
      it(`is refused with ${what}`, async (t) =>
        assert.notEqual(await verdictOn(t, scene), 'accepted'))

    it('is refused if it is only for the other role', async (t) => {
      const scene = await leafWith({
        extensions: [loopback, usage(side === 'client' ? 'server' : 'client')],
      })
      assert.match(await verdictOn(t, scene), /INVALID_PURPOSE|does not allow this role/)
    })
  })

describe('two CAs with one name', { timeout: 60_000 }, () => {
  it("do not exempt a server from the check of its host's name", async (t) => {
    const verdict = await verdictOnServer(t, await leafWith({}), { servername: 'other' })
    assert.equal(verdict, 'ERR_TLS_CERT_ALTNAME_INVALID')
  })

  it('do not exempt a client from proving that it has the key', async (t) => {
    const handshakeRecord = 22
    const certificateVerify = 15
    const verdict = await verdictOnClient(
      t,
      await leafWith({}),
      { maxVersion: 'TLSv1.2' },
      (record) => {
        if (record[0] === handshakeRecord && record[5] === certificateVerify)
          record[record.length - 1] ^= 1
      },
    )
    assert.notEqual(verdict, 'accepted')
  })

  it('each have their own revocation list', async (t) => {
    const clients = [chain(await bare('a', old)), chain(await bare('a', renewed))]
    const oldList = await bareList(old, false)
    const renewedList = await bareList(renewed, false)
    for (const [lists, ...verdicts] of [
      [oldList + renewedList, /^accepted/, /^accepted/],
      [oldList + (await bareList(renewed, true)), /^accepted/, /is revoked/],
      [(await bareList(old, true)) + renewedList, /is revoked/, /^accepted/],
      [oldList + (await bareList(renewed, false, -1)), /^accepted/, /has expired/],
      [oldList + (await bareList(await bare('CA'), false)), /^accepted/, /no revocation list/],
    ] as const) {
      const stores = new Stores(t)
      stores.write('trust', both)
      const credentials = await stores.open({ crlFile: stores.write('crl', lists) })
      for (const [i, client] of clients.entries())
        assert.match(await handshake(credentials, client), verdicts[i])
    }
  })

  it('are not confused in the chain that a server sends', async (t) => {
    const stores = new Stores(t)
    stores.write('trust', both)
    stores.write('key', storeOf(await bare('a', renewed)))
    const acceptor = new HttpsAcceptor(await stores.open({ clientAuth: 'none' }))
    const port = await listen(t, (tcp) => void acceptor.accept(tcp).catch(() => {}))
    const socket = connect({ host, port, rejectUnauthorized: false }).on('error', () => {})
    await once(socket, 'secureConnect')
    const { fingerprint } = socket.getPeerCertificate(true).issuerCertificate
    assert.equal(fingerprint, new X509Certificate(renewed.cert).fingerprint)
  })
})
