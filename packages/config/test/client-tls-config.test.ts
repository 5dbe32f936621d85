import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { resolveConfig } from '../src/server-config.ts'
import { resolveLines, warningsOf } from './config-fixture.ts'

const stores = 'ssl.keyStore.location=/k.pem\nssl.trustStore.location=/t.pem\n'
const builtIn = 'authProvider.1=org.apache.zookeeper.server.auth.'

describe('the secure client port', () => {
  it('may come from the server line of a member without a plaintext port', () => {
    const text = `dataDir=/d\ninitLimit=5\nsyncLimit=2\n${stores}server.1=a:1:2;;10.0.0.1:2281\nserver.2=b:1:2\nserver.3=c:1:2`
    const { config } = resolveConfig({ file: { path: '/c/zoo.cfg', text }, readFile: () => '1' })
    const { clientAddress, clientPort, clientTls } = config
    assert.deepEqual(
      [clientAddress, clientPort, clientTls?.clientPortMode],
      ['10.0.0.1', 2281, 'tls'],
    )
  })

  for (const [lines, message] of [
    ['secureClientPort=2281', /ssl.keyStore.location is not set/],
    ['client.portUnification=true', /ssl.keyStore.location is not set/],
    [`${stores}secureClientPort=2181`, /both 2181/],
    [`${stores}secureClientPort=high`, /secureClientPort/],
    [`${stores}secureClientPortAddress=::1`, /secureClientPort is not set/],
  ] as const) {
    it(`refuses ${lines.replace(stores, '')}`, () => {
      assert.throws(() => resolveLines(lines), { message })
    })
  }

  it('warns of settings that need client certificates if it requests none', () => {
    const lines = `${stores}secureClientPort=2281\nenforce.auth.enabled=true\nenforce.auth.schemes=x509\nX509AuthenticationProvider.superUser=CN=a\nssl.clientAuth=`
    const warnings = warningsOf(resolveLines(`${lines}none`))
    assert.match(warnings, /will reject every client.*ssl.clientAuth=need or want/)
    assert.match(warnings, /superUser=CN=a has no effect: ssl.clientAuth=none/)
    assert.equal(warningsOf(resolveLines(`${lines}want`)), '')
  })

  it("checks HTTPS clients without reverse DNS although they use the quorum's stores", () => {
    const lines = `secureClientPort=2281\nadmin.forceHttps=true\n${stores}${stores.replaceAll('ssl.', 'ssl.quorum.')}`
    const { tls } = resolveLines(lines).config.admin!.https!
    assert.deepEqual([tls.prefix, tls.allowsReverseDns], ['ssl.quorum.', false])
  })

  it('honours ssl.allowReverseDnsLookup', () => {
    const lines = `${stores}secureClientPort=2281\n`
    const allows = (line: string) =>
      resolveLines(lines + line).config.clientTls?.tls.allowsReverseDns
    assert.deepEqual([allows(''), allows('ssl.allowReverseDnsLookup=true')], [false, true])
  })

  it('warns of a superuser that no certificate can match', () => {
    const lines = `${stores}secureClientPort=2281\nX509AuthenticationProvider.superUser=`
    assert.match(warningsOf(resolveLines(`${lines}CN=a, O=b`)), /matches no certificate/)
    assert.equal(warningsOf(resolveLines(String.raw`${lines}CN=a\\, b,O=c`)), '')
  })
})

describe('authProvider.N', () => {
  it('enables the scheme of a built-in class', () => {
    const resolved = resolveLines(`${builtIn}X509AuthenticationProvider`)
    assert.deepEqual([...resolved.config.aclSchemes], ['digest', 'ip', 'x509'])
    assert.equal(warningsOf(resolved), '')
    const digest = `DigestAuthenticationProvider.enabled=false\n${builtIn}DigestAuthenticationProvider`
    assert.equal(resolveLines(digest).config.isDigestAuthEnabled, true)
  })

  for (const [line, message] of [
    ['authProvider.ldap=com.example.Ldap', /com.example.Ldap names a Java class/],
    [`${builtIn}SaslAuthenticationProvider`, /Did you mean .*\.SASLAuthenticationProvider\?/],
    [`${stores}secureClientPort=2281\nssl.authProvider=spiffe`, /custom Java provider/],
    [`${builtIn}KeyAuthenticationProvider`, /example provider/],
  ] as const) {
    it(`refuses ${line.split('\n').at(-1)}`, () => {
      assert.throws(() => resolveLines(line), { code: 'CONFIG_UNSUPPORTED', message })
    })
  }

  it('is needed for ensembleAuthName', () => {
    assert.match(warningsOf(resolveLines('ensembleAuthName=blue')), /Add authProvider/)
  })
})
