/** The bucket client against MinIO, and against the faults and dialects of other stores. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { Bucket } from '@quorate/server/features/backup/bucket/bucket'
import { CertificateAuthority } from '../../harness/certificates.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { type Exchange, faultyStore, hang, loseReply, minio, refuse } from './faulty-store.ts'

const a = Buffer.from('a')
const b = Buffer.from('b')
const large = randomBytes(16 * 2 ** 20)

test('lists and deletes more than a page, and nothing of a sibling prefix', async (t) => {
  const { bucket, url, names } = await faultyStore(t)
  const urls = Array.from({ length: 1_001 }, (_, i) => `${url}/${i}`)
  for (const each of [...urls, `${url}2/x`]) await bucket.put(each, a)
  assert.equal((await names()).length, urls.length)
  await bucket.delete(urls)
  assert.deepEqual([await names(), await names(`${url}2`)], [[], ['x']])
})

test("a proxy's page is not an empty listing", async (t) => {
  const { inject, names } = await faultyStore(t)
  inject(/./, ({ response }) => response.end('<html><body>Maintenance</body></html>'))
  await assert.rejects(names(), { code: 'InvalidReply' })
})

test('a conditional put survives a lost reply, and loses a race', async (t) => {
  const { bucket, url, inject } = await faultyStore(t)
  inject(/^PUT/, loseReply, 1)
  await bucket.putIfAbsent(`${url}/1`, a)
  inject(/^PUT/, ({ pass }) => bucket.put(`${url}/2`, b).then(pass), 1)
  await assert.rejects(bucket.putIfAbsent(`${url}/2`, a), { status: 412 })
  await assert.rejects(bucket.upload(`${url}/2`, Readable.from([large])), { status: 412 })
  assert.deepEqual(await bucket.read(`${url}/2`), b)
})

test('works with a store that has neither conditional writes nor new checksums', async (t) => {
  const { bucket, url, inject } = await faultyStore(t)
  inject(/./, (it) =>
    /if-none-match|checksum|trailer/.test(Object.keys(it.headers).join())
      ? refuse(501, 'NotImplemented')(it)
      : it.pass(),
  )
  await bucket.upload(url, Readable.from([large]))
  await assert.rejects(bucket.putIfAbsent(url, b), { status: 412 })
  await bucket.delete([url])
})

test('an upload survives throttling and the loss of its last reply', async (t) => {
  const { bucket, url, inject } = await faultyStore(t)
  inject(/partNumber=2/, refuse(503, 'SlowDown'), 3)
  inject(/^POST.*uploadId/, loseReply, 1)
  await bucket.upload(url, Readable.from([a, large]))
  assert.ok((await bucket.read(url)).equals(Buffer.concat([a, large])))
})

test('parts grow so that 10,000 of them are enough', async (t) => {
  const { bucket, url, lines } = await faultyStore(t)
  await bucket.upload(url, Readable.from([large, a]), { bytes: 10_000 * large.length })
  assert.equal(lines.filter((line) => line.includes('partNumber')).length, 2)
})

test('an upload that is damaged in transit is refused and aborted', async (t) => {
  const { bucket, url, inject, lines } = await faultyStore(t)
  inject(/partNumber=2/, ({ body, pass }) => (body.fill(0, 0, 16), pass()))
  await assert.rejects(bucket.upload(url, Readable.from([large])), /Mismatch|BadDigest/)
  assert.match(lines.at(-1)!, /^DELETE.*uploadId/)
  assert.equal(await bucket.size(url), undefined)
})

async function stallBody({ forward, response }: Exchange): Promise<void> {
  const reply = await forward()
  response.writeHead(reply.statusCode!, reply.headers).write((await buffer(reply)).subarray(0, 2))
}

test('silence ends a request, but slow progress does not', async (t) => {
  const { bucket, url, inject, heal } = await faultyStore(t)
  await bucket.put(url, 'abcdefgh')
  const impatient = new Bucket(500)
  for (const fault of [hang, stallBody]) {
    inject(/./, fault)
    await assert.rejects(impatient.size(url), { code: 'TimeoutError' })
    heal()
  }
  inject(/./, stallBody, 2)
  assert.equal(String(await impatient.read(url)), 'abcdefgh')
  inject(/./, async ({ response }) => {
    for (let i = 0; i < 20; i++) response.write(await delay(50, 'x'))
    response.end()
  })
  assert.equal((await impatient.read(url)).length, 20)
})

test('takes credentials from a file, and notices their repair', async (t) => {
  const { bucket, url, port } = await faultyStore(t)
  const file = (process.env['AWS_CONFIG_FILE'] = `${scratchDirectory('aws')}/config`)
  const configure = (secret?: string): void =>
    writeFileSync(
      file,
      `[default]\naws_access_key_id=quorate-test\naws_secret_access_key=${secret}\n`,
    )
  process.env['AWS_ENDPOINT_URL'] = `http://localhost:${port}`
  configure('hidden')
  for (const name of ['ACCESS_KEY_ID', 'SECRET_ACCESS_KEY']) delete process.env[`AWS_${name}`]
  await assert.rejects(bucket.put(url, a), /^(?!.*hidden).*SignatureDoesNotMatch.*Check AWS_ACCESS/)
  configure(minio.env['AWS_SECRET_ACCESS_KEY'])
  await bucket.put(url, a)
  await assert.rejects(bucket.size('s3://absent/a'), /NoSuchBucket.*Create the bucket/)
})

test('trusts a private CA only if it is named', async (t) => {
  const authority = new CertificateAuthority(scratchDirectory('ca'))
  const pem = readFileSync(authority.issue('store').store)
  const { bucket, url, port } = await faultyStore(t, { key: pem, cert: pem })
  process.env['AWS_ENDPOINT_URL_S3'] = `https://localhost:${port}`
  await assert.rejects(bucket.put(url, a), /AWS_CA_BUNDLE/)
  process.env['AWS_CA_BUNDLE'] = authority.cert
  await new Bucket().upload(url, Readable.from([large]))
})

test("learns the bucket's region once", async (t) => {
  const { bucket, url, inject, lines } = await faultyStore(t)
  await minio.restart({ MINIO_SITE_REGION: 'eu-west-1' })
  await new Bucket().put(url, a)
  const redirect = refuse(301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-west-1' })
  inject(/./, (it) => (it.headers.authorization!.includes('eu-west-1') ? it.pass() : redirect(it)))
  lines.length = 0
  for (let i = 0; i < 3; i++) await bucket.size(url)
  assert.equal(lines.length, 4)
})
