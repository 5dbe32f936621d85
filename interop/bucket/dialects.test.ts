/** Stores that refuse bulk deletes or path-style addresses, and buckets that demand encryption. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import dns, { type LookupOptions } from 'node:dns'
import { Readable } from 'node:stream'
import { test, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { until } from '../../harness/wait.ts'
import { run as backupCommand } from '../../packages/cli/src/backup/backup-command.ts'
import { run as restoreCommand } from '../../packages/cli/src/restore/restore-command.ts'
import { runTool } from '../../packages/cli/test/tool-run.ts'
import { startStandalone, temporaryDirectory } from '../../packages/server/test/server-fixture.ts'
import { type FaultyStore, faultyStore, refuse } from './faulty-store.ts'

const options = { timeout: 120_000 }
const small = Buffer.from('a')
const large = randomBytes(9 * 2 ** 20)
const methodHeader = 'x-amz-server-side-encryption'
const keyHeader = 'x-amz-server-side-encryption-aws-kms-key-id'

/** Names the store `store.test`. Only the given names resolve in this process, and no resolver is asked. */
function nameStore(t: TestContext, { port }: FaultyStore, names: readonly string[]): void {
  process.env['AWS_ENDPOINT_URL'] = `http://store.test:${port}`
  const lookup = (host: string, { all }: LookupOptions, done: (...result: unknown[]) => void) => {
    const address = '127.0.0.1'
    if (![address, ...names].includes(host))
      done(Object.assign(new Error(host), { code: 'ENOTFOUND' }))
    else if (all) done(null, [{ address, family: 4 }])
    else done(null, address, 4)
  }
  t.mock.method(dns, 'lookup', (...args: Parameters<typeof lookup>) =>
    setImmediate(lookup, ...args),
  )
}

function refusePathStyle({ inject }: FaultyStore, status: number, code: string, message: string) {
  const text = `<Error><Code>${code}</Code><Message>${message}</Message></Error>`
  inject(/^\w+ \/backups\b/, ({ response }) => response.writeHead(status).end(text))
}

/** As a bucket policy does. Other requests must not have the headers. */
function demandEncryption({ inject }: FaultyStore, method: string, keyId?: string): void {
  inject(/./, (it) => {
    const isCreation = /^PUT(?!.*uploadId)|^POST.*\?uploads/.test(it.line)
    const expected = isCreation ? [method, keyId] : []
    const isAllowed =
      it.headers[methodHeader] === expected[0] && it.headers[keyHeader] === expected[1]
    return isAllowed ? it.pass() : refuse(403, 'AccessDenied')(it)
  })
}

/** Takes a backup of one node, and stops the server. */
async function backUp(t: TestContext, url: string): Promise<void> {
  const { server, port } = await startStandalone(t, `quorate.backup.dir=${url}`)
  const backups = server.parts.views.backups.schedule!
  await using zk = new ZooKeeper(`127.0.0.1:${port}`)
  await until(() => backups.status.last !== undefined || backups.status.problem !== undefined)
  assert.equal(backups.status.problem, undefined)
  await zk.create('/a', 'archived')
  await backups.takeNow()
  await zk.close()
  await server.stop()
}

async function assertRestorable(t: TestContext, url: string): Promise<void> {
  assert.match((await runTool(backupCommand, ['--list', url])).output, /-server0/)
  const dataDir = temporaryDirectory()
  assert.equal((await runTool(restoreCommand, [url, dataDir])).code, 0)
  const { port } = await startStandalone(t, '', { dataDir })
  await using zk = new ZooKeeper(`127.0.0.1:${port}`)
  assert.equal(await zk.get('/a'), 'archived')
}

test('deletes single objects, 16 at a time, through throttling and absent objects', async (t) => {
  const { bucket, url, inject, names } = await faultyStore(t)
  const urls = Array.from({ length: 40 }, (_, i) => `${url}/${i}`)
  for (const each of urls) await bucket.put(each, small)
  let openCount = 0
  let openCountMax = 0
  inject(/^POST/, refuse(400, 'NotImplemented'))
  inject(/^DELETE.*\/absent/, refuse(404, 'NoSuchKey'))
  inject(/^DELETE.*\/39\b/, refuse(503, 'SlowDown'), 3)
  inject(/^DELETE/, async ({ pass }) => {
    openCountMax = Math.max(openCountMax, ++openCount)
    await until(() => openCountMax >= 16)
    await delay(20)
    openCount--
    await pass()
  })
  await bucket.delete([...urls, `${url}/absent`])
  assert.deepEqual([await names(), openCountMax], [[], 16])
})

test('a refused delete or a missing bucket ends the deletes', async (t) => {
  const { bucket, url, inject, lines } = await faultyStore(t)
  await assert.rejects(bucket.delete(['s3://absent/a']), { code: 'NoSuchBucket' })
  inject(/^DELETE/, refuse(403, 'AccessDenied'))
  lines.length = 0
  const urls = Array.from({ length: 100 }, (_, i) => `${url}/${i}`)
  await assert.rejects(bucket.delete(urls), /DeleteObject failed \(AccessDenied.*bucket$/)
  assert.equal(lines.length, 16)
})

for (const [status, code, message] of [
  [403, 'SecondLevelDomainForbidden', 'Refused.'],
  [403, 'PathStyleDomainForbidden', 'Refused.'],
  [403, 'VirtualHostDomainRequired', 'Refused.'],
  [403, 'InvalidPathAccess', 'Refused.'],
  [400, 'InvalidRequest', 'Only virtual-hosted-style requests are served.'],
] as const)
  test(`moves the bucket into the host name after ${code}`, async (t) => {
    const store = await faultyStore(t)
    const { bucket, url, lines, names } = store
    nameStore(t, store, ['store.test', 'backups.store.test'])
    refusePathStyle(store, status, code, message)
    await Promise.all([bucket.put(`${url}/1`, small), bucket.put(`${url}/2`, small)])
    lines.length = 0
    await bucket.upload(`${url}/3`, Readable.from([large]))
    await bucket.delete([`${url}/1`])
    assert.deepEqual(await names(), ['2', '3'])
    assert.doesNotMatch(lines.join(), / \/backups/)
  })

test('other refusals leave a store with a host name on path-style addresses', async (t) => {
  const store = await faultyStore(t)
  nameStore(t, store, ['store.test'])
  const text = '<Error><Code>AccessDenied</Code><Message>No "path-style/kms".</Message></Error>'
  store.inject(/./, ({ response }) => response.writeHead(403).end(text), 1)
  await assert.rejects(store.names(), /Allow this action/)
  assert.deepEqual(await store.names(), [])
})

test('AWS_S3_FORCE_PATH_STYLE decides, and the errors name it', async (t) => {
  const store = await faultyStore(t)
  const size = () => new Bucket().size(store.url)
  refusePathStyle(store, 403, 'PathStyleDomainForbidden', 'Refused.')
  await assert.rejects(size(), /AWS_S3_FORCE_PATH_STYLE=false.*instead of an IP address/)
  const names = ['store.test']
  nameStore(t, store, names)
  await assert.rejects(size(), /ENOTFOUND.*backups\.store\.test.*AWS_S3_FORCE_PATH_STYLE/)
  names.push('backups.store.test')
  process.env['AWS_S3_FORCE_PATH_STYLE'] = 'true'
  await assert.rejects(size(), /AWS_S3_FORCE_PATH_STYLE=false/)
  process.env['AWS_S3_FORCE_PATH_STYLE'] = 'never'
  await assert.rejects(size(), /InvalidSetting.*"never", not true or false/)
  store.heal()
  refusePathStyle(store, 400, 'InvalidURI', 'Refused.')
  process.env['AWS_S3_FORCE_PATH_STYLE'] = ''
  await assert.rejects(size(), /AWS_S3_FORCE_PATH_STYLE=false/)
  process.env['AWS_S3_FORCE_PATH_STYLE'] = 'False'
  assert.equal(await size(), undefined)
})

test('a listing and a restore work without path-style addresses', options, async (t) => {
  const store = await faultyStore(t)
  await backUp(t, store.url)
  nameStore(t, store, ['store.test', 'backups.store.test'])
  refusePathStyle(store, 403, 'SecondLevelDomainForbidden', 'Refused.')
  await assertRestorable(t, store.url)
})

for (const [variables, method, keyId] of [
  [{ AWS_SERVER_SIDE_ENCRYPTION: 'AES256' }, 'AES256'],
  [{ AWS_SERVER_SIDE_ENCRYPTION: 'aws:kms', AWS_SSE_KMS_KEY_ID: '' }, 'aws:kms'],
  [{ AWS_SSE_KMS_KEY_ID: 'backups-key' }, 'aws:kms', 'backups-key'],
] as const)
  test(`uploads are encrypted with ${JSON.stringify(variables)}`, options, async (t) => {
    const store = await faultyStore(t)
    const { bucket, url } = store
    demandEncryption(store, method, keyId)
    await assert.rejects(bucket.put(url, small), /set AWS_SERVER_SIDE_ENCRYPTION/)
    Object.assign(process.env, variables)
    await bucket.upload(`${url}-large`, Readable.from([large]))
    await backUp(t, url)
    for (const name of Object.keys(variables)) delete process.env[name]
    assert.equal(await bucket.size(`${url}-large`), large.length)
    assert.ok((await bucket.read(`${url}-large`)).equals(large))
    await assertRestorable(t, url)
  })

test('wrong encryption settings are named, and do not prevent reads', async (t) => {
  const { bucket, url } = await faultyStore(t)
  await bucket.put(url, small)
  for (const [method, keyId, expected] of [
    ['true', '', /InvalidSetting.*"true", not AES256/],
    ['aes256', 'backups-key', /InvalidSetting.*takes no key/],
    ['', 'backups\nkey', /InvalidSetting.*stray character/],
    ['aws:kms', 'absent-key', /AWS_SSE_KMS_KEY_ID as the bucket requires/],
  ] as const) {
    Object.assign(process.env, { AWS_SERVER_SIDE_ENCRYPTION: method, AWS_SSE_KMS_KEY_ID: keyId })
    await assert.rejects(bucket.upload(`${url}/1`, Readable.from([small])), expected)
    assert.deepEqual(await bucket.read(url), small)
  }
})
