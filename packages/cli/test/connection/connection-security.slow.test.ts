import assert from 'node:assert/strict'
import { createPrivateKey } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, it } from 'node:test'
import { creatorAcl, ZooKeeper } from '@quorate/client'
import { startServer } from '@quorate/testkit'
import { administratorLogin, administratorSettings } from '../../../admin/test/admin-fixture.ts'
import { quorate } from '../../src/commands.ts'
import type { ConnectionFlags } from '../../src/connection/connection-flags.ts'
import { loadConnectionSecurity } from '../../src/connection/connection-security.ts'
import { diagnoseTls, tlsConnectOptions } from '../../src/connection/tls-diagnosis.ts'
import { runCommand } from '../command-run.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
const settings = { ...administratorSettings, sessionRequireClientSASLAuth: 'true' }
const secure = await startServer({
  tls: true,
  admin: true,
  saslUsers: { alice: 'hunter2' },
  settings,
})
const plain = await startServer()
after(() => Promise.all([secure.close(), plain.close()]))

function file(name: string, text: string): string {
  writeFileSync(join(scratch, name), text)
  return join(scratch, name)
}

const identity = await secure.certificate('app')
const ca = file('ca.pem', identity.ca)
const store = file('store.pem', identity.key + identity.cert)
const tlsFlags = ['--tls-ca', ca, `--tls-cert=${store}`]
const jaas = file(
  'jaas.conf',
  `Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="alice" password="hunter2"; };
   Keytab { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="a@B"; };`,
)
const jaasFlag = `-Djava.security.auth.login.config=${jaas}`
const load = (
  flags: ConnectionFlags,
  environment: NodeJS.ProcessEnv = {},
  warnings: string[] = [],
) => loadConnectionSecurity(flags, environment, (text) => void warnings.push(text))

it("the shell connects with zkCli's client configuration and JAAS file", async () => {
  const properties = file(
    'client.properties',
    `\ufeff# TLS\r\nzookeeper.client.secure=true \r\nzookeeper.ssl.keyStore.location=${store}\r\nzookeeper.ssl.trustStore.location=${ca}\r\n`,
  )
  const { code, stdout, stderr } = await runCommand(
    ['shell', '-server', secure.connectString, '-client-configuration', properties, 'whoami'],
    { CLIENT_JVMFLAGS: `-Xmx1g -Dzookeeper.client.secure=false ${jaasFlag}` },
  )
  assert.equal(code, 0, stderr)
  assert.match(stdout, /x509: CN=app/)
  assert.match(stdout, /sasl: alice/)
})

it('the shell reports a wrong password without showing it', async () => {
  const { code, stderr } = await runCommand(
    ['shell', '-server', secure.connectString, ...tlsFlags, '--sasl-user', 'alice', 'ls', '/'],
    { QUORATE_SASL_PASSWORD: 'hunter3' },
  )
  assert.equal(code, 1)
  assert.match(stderr, /rejected the SASL credentials/)
  assert.doesNotMatch(stderr, /hunter/)
})

it('the shell gives up and says so when a port accepts only TLS', async () => {
  const { code, stderr } = await runCommand(['shell', '-server', secure.connectString, 'ls', '/'])
  assert.equal(code, 1)
  assert.match(stderr, /accepts only TLS/)
  assert.doesNotMatch(stderr, /no leader/)
})

it('a data tool reports a missing client certificate, not a missing leader', async () => {
  const target = ['--server', secure.connectString, '--timeout', '1000', '--tls-ca', ca]
  const { stderr } = await runCommand(['export', ...target, join(scratch, 'export')])
  assert.match(stderr, /requires a client certificate/)
  assert.doesNotMatch(stderr, /no leader/)
})

it('a command does not wait for its timeout when the servers refuse its TLS settings', async () => {
  const target = ['--server', secure.connectString, '--timeout', '1d']
  const { code, stderr } = await runCommand(['get', '/', ...target])
  assert.equal(code, 120)
  assert.match(stderr, /^quorate get: .*accepts only TLS.*\(SERVER_UNREACHABLE\)\n$/)
})

async function tool(...args: string[]): Promise<string> {
  const { code, output, notices } = await runTool(quorate, args)
  return `${code} ${output}${notices.join('\n')}`
}

function digestFlags(login: string): string[] {
  const [user, password] = login.split(':')
  return ['--digest-user', user, '--digest-password-file', file(`digest-${password}`, password)]
}

it('finds the admin port through a client port that accepts only TLS', async () => {
  const backup = (...args: string[]) =>
    tool('backup', scratch, '--server', secure.connectString, ...args)
  assert.match(await backup(...tlsFlags, ...digestFlags(administratorLogin)), /^0 Saved /)
  assert.match(
    await backup(...tlsFlags, ...digestFlags(`${administratorLogin}x`)),
    /^1 .*credentials are wrong/,
  )
  assert.match(await backup(), /^1 .*accepts only TLS.*SERVER_UNREACHABLE/)
  assert.match(
    await tool('drain', '--server', plain.connectString),
    /^1 .*no admin server.*ADMIN_PORT_UNKNOWN/,
  )
})

it('says that a login is wrong or missing', async () => {
  const target = ['export', '/', '--server', secure.connectString, ...tlsFlags]
  const wrong = ['--sasl-user', 'alice', '--sasl-password-file', file('wrong', 'hunter3')]
  assert.match(await tool(...target, ...wrong), /^1 .*rejected.*LOGIN_FAILED/)
  assert.match(await tool(...target), /^1 .*requires a login.*LOGIN_FAILED/)
})

it('logs in with the digest scheme from variables, and suspects the password after a denial', async () => {
  await using owner = new ZooKeeper(plain.connectString)
  await owner.addAuth('digest', 'bob:right')
  await owner.create('/private', 'value', { acl: creatorAcl })
  const get = (QUORATE_DIGEST_PASSWORD: string) =>
    runCommand(['shell', 'get', '-w', '/private'], {
      QUORATE_SERVERS: plain.connectString,
      QUORATE_DIGEST_USER: 'bob',
      QUORATE_DIGEST_PASSWORD,
    })
  const [right, wrong] = await Promise.all([get('right'), get('wrong')])
  assert.deepEqual([right.code, right.stdout, wrong.code], [0, 'value\n', 1])
  assert.match(right.stderr, /^The watch ends with this command/)
  const denied = /user "bob" lacks the permission.*password may be wrong/
  assert.match(wrong.stderr, denied)
  const login = ['--server', plain.connectString, ...digestFlags('bob:wrong')]
  assert.match(await tool('export', '/private', ...login), denied)
  const probe = ['probe', '--path', '/private', '--server', plain.connectString, '--timeout', '5']
  assert.equal((await runCommand(['bench', ...probe, ...digestFlags('bob:right')])).code, 0)
})

it('sends a name without its final dot in the SNI extension', () => {
  assert.equal(tlsConnectOptions({ host: 'zk1.example.', port: 1 }, {}).servername, 'zk1.example')
})

it('the benchmark uses TLS and SASL on every thread', async () => {
  const { code, stdout, stderr } = await runCommand([
    ...'bench load --json --threads 2 --connections 2 --keys 5 --warm-up 0 --seconds 0.1'.split(
      ' ',
    ),
    `--server=${secure.connectString}`,
    ...tlsFlags,
    '--sasl-user=alice',
    `--sasl-password-file=${file('password', '\ufeffhunter2\r\n')}`,
  ])
  assert.equal(code, 0, stderr)
  assert.match(stdout, /"mode":"load"/)
})

const diagnose = async (port: number, flags: ConnectionFlags): Promise<string> =>
  (await diagnoseTls([{ host: '127.0.0.1', port }], (await load(flags)).tls))[0] ?? 'nothing'

it('explains each kind of TLS failure', async () => {
  const good = { 'tls-ca': ca, 'tls-cert': store }
  assert.equal(await diagnose(secure.port, good), 'nothing')
  assert.equal(await diagnose(plain.port, {}), 'nothing')
  assert.match(await diagnose(plain.port, good), /does not use TLS/)
  assert.match(await diagnose(secure.port, { tls: true }), /CA that is not trusted/)
  assert.match(await diagnose(secure.port, { 'tls-ca': ca }), /requires a client certificate/)
  assert.match(await diagnose(secure.port, { ...good, 'tls-server-name': 'other' }), /another name/)
})

it('reads an encrypted key from its own file', async () => {
  const encrypted = createPrivateKey(identity.key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-128-cbc',
    passphrase: 'pw',
  })
  const flags = {
    'tls-cert': file('cert.pem', identity.cert),
    'tls-key': file('key.pem', String(encrypted)),
  }
  assert.equal((await load(flags, { QUORATE_TLS_PASSWORD: 'pw' })).tls?.key, identity.key)
  await assert.rejects(load(flags), /--tls-password-file/)
})

it('warns about stray characters in a password, and uses it as it is written', async () => {
  const warnings: string[] = []
  const path = file('stray', 'hunter2 \r\nsecond line')
  const { sasl } = await load({ 'sasl-user': 'alice', 'sasl-password-file': path }, {}, warnings)
  assert.deepEqual(sasl, { username: 'alice', password: 'hunter2 ' })
  await load({ 'sasl-user': 'alice' }, { QUORATE_SASL_PASSWORD: 'hunter2\n' }, warnings)
  const digest = { 'digest-user': 'super', 'digest-password-file': file('stray', 'hunter2\u00a0') }
  await load(digest, {}, warnings)
  assert.deepEqual(
    warnings.map((text) => text.replace(path, 'FILE').split(',')[0]),
    [
      'FILE (--sasl-password-file) has several lines',
      'The password in the first line of FILE (--sasl-password-file) ends with a space',
      'The password in QUORATE_SASL_PASSWORD ends with an extra line break',
      'The password in the first line of FILE (--digest-password-file) contains a no-break space',
    ],
  )
})

it('takes a Kerberos login from options or from a JAAS section', async () => {
  assert.deepEqual((await load({ 'kerberos-service': 'zk/host@B' })).sasl, {
    kerberos: { servicePrincipal: 'zk/host@B', canonicalizeHostName: true },
  })
  const JVMFLAGS = `${jaasFlag} -Dzookeeper.sasl.clientconfig=Keytab -Dzookeeper.sasl.client.username=zk`
  assert.deepEqual((await load({}, { JVMFLAGS })).sasl, {
    kerberos: { principal: 'a@B', keytab: '/k', serviceName: 'zk', canonicalizeHostName: true },
  })
})

it('warns about settings that have no effect, and lets JVMFLAGS override CLIENT_JVMFLAGS', async () => {
  const warnings: string[] = []
  const environment = {
    CLIENT_JVMFLAGS: `-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.password=hunter2 ${jaasFlag}`,
    JVMFLAGS: '-Dzookeeper.client.secure=false -Dzookeeper.sasl.client=false',
  }
  assert.deepEqual(await load({}, environment, warnings), {})
  assert.match(warnings.join(), /not encrypted/)
  assert.doesNotMatch(warnings.join(), /hunter2/)
})

it('refuses settings that it cannot honour', async () => {
  const cases: readonly (readonly [ConnectionFlags, string, RegExp])[] = [
    [{ 'tls-key': store }, '', /needs --tls-cert/],
    [{ 'tls-ca': '' }, '', /--tls-ca is empty/],
    [{ 'tls-ca': join(scratch, 'missing') }, '', /missing \(--tls-ca\)/],
    [{ 'sasl-user': 'alice' }, '', /needs a password/],
    [{ 'sasl-user': 'alice', kerberos: true }, '', /not both/],
    [{ tls: true }, '-Dzookeeper.ssl.crl=true', /cannot be honoured/],
    [{}, '-Dzookeeper.client.secure=yes', /true or false/],
    [{}, `${jaasFlag} -Dzookeeper.sasl.clientconfig=Other`, /no section "Other"/],
  ]
  for (const [flags, JVMFLAGS, message] of cases)
    await assert.rejects(load(flags, { JVMFLAGS }), { name: 'ConnectionOptionError', message })
})
