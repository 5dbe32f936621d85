/** The commands that take an s3:// location, against MinIO and one server. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, watch, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { adminLogin, adminRequest, adminSettings } from '../../harness/admin-api.ts'
import { Minio } from '../../harness/minio.ts'
import { quorate, startQuorate } from '../../harness/quorate-server.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runProgram } from '../../harness/run-program.ts'
import { scratchDirectory } from '../../harness/scratch.ts'

const minio = await Minio.start()
const environment = {
  ...minio.env,
  TMPDIR: scratchDirectory('temporary'),
  QUORATE_CACHE_DIR: scratchDirectory('cache'),
}
const scheduled = `${minio.url}/scheduled`
const configuration = [
  ...Object.entries(adminSettings).map((it) => it.join('=')),
  'admin.rateLimiterIntervalInMS=1',
  `quorate.backup.dir=${scheduled}`,
]
const server = await startQuorate({ configuration, environment: minio.env })
const zk = new ZooKeeper(server.address)
after(async () => {
  await zk.close()
  await Promise.all([server.dispose(), minio[Symbol.asyncDispose]()])
})
const [user, password] = adminLogin.split(':') as [string, string]
const passwordFile = join(server.directory, 'password')
writeFileSync(passwordFile, password, { mode: 0o600 })
const login = [
  '--server',
  server.address,
  '--digest-user',
  user,
  '--digest-password-file',
  passwordFile,
]
await server.program.awaitLogRecord('BACKUP_SAVED')
// The snapshot needs a multipart upload.
for (let i = 0; i < 10; i++) await zk.create(`/large${i}`, randomBytes(750_000).toString('base64'))
await zk.create('/app', 'kept')
const { mzxid } = (await zk.exists('/app'))!
await adminRequest(server, '/v1/backups', {})

async function run(args: readonly string[], exitCode = 0): Promise<string> {
  const { status, output, errors } = await quorate.run(args, { environment })
  assert.equal(status, exitCode, output + errors)
  assert.deepEqual(readdirSync(environment.TMPDIR), [])
  return output + errors
}

const restore = (from: string) => run(['restore', from, scratchDirectory('restored')])

async function assertUndone(...source: string[]): Promise<void> {
  await zk.set('/app', 'mistake')
  await run(['undo', '/app', '--from', ...source, '--yes', ...login])
  assert.match(await run(['get', '/app', ...login]), /^kept/)
}

test('a single backup in a bucket is never replaced, and serves a restore and an undo', async () => {
  const url = `${minio.url}/single/a b+ü.snap`
  assert.match(await run(['backup', url, ...login]), /^Saved s3:.*ü\.snap: .*digest verified/)
  assert.match(await run(['backup', url, ...login], 1), /OUTPUT_EXISTS/)
  for (const folder of ['single', 'new/'])
    assert.match(await run(['backup', `${minio.url}/${folder}`, ...login]), /\w\/snapshot\.\w+\./)
  assert.match(await restore(url), /15 nodes/)
  assert.match(await run(['snapshot', '--verify', url], 1), /restore --dry-run/)
  await assertUndone(url)
})

test('an undo reads scheduled backups, given a point', async () => {
  assert.match(await run(['undo', '/app', '--from', scheduled, ...login], 2), /--to-time/)
  await assertUndone(scheduled, '--to-zxid', `0x${mzxid.toString(16)}`)
})

test('a copy made with rclone restores, in both directions', async () => {
  const copy = scratchDirectory('copy')
  const store = [
    '--config=',
    '--s3-provider=Minio',
    '--s3-env-auth',
    `--s3-endpoint=${minio.env['AWS_ENDPOINT_URL']}`,
  ]
  for (const places of [
    [':s3:backups/scheduled', copy],
    [join(repositoryRoot, 'packages/cli/test/fixtures/scheduled-v1'), ':s3:backups/copied'],
  ]) {
    const { status, errors } = await runProgram({
      command: 'rclone',
      args: ['copy', ...store, ...places],
      environment,
      timeoutMs: 60_000,
    })
    assert.equal(status, 0, errors)
  }
  assert.match(await restore(copy), /15 nodes/)
  assert.match(await restore(`${minio.url}/copied/`), /up to zxid 0x7/)
})

test('an interrupted restore removes its downloads and writes no data', async () => {
  const dataDir = scratchDirectory('interrupted')
  const watcher = watch(environment.TMPDIR)
  await using program = await quorate.start(['restore', scheduled, dataDir], { environment })
  await once(watcher, 'change').finally(() => watcher.close())
  program.signal('SIGTERM')
  assert.equal((await program.exited).signal, 'SIGTERM')
  assert.deepEqual(readdirSync(environment.TMPDIR), [])
  assert.doesNotMatch(readdirSync(dataDir).join(), /version-2/)
})

test('a refusal of the store is reported with its cause', async () => {
  assert.match(
    await run(['backup', '--list', 's3://missing'], 1),
    /NoSuchBucket.*Create the bucket.*BUCKET_REQUEST_FAILED/,
  )
})

test('a line break in the key ID is reported, and leaves no timer that delays the exit', async () => {
  const { status, errors } = await quorate.run(['backup', '--list', scheduled], {
    environment: { ...environment, AWS_ACCESS_KEY_ID: 'key\n' },
    timeoutMs: 15_000,
  })
  assert.equal(status, 1)
  assert.match(errors, /Remove the line break/)
})
