import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, it } from 'node:test'
import { DigestMd5Responder } from '@quorate/protocol/sasl/digest-md5'
import type { SaslServer } from '@quorate/protocol/sasl/sasl-mechanism'
import { md5, newNonce } from '../../../security/src/sasl/digest-md5.ts'
import { openSecurity } from '../../src/lifecycle/server-security.ts'
import { resolveLines, warningsOf } from '../../../config/test/config-fixture.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-sasl-'))
const path = join(directory, 'jaas.conf')
after(() => rmSync(directory, { recursive: true }))

const provider = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
const section = (name: string) => `${name} { M required user_super="old" user_bob="\${bob}"; };`

/** @param location of the JAAS file, or null for none */
async function open(lines: string, jaas: string | Buffer, location: string | null = path) {
  writeFileSync(path, jaas)
  const flag = location === null ? '' : `-Djava.security.auth.login.config=${location}`
  const { config } = resolveLines(lines, { environment: { JVMFLAGS: `-Dbob=secret ${flag}` } })
  const messages: string[] = []
  const security = await openSecurity(config, { write: ({ message }) => messages.push(message) })
  security.close()
  return { sasl: security.clientSasl, log: messages.join('\n') }
}

function logIn(server: SaslServer, username: string, password: string): boolean {
  return identityOf(server, username, password) !== undefined
}

function identityOf(server: SaslServer, username: string, password: string): string | undefined {
  const digestUri = 'zookeeper/zk-sasl-md5'
  const client = new DigestMd5Responder({ username, password, digestUri, md5, nonce: newNonce })
  const step = server.evaluate(client.answer(server.evaluate(new Uint8Array(0)).token!)!)
  return step.isComplete ? step.authorizationId : undefined
}

describe('SASL for clients', () => {
  it('takes its users from the section that sasl.serverconfig names', async () => {
    for (const location of [path, `=${path}`, `file:${path}`, `file://${path}`]) {
      const lines = 'sasl.serverconfig=Zk\nsuperUser=a\nsuperUser.2=b\nallowSaslFailedClients=true'
      const { sasl, log } = await open(lines, section('Zk'), location)
      assert.equal(logIn(sasl!.newExchange(), 'bob', 'secret'), true)
      assert.deepEqual([sasl!.superUsers, sasl!.allowsFailedClients, log], [['a', 'b'], true, ''])
    }
  })

  it('lets superPassword replace the password of user_super, but not add that user', async () => {
    const line = 'SASLAuthenticationProvider.superPassword=new'
    const { sasl } = await open(line, section('Server'))
    assert.equal(logIn(sasl!.newExchange(), 'super', 'new'), true)
    assert.throws(() => logIn(sasl!.newExchange(), 'super', 'old'), /is wrong/)
    const without = await open(line, 'Server { M required user_a="b"; };')
    assert.throws(() => logIn(without.sasl!.newExchange(), 'super', 'new'), /is wrong/)
    assert.match(without.log, /superPassword has no effect/)
  })

  it('names a pasted line, and serves the other users', async () => {
    const { sasl, log } = await open('', 'Server { M required user_a="b"\n\u00a0user_c="d"; };')
    assert.equal(logIn(sasl!.newExchange(), 'a', 'b'), true)
    assert.match(log, /jaas.conf line 2: a no-break space/)
  })

  it('reads a JAAS file in UTF-16', async () => {
    const { sasl, log } = await open('', Buffer.from(`\ufeff${section('Server')}`, 'utf16le'))
    assert.deepEqual([logIn(sasl!.newExchange(), 'bob', 'secret'), log], [true, ''])
  })

  it('shortens principals of the default realm that Java would use, or says why not', async () => {
    const principal = 'app/host@A.TEST'
    const conf = join(directory, 'krb5.conf')
    const mapping = `java.security.krb5.conf=${conf}
kerberos.removeHostFromPrincipal=true
kerberos.removeRealmFromPrincipal=true
`
    const properties = 'java.security.krb5.realm=A.TEST\njava.security.krb5.kdc=127.0.0.1'
    for (const [lines, text, identity, warning] of [
      [properties, '[libdefaults]\ndefault_realm = B.TEST', 'app', /^$/],
      ['', '  [libdefaults]\r\n    default_realm = A.TEST\r\n', 'app', /^$/],
      ['', '[libdefaults]', principal, /no default realm .*krb5.conf sets no default_realm/],
      ['', '\ufeff[libdefaults]\ndefault_realm = A.TEST', principal, /line 1 .* byte order mark/],
      ['', '[libdefaults]\ndefault_realm = A.TEST # main', principal, /is "A.TEST # main"/],
    ] as const) {
      writeFileSync(conf, text)
      const { sasl, log } = await open(
        mapping + lines,
        `Server { M required "user_${principal}"="b"; };`,
      )
      assert.equal(identityOf(sasl!.newExchange(), principal, 'b'), identity)
      assert.match(log, warning)
    }
    writeFileSync(conf, '')
    assert.equal((await open(mapping, section('Server'))).log, '')
    assert.match(
      warningsOf(resolveLines('java.security.krb5.realm=A.TEST')),
      /no effect without java.security.krb5.kdc/,
    )
  })

  it('stops the start if it is asked for and cannot work', async () => {
    const required = 'sessionRequireClientSASLAuth=true'
    for (const [lines, jaas, location, message] of [
      ['', '', `${path}.gone`, /jaas.conf.gone: it does not exist/],
      ['', '', directory, /not a regular file/],
      ['', 'Server {', path, /jaas.conf line 1/],
      ['', section('Sever'), path, /no section "Server". Its sections are: Sever/],
      ['', 'Server { M required; };', path, /defines no users/],
      [provider, section('Client'), path, /no section "Server"/],
      ['sasl.serverconfig=Zk', section('Server'), path, /no section "Zk"/],
      ['sasl.serverconfig=Zk', '', null, /no JAAS file/],
      [required, '', path, /no section "Server"/],

      ['enforce.auth.enabled=true\nenforce.auth.schemes=sasl', '', null, /no JAAS file/],
    ] as const)
      await assert.rejects(open(lines, jaas, location), { code: 'SECURITY_UNUSABLE', message })
  })

  it('stays off, with a warning, if the JAAS file has another purpose', async () => {
    for (const [lines, jaas] of [
      [provider, ''],
      [provider, section('QuorumServer')],
      ['', section('Client')],
    ] as const) {
      const { sasl, log } = await open(lines, jaas)
      assert.equal(sasl, undefined)
      assert.match(log, /clients cannot use SASL/)
    }
  })

  it('reports settings that do not have the intended effect', async () => {
    assert.match((await open('fips-mode=true', section('Server'))).log, /FIPS does not approve/)
    assert.match(warningsOf(resolveLines('superUser=bob')), /no effect, because SASL is off/)
  })
})
