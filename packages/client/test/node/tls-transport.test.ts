import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, it, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import {
  createServer,
  type Server,
  type TlsOptions as ServerOptions,
  type TLSSocket,
} from 'node:tls'
import { type TlsOptions, ZooKeeper } from '../../src/node/index.ts'
import { tlsTransport } from '../../src/node/tls-transport.ts'
import type { Transport } from '../../src/world.ts'
import { authority, firstClient, secondClient, serverCertificate } from '../support/certificates.ts'
import { refusalOf } from '../support/refusal.ts'
import { serveOver } from '../support/socket-server.ts'

let server: Server
let folder: string
/** The names in the certificates of the clients that came. */
let clients: unknown[]
let sockets: TLSSocket[]

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'quorate-tls-'))
  server = createServer(
    { ...serverCertificate, ca: authority, requestCert: true, rejectUnauthorized: false },
    (socket) => {
      sockets.push(socket)
      clients.push(socket.getPeerCertificate().subject?.CN)
      serveOver(socket)
    },
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
})
after(async () => {
  server.close()
  await rm(folder, { recursive: true })
})
beforeEach(() => {
  clients = []
  sockets = []
})

function client(tls: TlsOptions, host = '127.0.0.1'): ZooKeeper {
  const { port } = server.address() as AddressInfo
  return new ZooKeeper(`${host}:${port}`, { tls })
}

it('encrypts, and trusts an authority by its certificate', async () => {
  await using zk = client({ ca: authority })
  assert.equal(await zk.get('/a'), 'value of /a')
  assert.deepEqual(clients, [undefined])
})

it('shows its own certificate', async () => {
  await using zk = client({ ca: [authority], ...firstClient })
  assert.equal(await zk.get('/a'), 'value of /a')
  assert.deepEqual(clients, ['first'])
})

it('trusts nobody whom no authority of its own has signed', async () => {
  const { code } = await refusalOf(client({}))
  assert.equal(code, 'SELF_SIGNED_CERT_IN_CHAIN')
  assert.deepEqual(
    sockets.flatMap((socket) => socket.authorized),
    [],
  )
})

it('demands that the certificate names the host, if not told otherwise', async () => {
  const other = { ca: authority, servername: 'other.example' }
  const { code } = await refusalOf(client(other))
  assert.equal(code, 'ERR_TLS_CERT_ALTNAME_INVALID')
  await using lax = client({ ...other, verifyHostname: false })
  assert.equal(await lax.get('/a'), 'value of /a')
})

for (const [what, host, options, expected] of [
  ['the host name as given', 'localhost', {}, 'localhost'],
  ['no name for an IP address', '127.0.0.1', {}, false],
  ['the name in servername', '127.0.0.1', { servername: 'localhost' }, 'localhost'],
  ['a name without its trailing dot', '127.0.0.1', { servername: 'localhost.' }, 'localhost'],
  ['no name if servername is empty', 'localhost', { servername: '' }, false],
  ['no name if servername is an IP address', 'localhost', { servername: '127.0.0.1' }, false],
] as const)
  it(`sends ${what} in the SNI extension`, async () => {
    await using zk = client({ ca: authority, ...options }, host)
    await zk.get('/a')
    assert.equal(sockets[0].servername, expected)
  })

it('reads its files again at each dial', async () => {
  const files = { ca: join(folder, 'ca'), cert: join(folder, 'cert'), key: join(folder, 'key') }
  await writeFile(files.ca, authority)
  await writeFile(files.cert, firstClient.cert)
  await writeFile(files.key, firstClient.key)
  await using zk = client(files)
  await zk.get('/a')
  await writeFile(files.cert, secondClient.cert)
  await writeFile(files.key, secondClient.key)
  const isBack = new Promise<void>((resolve) => {
    zk.on('state', ({ state }) => {
      if (state === 'connected') resolve()
    })
  })
  sockets[0].destroy()
  await isBack
  assert.equal(await zk.get('/b'), 'value of /b')
  assert.deepEqual(clients, ['first', 'second'])
})

/** Dials once. @returns the number of steps that the process has made meanwhile, or the cause of a failure */
async function dialInSteps(transport: Transport, stepMs: number): Promise<unknown> {
  const { port } = server.address() as AddressInfo
  let stepCount = 0
  let outcome: unknown
  const link = transport.dial(
    { host: '127.0.0.1', port },
    { opened: () => (outcome = stepCount), received() {}, closed: (cause) => (outcome = cause) },
  )
  const isOver = (): boolean => outcome !== undefined
  for (; !isOver(); await setImmediate()) {
    stepCount++
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, stepMs)
  }
  link.close()
  return outcome
}

async function filesOf(name: string) {
  const path = (part: string): string => join(folder, `${name}.${part}`)
  const files = { ca: path('ca'), cert: path('cert'), key: path('key') }
  await writeFile(files.ca, authority)
  await writeFile(files.cert, firstClient.cert)
  await writeFile(files.key, firstClient.key)
  return files
}

it('costs a busy process no more steps with files than with PEM text', async () => {
  const stepCounts: number[] = []
  for (const options of [await filesOf('busy'), { ca: authority, ...firstClient }]) {
    const transport = tlsTransport(options)
    await dialInSteps(transport, 0)
    stepCounts.push((await dialInSteps(transport, 110)) as number)
  }
  assert.ok(stepCounts[0] <= stepCounts[1] + 1, stepCounts.join(' and '))
})

it('fails a later dial while a file is missing, and recovers when it is back', async () => {
  const files = await filesOf('missing')
  const transport = tlsTransport(files)
  await dialInSteps(transport, 0)
  await rm(files.key)
  // If the disk is slow, the first dial still uses the previous contents.
  await dialInSteps(transport, 0)
  assert.match(String(await dialInSteps(transport, 0)), /the TLS options cannot be used: ENOENT/)
  await writeFile(files.key, firstClient.key)
  assert.equal(typeof (await dialInSteps(transport, 0)), 'number')
})

it('says which file it could not use', async () => {
  const missing = join(folder, 'missing')
  const { message } = await refusalOf(client({ ca: missing }))
  assert.match(message, /^the TLS options cannot be used: ENOENT.*missing/)
  const broken = { ca: authority, cert: '-----BEGIN nonsense', key: firstClient.key }
  assert.match((await refusalOf(client(broken))).message, /^the TLS options cannot be used: /)
})

const encrypted = createPrivateKey(firstClient.key)
  .export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'right' })
  .toString()

it('takes the key from cert, wherever it is in the file', async () => {
  for (const cert of [
    firstClient.key + firstClient.cert,
    authority + firstClient.cert + encrypted,
  ]) {
    await using zk = client({ ca: authority, cert, passphrase: 'right' })
    await zk.get('/a')
  }
  assert.deepEqual(clients, ['first', 'first'])
})

it('says what is wrong with a key or a certificate', async () => {
  const { cert, key } = firstClient
  for (const [options, expected] of [
    [{ cert, key: secondClient.key }, /does not match the certificate/],
    [{ cert, key: serverCertificate.cert }, /key contains no PEM private key/],
    [{ cert, key: key.replace(/\n.{8}/, '\n') }, /key is damaged/],
    [{ cert: cert + encrypted }, /no passphrase is set/],
    [{ cert: cert + encrypted, passphrase: 'wrong' }, /passphrase is wrong/],
    [{ cert: key }, /cert contains no PEM certificate/],
    [{ ca: key }, /ca contains no certificate/],
  ] as const)
    assert.match((await refusalOf(client({ ca: authority, ...options }))).message, expected)
})

async function refusalBy(
  t: TestContext,
  options: ServerOptions,
  serve: (socket: TLSSocket) => void,
  tls: TlsOptions,
): Promise<string> {
  const other = createServer({ ...serverCertificate, ca: authority, ...options }, serve)
  t.after(() => void other.close())
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const { port } = other.address() as AddressInfo
  return (await refusalOf(new ZooKeeper(`127.0.0.1:${port}`, { tls: { ca: authority, ...tls } })))
    .message
}

const hangUp = (socket: TLSSocket): void => void socket.destroy()

function answerOnlyWords(socket: TLSSocket): void {
  socket
    .on('error', () => {})
    .once('data', (bytes: Buffer) => socket.end(String(bytes) === 'srvr' ? 'not serving' : ''))
}

it('distinguishes a refused certificate from a server without a leader', async (t) => {
  const required = { requestCert: true }
  assert.match(await refusalBy(t, required, hangUp, {}), /requires a client certificate/)
  assert.match(
    await refusalBy(t, required, hangUp, { cert: firstClient.cert }),
    /tls\.cert contains no private key/,
  )
  assert.match(await refusalBy(t, {}, hangUp, firstClient), /refused the client certificate/)
  assert.match(await refusalBy(t, {}, answerOnlyWords, firstClient), /may have no leader/)
})
