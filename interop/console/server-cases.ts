/** The page of the servers, and the console of a secured server. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { digestId } from '@quorate/protocol/client/digest-auth'
import { Ensemble } from '../../harness/ensemble.ts'
import { freePort } from '../../harness/ports.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import {
  assertAccessible,
  assertFitsNarrowWindow,
  screenshot,
  type Shared,
  signIn,
} from './harness.ts'

export function serverCases(shared: () => Shared): void {
  test('the servers page shows differences, warnings and a member that is down', () =>
    differences(shared()))
  test('a stored user opens a secured console with a certificate for a browser', () =>
    secured(shared()))
}

const administrator = `DigestAuthenticationProvider.superDigest=${digestId('admin:secret')}`

async function differences({ ui }: Shared): Promise<void> {
  await using ensemble = await Ensemble.start({
    voters: ['quorate', 'quorate', 'apache', 'quorate', 'quorate'],
    configuration: [administrator],
  })
  const [first, second, , fourth] = ensemble.members
  assert.ok(first && second && fourth)
  const port = await freePort()
  for (const [member, settings] of [
    [first, { 'admin.enableServer': 'true', 'admin.serverPort': String(port) }],
    [
      second,
      { maxClientCnxns: '7', 'quorate.zone': 'b', typo: '1', ensembleAuthName: '<b>shop</b>' },
    ],
  ] as const) {
    await member.stop()
    for (const [key, value] of Object.entries(settings)) member.configure(key, value)
    await member.start()
    await member.awaitServing()
  }
  await fourth.kill()

  const page = await ui.open(`http://127.0.0.1:${port}/#/servers`)
  const table = page.getByRole('table', { name: 'Differences' })
  await table.getByRole('row', { name: /^version.*Quorate.*Server 3: ZooKeeper 3\./ }).waitFor()
  await table.getByRole('row', { name: /^maxClientCnxns.*Server 2: 7/ }).waitFor()
  await table.getByText('<b>shop</b>').waitFor()
  const names = await table.locator('code').allInnerTexts()
  assert.deepEqual(
    names.filter((name) => !/admin/.test(name)),
    ['version', 'maxClientCnxns', 'ensembleAuthName'],
  )
  await page.getByText('Servers 3, 4 did not report any settings.').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'servers')
  await assertFitsNarrowWindow(page, 'servers')

  await page.getByRole('link', { name: 'Server 2' }).click()
  await page.getByRole('row', { name: /^maxClientCnxns 7 Differs/ }).waitFor()
  await page.getByRole('row', { name: /^dataDir.*iB/ }).waitFor()
  await page.getByText('Only an administrator sees the warnings').waitFor()
  const anonymous = await fetch(`http://127.0.0.1:${port}/v1/servers`)
  assert.doesNotMatch(
    await anonymous.text(),
    new RegExp(`typo|${digestId('admin:secret').slice(6, 20).replaceAll('+', '.')}`),
  )
  await signIn(page, 'admin', 'secret')
  await page.getByRole('table', { name: 'Warnings' }).getByText('typo').waitFor()
  await assertAccessible(page)
  await screenshot(page, 'server')
  await assertFitsNarrowWindow(page, 'server')

  await page.goto(`http://127.0.0.1:${port}/#/servers?id=4`)
  await page.getByText('This server does not answer.').waitFor()
  await screenshot(page, 'server-down')
  await page.close()
}

async function secured({ ui }: Shared): Promise<void> {
  const directory = scratchDirectory('console-tls')
  const file = (name: string): string => join(directory, name)
  const adminPort = await freePort()
  const securePort = await freePort()
  const { output } = await quorate.run([
    'certificates',
    'localhost,127.0.0.1',
    '--browser',
    'ann',
    '--out',
    directory,
    '--port',
    String(securePort),
  ])
  const passphrase = /client-ann\.p12 .* password (\w+)/.exec(output)![1]!
  const lines = [
    `dataDir=${file('data')}`,
    'admin.forceHttps=true',
    `admin.serverPort=${adminPort}`,
    administrator,
    readFileSync(file('server-localhost.cfg'), 'utf8'),
  ]
  writeFileSync(file('zoo.cfg'), lines.join('\n'))
  writeFileSync(file('password'), 'a long enough password')
  await using server = await quorate.start(['server', file('zoo.cfg')])
  await server.awaitOutput(/SERVER_SERVING/)
  const origin = `https://localhost:${adminPort}`
  const added = await quorate.run(
    ['users', 'add', 'ann', '--password-file', file('password'), '--server', origin],
    {
      environment: {
        QUORATE_TLS_CA: file('ca.pem'),
        QUORATE_TLS_CERT: file('client-admin.pem'),
        QUORATE_DIGEST_USER: 'admin',
        QUORATE_DIGEST_PASSWORD: 'secret',
      },
    },
  )
  assert.equal(added.status, 0, added.errors)

  const stranger = await ui.open(`http://localhost:${adminPort}/#/servers`, {
    ignoreHTTPSErrors: true,
  })
  await stranger.getByText('quorate certificates --browser NAME').waitFor()
  assert.equal(stranger.url(), `${origin}/#/servers`)
  await screenshot(stranger, 'secured-without-certificate')
  await stranger.close()

  const clientCertificates = [{ origin, pfxPath: file('client-ann.p12'), passphrase }]
  const page = await ui.open(`${origin}/#/servers?id=0`, {
    ignoreHTTPSErrors: true,
    clientCertificates,
  })
  await signIn(page, 'ann', 'a long enough password')
  await page.getByText('Certificate of the client port expires').waitFor()
  await page.getByRole('banner').getByText('ann').waitFor()
  await screenshot(page, 'secured')
  await page.close()
}
