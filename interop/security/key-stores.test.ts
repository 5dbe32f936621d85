/** Quorate reads the stores that keytool and openssl write, and formats names as Java does. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import { createSecureContext } from 'node:tls'
import { DevelopmentCa } from '@quorate/security/development-ca'
import { readTlsClientOptions } from '@quorate/security/tls/client-options'
import { quickJvm } from '../../harness/foreign-programs.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { awkwardNames } from '../../packages/security/test/tls/awkward-names.ts'

const directory = scratchDirectory('key-stores')
const password = 'changeit'
const path = (name: string): string => join(directory, name)

function run(program: string, args: readonly string[]): string {
  return execFileSync(program, args, {
    cwd: directory,
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: 120_000,
  })
}
const openssl = (line: string): string => run('openssl', line.split(' '))
const keytool = (line: string): string =>
  run('keytool', [...quickJvm.map((flag) => `-J${flag}`), '-noprompt', ...line.split(' ')])

/** Returns the subjects of the chain, after checking that it fits the key. */
async function chainIn(name: string, secret = password): Promise<string[]> {
  const options = await readTlsClientOptions({
    keyStore: { location: path(name), password: secret },
  })
  createSecureContext(options)
  const chain = (options.cert as string)
    .split(/(?=-----BEGIN)/)
    .map((pem) => new X509Certificate(pem))
  assert.ok(chain[0]!.checkPrivateKey(createPrivateKey(options.key as string)))
  return chain.map(({ subject }) => subject)
}

async function anchorsIn(name: string, secret = password): Promise<string[]> {
  const { ca } = await readTlsClientOptions({
    trustStore: { location: path(name), password: secret },
  })
  return (ca as string[]).map((pem) => new X509Certificate(pem).subject).toSorted()
}

const chain = ['CN=leaf', 'CN=middle']
const exportLeaf = 'pkcs12 -export -in leaf.pem -certfile root.pem -name leaf'

before(async () => {
  const root = await DevelopmentCa.create({ name: 'root' })
  const leaf = await (await root.intermediate({ name: 'middle' })).issue({ name: 'leaf' })
  writeFileSync(path('root.pem'), root.cert)
  writeFileSync(path('leaf.pem'), leaf.key + leaf.cert)
  openssl(`${exportLeaf} -passout pass:${password} -out leaf.p12`)
})

describe('stores from openssl', () => {
  for (const flags of [
    '-macalg sha256',
    '-legacy',
    '-legacy -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-2DES -nomaciter',
    '-certpbe AES-128-CBC -keypbe DES-EDE3-CBC -macalg sha512',
    '-certpbe NONE -keypbe NONE -nomac',
  ]) {
    test(`PKCS12 with ${flags}`, async () => {
      for (const secret of [password, '', 'pässwörd-東京'.repeat(5)]) {
        openssl(`${exportLeaf} ${flags} -passout pass:${secret} -out variant.p12`)
        assert.deepEqual(await chainIn('variant.p12', secret), chain)
      }
    })
  }

  test('PKCS12 with a wrong password or an unsupported cipher', async () => {
    await assert.rejects(chainIn('leaf.p12', 'wrong'), /leaf\.p12 .*password is wrong/)
    await assert.rejects(chainIn('leaf.p12', ''), /leaf\.p12 .*needs a password/)
    openssl(`${exportLeaf} -keypbe CAMELLIA-128-CBC -passout pass:${password} -out odd.p12`)
    await assert.rejects(chainIn('odd.p12'), /unsupported algorithm/)
  })

  test('a PKCS12 trust store', async () => {
    openssl(`pkcs12 -export -nokeys -in root.pem -passout pass:${password} -out roots.p12`)
    assert.deepEqual(await anchorsIn('roots.p12'), ['CN=root'])
    await assert.rejects(chainIn('roots.p12'), /no private key/)
  })

  test('PEM with RSA and Ed25519 keys, in each encryption', async () => {
    for (const [type, conversion] of [
      ['rsa:2048', 'rsa -traditional -aes128'],
      ['ed25519', 'pkcs8 -topk8 -v2 aes-256-cbc'],
      ['ed25519', 'pkcs8 -topk8 -v1 PBE-SHA1-3DES'],
    ]) {
      openssl(`req -x509 -newkey ${type} -nodes -subj /CN=self -keyout self.key -out self.crt`)
      const key = openssl(`${conversion} -in self.key -passout pass:${password}`)
      writeFileSync(path('self.pem'), key + readFileSync(path('self.crt'), 'utf8'))
      assert.deepEqual(await chainIn('self.pem'), ['CN=self'])
    }
  })
})

describe('stores from keytool', () => {
  for (const [kind, flags] of [
    ['JKS', '-storetype JKS'],
    ['PKCS12', '-storetype PKCS12'],
    ['legacy PKCS12', '-storetype PKCS12 -J-Dkeystore.pkcs12.legacy'],
  ] as const) {
    test(`${kind} in a file named .jks`, async () => {
      const name = `${kind.replace(' ', '-')}.jks`
      const store = `-keystore ${name} -storepass ${password} ${flags}`
      keytool(`-importkeystore -srckeystore leaf.p12 -srcstorepass ${password} ${store}`)
      assert.deepEqual(await chainIn(name), chain)
      await assert.rejects(chainIn(name, 'wrong'), /password is wrong/)
      // As in Java, the issuers in a key's chain are not trusted until they are imported.
      assert.deepEqual(await anchorsIn(name), ['CN=leaf'])
      keytool(`-importcert -alias root -file root.pem ${store}`)
      assert.deepEqual(await anchorsIn(name), ['CN=leaf', 'CN=root'])
      assert.deepEqual(await chainIn(name), chain)
    })
  }

  test('JKS with a generated RSA key, whose password then changes', async () => {
    const store = `-keystore rsa.jks -storetype JKS -storepass ${password} -alias a -keypass ${password}`
    keytool(`-genkeypair -keyalg RSA -keysize 2048 -dname CN=rsa ${store}`)
    assert.deepEqual(await chainIn('rsa.jks'), ['CN=rsa'])
    keytool(`-keypasswd -new another ${store}`)
    await assert.rejects(chainIn('rsa.jks'), /different password/)
    assert.deepEqual(await anchorsIn('rsa.jks'), ['CN=rsa'])
  })
})

test('Java formats the awkward names as the unit tests expect', () => {
  const source = join(import.meta.dirname, 'JavaNames.java')
  const output = run('java', [
    ...quickJvm,
    source,
    ...awkwardNames.map(([encoded]) => encoded.toString('hex')),
  ])
  const texts = output
    .split('\n')
    .slice(0, -1)
    .map((line) => Buffer.from(line, 'hex').toString())
  assert.deepEqual(
    texts,
    awkwardNames.map(([, text]) => text),
  )
})
