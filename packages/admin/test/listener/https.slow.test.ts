import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { DevelopmentCa } from '@quorate/security/development-ca'
import type { LogLine } from '@quorate/server/logging/server-log'
import { type Settings, startServer } from '@quorate/testkit'
import { administrator, administratorSettings, send } from '../admin-fixture.ts'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { until } from '../../../../harness/wait.ts'

const directory = temporaryDirectory()
const ca = await DevelopmentCa.create()
const otherCa = await DevelopmentCa.create()
const trusting = { ca: ca.cert }
const root = { ...trusting, ...(await ca.issue({ name: 'root', usage: ['client'] })) }
const app = { ...trusting, ...(await ca.issue({ name: 'app', usage: ['client'] })) }
const foreign = { ...trusting, ...(await otherCa.issue({ name: 'root', usage: ['client'] })) }

function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  return join(directory, name)
}

async function writeKeyStore(name: string, issuer: DevelopmentCa): Promise<string> {
  const { key, cert } = await issuer.issue({ name: 'server', hosts: ['127.0.0.1'] })
  return write(name, key + cert)
}

async function start(prefix: string, settings: Settings, tls = false) {
  const lines: LogLine[] = []
  const server = await startServer({
    admin: true,
    tls,
    log: { write: (line) => void lines.push(line) },
    settings: {
      ...administratorSettings,
      [`${prefix}keyStore.location`]: await writeKeyStore('server.pem', ca),
      [`${prefix}trustStore.location`]: write('ca.pem', ca.cert),
      'X509AuthenticationProvider.superUser': 'CN=root',
      '4lw.commands.whitelist': 'srvr',
      ...settings,
    },
  })
  const place = new URL(server.adminUrl).host
  const http = `http://${place}`
  const https = `https://${place}`
  return { server, http, https, lines, [Symbol.asyncDispose]: () => server.close() }
}

async function statusOf(url: string, options: Parameters<typeof send>[1] = {}): Promise<number> {
  return (await send(url, options)).status
}

describe('HTTPS', { timeout: 60_000 }, () => {
  it('with forceHttps and needClientAuth admits only trusted certificates', async () => {
    await using own = await start('ssl.quorum.', {
      'admin.forceHttps': 'true',
      'admin.needClientAuth': 'true',
    })
    assert.equal(own.server.adminUrl, own.https)
    assert.equal(await statusOf(`${own.https}/commands/dump`, root), 200)
    assert.equal(await statusOf(`${own.https}/commands/dump`, app), 403)
    for (const options of [trusting, foreign])
      await assert.rejects(send(`${own.https}/livez`, options))
    assert.match((await send(`${own.http}/livez`)).text, /only HTTPS/)
  })

  it('with forceHttps redirects browsers, and no other program', async () => {
    await using own = await start('ssl.quorum.', { 'admin.forceHttps': 'true' })
    const headers = { accept: 'text/html,*/*' }
    const redirect = await send(`${own.http}/v1/node?path=/a`, { headers })
    assert.deepEqual(
      [redirect.status, redirect.headers.location],
      [307, `${own.https}/v1/node?path=/a`],
    )
    assert.equal(await statusOf(`${own.http}/readyz`), 400)
    assert.equal(await statusOf(own.http, { headers, method: 'POST' }), 400)
    assert.equal(await statusOf(own.http, { headers: { ...headers, host: 'a/b@c' } }), 400)
  })

  it('with portUnification is no way around the certificate that clients need', async () => {
    await using own = await start('ssl.', { 'admin.portUnification': 'true' }, true)
    const path = '/commands/connections'
    assert.equal(await statusOf(`${own.http}/readyz`), 200)
    assert.equal(await statusOf(own.http + path), 401)
    assert.equal(await statusOf(own.https + path, trusting), 401)
    assert.equal(await statusOf(own.https + path, app), 200)
    assert.equal(await statusOf(own.http + path, { headers: administrator }), 200)
    await assert.rejects(send(own.https + path, foreign))
  })

  it('gives no identity to a certificate that the client port would not trust', async () => {
    await using own = await start('ssl.quorum.', { 'admin.forceHttps': 'true' }, true)
    assert.equal(await statusOf(`${own.https}/commands/dump`, root), 401)
  })

  it('reloads a changed key store', async () => {
    await using own = await start('ssl.', {
      'admin.forceHttps': 'true',
      'quorate.ssl.reloadIntervalMs': 10,
    })
    await writeKeyStore('server.pem', otherCa)
    await until(() => own.lines.some(({ code }) => code === 'TLS_CERTIFICATE_RELOADED'))
    assert.equal(await statusOf(`${own.https}/livez`, { ca: otherCa.cert }), 200)
  })
})
