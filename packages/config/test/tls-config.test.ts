import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Settings } from '../src/settings/settings.ts'
import { noticeUnusedTlsKeys, tlsConfigOf, type TlsPrefix } from '../src/security/tls-config.ts'
import { parseZooCfg } from '../src/sources/zoo-cfg.ts'

function settingsOf(...lines: readonly string[]): Settings {
  const settings = new Settings()
  const file = { path: 'zoo.cfg', isBuiltIn: false, hasByteOrderMark: false }
  settings.addFile(parseZooCfg(lines.join('\n'), file.path), file)
  return settings
}

for (const prefix of ['ssl.', 'ssl.quorum.'] satisfies TlsPrefix[]) {
  const stores = [`${prefix}keyStore.location=/k.jks`, `${prefix}trustStore.location=/t.jks`]
  const configOf = (...lines: readonly string[]) =>
    tlsConfigOf(settingsOf(...stores, ...lines), prefix)

  describe(`the ${prefix}* keys`, () => {
    it('require certificates and reload them by default', () => {
      const { clientAuth, verifiesServerHostname, verifiesClientHostname, reloadIntervalMs } =
        configOf()
      assert.deepEqual(
        [clientAuth, verifiesServerHostname, verifiesClientHostname, reloadIntervalMs],
        ['need', true, prefix === 'ssl.quorum.', 1000],
      )
      const reloadKey = prefix === 'ssl.' ? 'client.certReload' : 'sslQuorumReloadCertFiles'
      assert.equal(configOf(`${reloadKey}=false`).reloadIntervalMs, 0)
    })

    it('still need a certificate when clientAuth is misspelt', () => {
      assert.equal(configOf(`${prefix}clientAuth=nnoe`).clientAuth, 'need')
    })

    it('take a password literally and never show it', () => {
      const settings = settingsOf(...stores, `${prefix}keyStore.password="hunter2" #x`)
      assert.equal(tlsConfigOf(settings, prefix).keyStore.password, '"hunter2" #x')
      assert.doesNotMatch(JSON.stringify([settings.notices, settings.effective(true)]), /hunter2/)
    })

    it('refuse a password line that is joined to a location', () => {
      const settings = settingsOf(`${stores[0]}${prefix}keyStore.password=hunter2`)
      assert.throws(() => settings.throwProblems(), /^(?!.*hunter2).*is joined/)
    })

    it('let enabledProtocols override protocol', () => {
      assert.equal(configOf(`${prefix}protocol=TLS`).protocols, undefined)
      assert.deepEqual(configOf(`${prefix}protocol=TLSv1.2`).protocols, ['TLSv1.2'])
      const both = configOf(
        `${prefix}protocol=TLSv1.2`,
        `${prefix}enabledProtocols=TLSv1.3, TLSv1.2`,
      )
      assert.deepEqual(both.protocols, ['TLSv1.3', 'TLSv1.2'])
    })

    it('refuse what cannot be honoured, with a remedy', () => {
      for (const [line, message] of [
        ['crl=true', /line 3: .*distribution points\. Set quorate\.ssl\..*crlFile/],
        ['ocsp=true', /OCSP.*crlFile/],
        ['keyStore.type=BCFKS', /BCFKS is not supported\. Convert \/k\.jks/],
        ['context.supplier.class=a.B', /Java class/],
      ] as const) {
        assert.throws(() => configOf(prefix + line), { code: 'CONFIG_UNSUPPORTED', message })
      }
      assert.equal(configOf(`${prefix}crl=true`, `quorate.${prefix}crlFile=/c`).crlFile, '/c')
    })

    it('need both stores', () => {
      assert.throws(
        () => tlsConfigOf(settingsOf(stores[1]), prefix),
        /keyStore\.location is not set/,
      )
      const wanting = settingsOf(stores[0], `${prefix}clientAuth=want`)
      assert.throws(() => tlsConfigOf(wanting, prefix), /public CAs/)
      const none = () => tlsConfigOf(settingsOf(stores[0], `${prefix}clientAuth=none`), prefix)
      if (prefix === 'ssl.') assert.equal(none().trustStore, undefined)
      else assert.throws(none, /public CAs/)
    })

    it('warn if no port uses them', () => {
      const settings = settingsOf(`${prefix}clientAuth=need`, 'quorate.ssl.reloadIntervalMs=500')
      noticeUnusedTlsKeys(settings, 'ssl.')
      noticeUnusedTlsKeys(settings, 'ssl.quorum.')
      assert.equal(settings.notices.length, 1)
      assert.match(settings.notices[0].message, /connections are not encrypted/)
    })
  })
}
