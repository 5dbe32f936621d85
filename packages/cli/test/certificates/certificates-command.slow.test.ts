import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { createSecureContext } from 'node:tls'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { startEnsemble } from '@quorate/testkit'
import { quorateFromSource } from '../../../../harness/quorate-server.ts'
import { certificatesSyntax } from '../../src/certificates/certificate-arguments.ts'
import { CertificateDirectory } from '../../src/certificates/certificate-directory.ts'
import { runCommand } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { parse } from '../tool-run.ts'

const scratch = scratchFolder()

it('writes private files and settings with which an ensemble serves TLS', async () => {
  const out = join(scratch, 'with space')
  const { code, stdout } = await runCommand(['certificates', '127.0.0.1,localhost', '--out', out])
  assert.equal(code, 0)
  assert.match(stdout, /quorate shell --server 127\.0\.0\.1:2281 --tls-ca '.*with space\/ca\.pem'/)
  for (const name of ['.', 'ca-key.pem', 'server-127.0.0.1.pem', 'client-admin.pem'])
    assert.equal(statSync(join(out, name)).mode & 0o077, 0, name)
  const lines = readFileSync(join(out, 'server-127.0.0.1.cfg'), 'utf8').trim().split('\n')
  const { secureClientPort, ...settings } = Object.fromEntries(
    lines.map((line) => line.split('=') as [string, string]),
  )
  assert.equal(secureClientPort, '2281')
  await using ensemble = await startEnsemble(2, {
    settings: { ...settings, 'client.portUnification': 'true' },
  })
  const store = join(out, 'client-admin.pem')
  const zk = await ensemble.client({ tls: { ca: join(out, 'ca.pem'), cert: store, key: store } })
  assert.match(JSON.stringify(await zk.whoAmI()), /CN=admin/)
})

it('issues a client certificate only from an existing CA by default, and announces a new CA', async () => {
  const run = (...args: string[]) =>
    quorateFromSource.run(['certificates', ...args], { directory: scratch })
  const refused = await run('--client', 'billing')
  assert.equal(refused.status, 1)
  assert.match(refused.errors, /--out.*CERTIFICATE_AUTHORITY_MISSING/)
  assert.ok(!existsSync(join(scratch, 'quorate-certificates')))
  assert.match((await run('--client', 'a', '--out', 'quorate-certificates')).output, /a new CA/)
  assert.match((await run('--client', 'billing')).output, /^.*\n +created +client-billing/)
})

it('writes a private key store for a browser that opens only with the printed password', async () => {
  const out = join(scratch, 'browser')
  const { stdout } = await runCommand(['certificates', '--browser', 'ann', '--out', out])
  const [, passphrase] = /client-ann\.p12 .* password (\w+)/.exec(stdout)!
  const file = join(out, 'client-ann.p12')
  assert.equal(statSync(file).mode & 0o077, 0)
  assert.ok(!existsSync(join(out, 'client-admin.pem')))
  createSecureContext({ pfx: readFileSync(file), passphrase })
  assert.throws(
    () => createSecureContext({ pfx: readFileSync(file), passphrase: 'other' }),
    /mac verify/,
  )
})

it('keeps the CA and current certificates, and renews the others', async () => {
  const { path } = await CertificateDirectory.open(join(scratch, 'again'))
  const read = (name: string): string => readFileSync(join(path, name), 'utf8')
  const ca = DevelopmentCa.load({ cert: read('ca.pem'), key: read('ca-key.pem') })
  const directory = await CertificateDirectory.open(path)
  assert.equal(await directory.ensureServer('a', ['a']), 'created')
  assert.equal(await directory.ensureServer('a', ['a']), 'kept')
  assert.equal(await directory.ensureServer('a', ['a', '::1']), 'renewed')
  assert.ok(
    new X509Certificate(read('server-a.pem')).verify(new X509Certificate(ca.cert).publicKey),
  )
  const { key, cert } = await ca.issue({ name: 'b', notAfter: new Date(Date.now() + 86_400_000) })
  directory.write('client-b.pem', key + cert, 0o600)
  assert.equal(await directory.ensureClient('b'), 'renewed')
})

it('overwrites neither a foreign key store nor half of a CA', async () => {
  const directory = await CertificateDirectory.open(join(scratch, 'foreign'))
  const { cert } = await (await DevelopmentCa.create()).issue({ name: 'a' })
  directory.write('client-a.pem', cert, 0o600)
  await assert.rejects(directory.ensureClient('a'), { code: 'CERTIFICATE_FOREIGN' })
  assert.equal(readFileSync(join(directory.path, 'client-a.pem'), 'utf8'), cert)
  rmSync(join(directory.path, 'ca-key.pem'))
  await assert.rejects(CertificateDirectory.open(directory.path), {
    code: 'CERTIFICATE_AUTHORITY_UNUSABLE',
  })
})

it('issues a certificate for a wildcard, and keeps it', async () => {
  const [hosts] = parse(certificatesSyntax, ['zk.svc,*.pods.svc']).servers
  const directory = await CertificateDirectory.open(join(scratch, 'wildcard'))
  assert.equal(await directory.ensureServer('zk', hosts), 'created')
  assert.equal(await directory.ensureServer('zk', hosts), 'kept')
  const certificate = new X509Certificate(readFileSync(join(directory.path, 'server-zk.pem')))
  assert.equal(certificate.checkHost('zk-0.pods.svc'), '*.pods.svc')
})

it('refuses invalid arguments', () => {
  for (const [args, message] of [
    [[], /No host/],
    [['zk1:2181'], /without a port/],
    [['../zk1'], /Invalid host/],
    [['zk1', 'ZK1'], /twice/],
    [['--client', 'a,O=b'], /Invalid --client/],
    [['zk1', '--port', '0'], /Invalid --port/],
    [['zk1', '--install-dir', '/a\nskipACL=yes'], /control characters/],
  ] as const)
    assert.throws(() => parse(certificatesSyntax, args), message)
})
