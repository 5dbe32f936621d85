import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { describe, it } from 'node:test'
import { DevelopmentCa } from '../../src/development-ca.ts'
import { readTlsClientOptions } from '../../src/tls/client-options.ts'
import { trustedBlock } from './bare-certificates.ts'
import { ca, client, handshake, inDays, own, storeOf, Stores } from './credentials-fixture.ts'

const timeout = 60_000
const block = (label: string): string => ca.cert.replaceAll('CERTIFICATE', label)
const otherCa = await DevelopmentCa.create({ name: 'other' })
const foreign = await otherCa.issue({ name: 'foreign' })
const renewed = await ca.issue({ name: 'renewed', hosts: ['127.0.0.1'] })
const expiredCa = await DevelopmentCa.create({ name: 'old', notAfter: inDays(-1) })

const moduleUrl = (path: string): string => JSON.stringify(import.meta.resolve(path))

describe('opening TLS credentials', { timeout }, () => {
  it('names the file and the cause of each failure', async (t) => {
    const expired = await ca.issue({ name: 'a', notAfter: inDays(-1) })
    const early = await ca.issue({ name: 'a', notBefore: inDays(1) })
    const lapsed = await ca.intermediate({ name: 'middle', notAfter: inDays(-1) })
    for (const [file, content, cause] of [
      ['key', storeOf(expired), /"CN=a" expired on/],
      ['key', storeOf(early), /"CN=a" is not valid before/],
      ['key', storeOf(await lapsed.issue({ name: 'a' })), /"CN=middle" expired on/],
      ['key', client.key + own.cert, /does not match the certificate "CN=server"/],
      ['key', own.cert, /no private key/],
      ['key', own.key, /no certificate/],
      ['key', storeOf(own).slice(0, -40), /damaged or incomplete/],
      ['key', 'hello', /not in PEM, PKCS12 or JKS/],
      ['key', Buffer.from('300430003000', 'hex'), /BCFKS/],
      ['key', Buffer.alloc(17 * 1024 * 1024), /larger than 16 MiB/],
      ['trust', '', /is empty/],
      ['trust', own.key, /no certificate/],
      ['trust', expiredCa.cert, /"CN=old" expired on/],
      ['crl', ca.cert, /no revocation list/],
      ['crl', await ca.crl([], inDays(-1)), /revocation list of "CN=root" expired on/],
    ] as const) {
      const stores = new Stores(t)
      const path = stores.write(file, content)
      await assert.rejects(stores.open(file === 'crl' ? { crlFile: path } : {}), (error: Error) => {
        assert.ok(error.message.startsWith(`Cannot use ${path} (`), error.message)
        assert.match(error.message, cause)
        return true
      })
    }
    const stores = new Stores(t)
    await assert.rejects(stores.open({ crlFile: stores.path('none') }), /does not exist/)
    await assert.rejects(stores.open({ crlFile: stores.directory }), /not a regular file/)
  })

  it('decrypts a PEM key with password or passwordPath', async (t) => {
    const stores = new Stores(t)
    for (const type of ['pkcs8', 'sec1'] as const) {
      const key = createPrivateKey(own.key).export({
        type,
        format: 'pem',
        cipher: 'aes-256-cbc',
        passphrase: 'pä ss',
      })
      const location = stores.write(
        'key',
        `\uFEFF# note\n${own.cert}${String(key)}`.replaceAll('\n', ' \r\n'),
      )
      const passwordPath = stores.write('password', 'pä ss\r\n')
      for (const secret of [{ password: 'pä ss' }, { password: 'unused', passwordPath }]) {
        assert.match(
          await handshake(await stores.open({ keyStore: { location, ...secret } })),
          /^accepted/,
        )
      }
      await assert.rejects(
        stores.open({ keyStore: { location, password: 'x' } }),
        /password is wrong/,
      )
      await assert.rejects(stores.open({ keyStore: { location } }), /needs a password/)
    }
  })

  it('names the stray character in a password file, unless it is part of the password', async (t) => {
    const stores = new Stores(t)
    const open = (passphrase: string, content: string | Buffer) => {
      const encryption = { cipher: 'aes-256-cbc', passphrase }
      const key = createPrivateKey(own.key).export({ type: 'pkcs8', format: 'pem', ...encryption })
      const location = stores.write('key', own.cert + String(key))
      return stores.open({
        keyStore: { location, passwordPath: stores.write('password', content) },
      })
    }
    await open('walnut ', 'walnut \n')
    await open('walnut', Buffer.from('\ufeffwalnut\r\n', 'utf16le'))
    for (const [content, finding] of [
      ['walnut \r\n', 'ends with a space'],
      ['walnut\n\n', 'ends with an extra line break'],
      ['\n', 'is empty'],
    ] as const) {
      const note = `password \\(ssl.keyStore.passwordPath\\) ${finding}`
      await assert.rejects(open('walnut', content), {
        message: new RegExp(`^(?!.*walnut).*${note}`),
      })
    }
  })

  it('orders the chain and omits unrelated certificates', async (t) => {
    const stores = new Stores(t)
    const middle = await ca.intermediate({ name: 'middle', notAfter: inDays(100) })
    const leaf = await middle.issue({ name: 'leaf', hosts: ['127.0.0.1'] })
    stores.write('key', expiredCa.cert + ca.cert + middle.cert + storeOf(leaf))
    const credentials = await stores.open()
    assert.equal(credentials.expiresAtMs, Date.parse(new X509Certificate(middle.cert).validTo))
    assert.match(await handshake(credentials), /^accepted/)
  })

  it('presents the key for each role, in either order', async (t) => {
    const hosts = ['127.0.0.1']
    const serving = await ca.issue({ name: 'serving', hosts, usage: ['server'] })
    const dialling = await ca.issue({ name: 'dialling', hosts, usage: ['client'] })
    for (const order of [
      [dialling, serving],
      [serving, dialling],
    ]) {
      const stores = new Stores(t)
      const location = stores.write('key', order.map(storeOf).join(''))
      const credentials = await stores.open()
      assert.match(await handshake(credentials), /^accepted/)
      assert.match(
        await handshake(credentials, { secureContext: credentials.contexts.dialContext }),
        /^accepted/,
      )
      assert.equal((await readTlsClientOptions({ keyStore: { location } })).cert, dialling.cert)
      assert.deepEqual(stores.messages('TLS_SETTING_INCOMPLETE'), [])
    }
  })

  it('reads TRUSTED CERTIFICATE blocks, and warns about those that exclude a role', async (t) => {
    const serverAuth = '06082b06010505070301'
    const clientAuth = '06082b06010505070302'
    for (const [settings, verdict, warning] of [
      ['', /^accepted/, /^$/],
      [`30163014${clientAuth}${serverAuth}`, /^accepted/, /^$/],
      [`300c300a${clientAuth}`, /^accepted/, /TRUSTED CERTIFICATE .*"CN=other".* only for clients/],
      [`300ca00a${clientAuth}`, /does not allow this role/, /only for servers/],
    ] as const) {
      const stores = new Stores(t)
      stores.write('trust', ca.cert + trustedBlock(otherCa, settings))
      assert.match(await handshake(await stores.open(), foreign), verdict)
      assert.match(stores.messages('TLS_SETTING_INCOMPLETE').join(), warning)
    }
  })

  it('reads every certificate of a trust store, however it was joined', async (t) => {
    for (const content of [
      `\uFEFF${ca.cert}\uFEFF${otherCa.cert}`.replaceAll('\n', '\r\n'),
      `${ca.cert.trim()}${otherCa.cert.replaceAll('CERTIFICATE', 'X509 CERTIFICATE')}`,
      `Bag Attributes\n    friendlyName: a\n${ca.cert}subject=CN = other\n${otherCa.cert}`,
      Buffer.concat([ca, otherCa].map(({ cert }) => new X509Certificate(cert).raw)),
    ]) {
      const stores = new Stores(t)
      stores.write('trust', content)
      assert.match(await handshake(await stores.open(), foreign), /^accepted/)
    }
  })

  it('names each block that it ignores', async (t) => {
    const stores = new Stores(t)
    stores.write('key', block('EC PARAMETERS') + storeOf(own) + block('CERTIFICATE REQUEST'))
    stores.write('trust', ca.cert + block('PKCS7'))
    await stores.open({ crlFile: stores.write('crl', (await ca.crl([])) + ca.cert) })
    assert.deepEqual(
      stores
        .messages('TLS_SETTING_INCOMPLETE')
        .map((text) => /BEGIN (.*) is ignored/.exec(text)?.[1]),
      ['CERTIFICATE REQUEST', 'PKCS7', 'CERTIFICATE'],
    )
  })

  it('warns 30 days before an expiry, and then daily', async (t) => {
    const stores = new Stores(t)
    stores.write('key', storeOf(await ca.issue({ name: 'a', notAfter: inDays(30.5) })))
    t.mock.timers.enable({ apis: ['Date', 'setInterval'], now: Date.now() })
    const credentials = await stores.open({ reloadIntervalMs: 0 })
    for (const count of [0, 1, 2]) {
      assert.equal(stores.messages('TLS_CERTIFICATE_EXPIRING').length, count)
      t.mock.timers.tick(86_400_000)
    }
    assert.match(stores.messages('TLS_CERTIFICATE_EXPIRING')[0], /keyStore.*"CN=a" expires on/)
    credentials.close()
    t.mock.timers.reset()
  })
})

describe('the secure context', { timeout }, () => {
  it('trusts only the trust store, in which an intermediate CA is an anchor too', async (t) => {
    const stores = new Stores(t)
    const middle = await ca.intermediate({ name: 'middle' })
    stores.write('trust', middle.cert)
    const credentials = await stores.open()
    assert.match(await handshake(credentials, await middle.issue({ name: 'a' })), /^accepted/)
    assert.match(await handshake(credentials, client), /not from a CA in the trust store/)
    assert.match(await handshake(credentials, foreign), /not from a CA in the trust store/)
  })

  it('applies every revocation list, and refuses a CA without one', async (t) => {
    const stores = new Stores(t)
    stores.write('trust', ca.cert + otherCa.cert)
    const crlFile = stores.write('crl', await ca.crl([]))
    const credentials = await stores.open({ crlFile })
    assert.match(stores.messages('TLS_SETTING_INCOMPLETE')[0], /no revocation list of "CN=other"/)
    assert.match(await handshake(credentials), /^accepted/)
    assert.match(await handshake(credentials, foreign), /no revocation list/)
    stores.write('crl', (await otherCa.crl([])) + (await ca.crl([client])))
    await stores.log.until('TLS_CERTIFICATE_RELOADED')
    assert.match(await handshake(credentials), /is revoked/)
    assert.match(await handshake(credentials, foreign), /^accepted/)
  })

  it('offers only the configured protocols and suites', async (t) => {
    const stores = new Stores(t)
    for (const [version, suite] of [
      ['TLSv1.3', 'TLS_CHACHA20_POLY1305_SHA256'],
      ['TLSv1.2', 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'],
      ['TLSv1.2', 'TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA'],
      ['TLSv1.2', 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256'],
    ] as const) {
      const credentials = await stores.open({ cipherSuites: ['TLS_RSA_WITH_NULL_SHA', suite] })
      assert.equal(await handshake(credentials), `accepted ${version} ${suite}`)
    }
    assert.match(
      stores.messages('TLS_SETTING_INCOMPLETE')[0],
      /not offered: TLS_RSA_WITH_NULL_SHA\.$/,
    )
    const newest = await stores.open({ protocols: ['TLSv1.3'] })
    assert.match(
      await handshake(newest, { ...client, maxVersion: 'TLSv1.2' }),
      /no TLS version in common/,
    )
    await assert.rejects(stores.open({ protocols: ['TLSv1.1'] }), /Use TLSv1\.2 or TLSv1\.3/)
    const mismatch = { protocols: ['TLSv1.2'], cipherSuites: ['TLS_AES_128_GCM_SHA256'] }
    await assert.rejects(stores.open(mismatch), /no supported cipher suite for TLSv1\.2/)
  })

  it('refuses cipher suites of which none works with the key', async (t) => {
    const stores = new Stores(t)
    const cipherSuites = ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256']
    await assert.rejects(stores.open({ cipherSuites }), /keyStore.location.*works with its EC key/)
    const withTls13 = await stores.open({
      cipherSuites: [...cipherSuites, 'TLS_AES_128_GCM_SHA256'],
    })
    assert.match(await handshake(withTls13), /^accepted TLSv1\.3/)
  })

  it('never resumes a session', async (t) => {
    const credentials = await new Stores(t).open()
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      let session: Buffer | undefined
      await handshake(credentials, { ...client, maxVersion }, (offered) => (session = offered))
      assert.match(await handshake(credentials, { ...client, maxVersion, session }), /^accepted/)
    }
  })

  it("does not trust Node's default CAs", (t) => {
    const stores = new Stores(t)
    const script = `
      const { TlsCredentials } = await import(${moduleUrl('../../src/tls/credentials.ts')})
      const { handshake } = await import(${moduleUrl('./credentials-fixture.ts')})
      const [config, options] = JSON.parse(process.argv[1])
      console.log(await handshake(await TlsCredentials.open(config, { write() {} }), options))`
    const config = {
      prefix: 'ssl.',
      keyStore: { location: stores.path('key') },
      reloadIntervalMs: 0,
    }
    const input = JSON.stringify([config, { ...client, ca: ca.cert }])
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: stores.path('trust') }
    const words = ['--conditions=source', '--input-type=module', '-e', script, input]
    assert.match(execFileSync(process.execPath, words, { env, encoding: 'utf8' }), /not from a CA/)
  })
})

describe('reloading', { timeout }, () => {
  it('follows the symbolic link swap of a Kubernetes volume', async (t) => {
    const stores = new Stores(t)
    const publish = (version: string, key: string, trust: string): void => {
      mkdirSync(stores.path(version))
      stores.write(`${version}/key`, key)
      stores.write(`${version}/trust`, trust)
      symlinkSync(version, stores.path('..data_tmp'))
      renameSync(stores.path('..data_tmp'), stores.path('..data'))
    }
    publish('..1', storeOf(own), ca.cert)
    for (const name of ['key', 'trust']) {
      rmSync(stores.path(name))
      symlinkSync(`..data/${name}`, stores.path(name))
    }
    const credentials = await stores.open()
    const before = credentials.contexts
    publish('..2', storeOf(renewed), otherCa.cert)
    rmSync(stores.path('..1'), { recursive: true })
    await stores.log.until('TLS_CERTIFICATE_RELOADED')
    assert.notEqual(credentials.contexts, before)
    assert.equal(credentials.certificate.subject, 'CN=renewed')
    assert.match(await handshake(credentials, foreign), /^accepted/)
    assert.match(await handshake(credentials, client), /not from a CA/)
  })

  it('keeps the old context while the files are unusable, and warns once for each state', async (t) => {
    const stores = new Stores(t)
    const credentials = await stores.open()
    const before = credentials.contexts
    for (const [change, cause] of [
      [() => rmSync(stores.path('key')), /does not exist/],
      [() => stores.write('key', renewed.key.slice(0, 80)), /incomplete/],
      [() => stores.write('key', renewed.key + own.cert), /does not match/],
    ] as const) {
      const from = stores.log.lines.length
      change()
      assert.match((await stores.log.until('TLS_RELOAD_FAILED', { from })).message, cause)
      assert.equal(credentials.contexts, before)
      assert.match(await handshake(credentials), /^accepted/)
    }
    stores.write('key', storeOf(renewed))
    await stores.log.until('TLS_CERTIFICATE_RELOADED')
    assert.equal(credentials.certificate.subject, 'CN=renewed')
    assert.equal(stores.messages('TLS_RELOAD_FAILED').length, 3)
  })

  it('loads a certificate that arrived early once it is valid', async (t) => {
    const stores = new Stores(t)
    const credentials = await stores.open()
    stores.write('key', storeOf(await ca.issue({ name: 'early', notBefore: inDays(1) })))
    await stores.log.until('TLS_RELOAD_FAILED')
    t.mock.timers.enable({ apis: ['Date'], now: inDays(2) })
    await stores.log.until('TLS_CERTIFICATE_RELOADED')
    assert.equal(credentials.certificate.subject, 'CN=early')
  })
})
