import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { checkSecurity } from '../../src/lifecycle/server-security.ts'
import { resolveConfig } from '@quorate/config/server-config'
import { LineLog } from '../../../../harness/line-log.ts'
import { temporaryDirectory } from '../server-fixture.ts'
import { ca, own, storeOf } from '../../../security/test/tls/credentials-fixture.ts'

const directory = temporaryDirectory()

function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text, { mode: 0o600 })
  return join(directory, name)
}

const stores = (prefix: string): string =>
  `${prefix}.keyStore.location=${file('key.pem', storeOf(own))}\n${prefix}.trustStore.location=${file(`${prefix}.pem`, ca.cert)}`
const bootstrap = `quorate.bootstrap=true\nquorate.advertise=127.0.0.1\nquorate.joinSecretFile=${file('secret', 'a secret of sufficient length')}`
const password = `quorate.adminPasswordFile=${file('password', 'hazel')}`
const digest = `DigestAuthenticationProvider.superDigest=${digestId('root:pecan')}`
const noDigest = 'DigestAuthenticationProvider.enabled=false'
const certificate = `secureClientPort=2281\n${stores('ssl')}\nX509AuthenticationProvider.superUser=CN=admin`
const https = 'admin.forceHttps=true'
const jaas = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="x"; };'
const sasl = `superUser=bob\njava.security.auth.login.config=${file('jaas', jaas)}`

async function check(...lines: readonly string[]): Promise<string> {
  const text = [`dataDir=${directory}/data`, 'clientPort=2181', ...lines].join('\n')
  const log = new LineLog()
  await checkSecurity(resolveConfig({ file: { path: 'zoo.cfg', text } }).config, log)
  const found = log.lines.filter(({ code }) => code === 'ADMINISTRATOR_UNAVAILABLE')
  return found.map(({ level, message }) => `${level} ${message}`).join('\n')
}

it('warns if no administrator can log in, and gives the reason', async () => {
  for (const [reason, ...lines] of [
    [/needs the digest scheme/, bootstrap, noDigest],
    [/needs the digest scheme/, digest, noDigest],
    [/base64 sha256 hash/, digest, 'DigestAuthenticationProvider.digestAlg=SHA-256'],
    [/No password matches/, bootstrap, digest.slice(0, -1)],
    [/needs HTTPS/, bootstrap, certificate],
    [/keyStores=client/, certificate, https, stores('ssl.quorum')],
    [/Correct the subject/, `${certificate},emailAddress=a@example.com`, https],
    [/only on the client port/, sasl, noDigest],
    [/digest scheme.*SASL/, bootstrap, noDigest, sasl],
  ] as const)
    assert.match(await check(...lines), new RegExp(`^warn No administrator.*${reason.source}`))
})

it('is silent if one administrator can log in, or none is configured', async () => {
  for (const lines of [
    [noDigest],
    [bootstrap],
    [sasl],
    [digest, sasl, 'sessionRequireClientSASLAuth=true'],
    [password, certificate],
    [bootstrap, noDigest, `${certificate},O=Example\\\\, Inc.`, https],
  ])
    assert.equal(await check(...lines), '')
})

it('notes what an administrator loses without a writable admin server', async () => {
  for (const line of ['admin.enableServer=false', 'quorate.admin.readOnly=true'])
    assert.match(await check(bootstrap, line), new RegExp(`^info With ${line}`))
})
