import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { checkReport } from '../../src/server/check-report.ts'
import { scratchFolder } from '../scratch-folder.ts'

const root = scratchFolder()

function check(lines: string) {
  return checkReport(resolveConfig({ file: { path: 'zoo.cfg', text: `clientPort=0\n${lines}` } }))
}

test('--check exits with 3 for a data directory that the server could not use', async () => {
  writeFileSync(join(root, 'file'), '')
  for (const [lines, error] of [
    [`dataDir=${root}/file/data`, /^error: \S+file is not a directory/m],
    [`dataDir=${root}/new\ndatadir.autocreate=false`, /^error: \S+version-2 does not exist/m],
  ] as const) {
    const { text, exitCode } = await check(lines)
    assert.equal(exitCode, 3)
    assert.match(text, error)
  }
  assert.equal((await check(`dataDir=${root}/new/deep`)).exitCode, 0)
})

test('--check refuses a snapshot without its log', async () => {
  mkdirSync(join(root, 'data/version-2'), { recursive: true })
  writeFileSync(join(root, 'data/version-2/snapshot.5'), '')
  const { text, exitCode } = await check(`dataDir=${root}/data\ndataLogDir=${root}/logs`)
  assert.match(text, /^error: .*dataLogDir is probably wrong/m)
  assert.equal(exitCode, 3)
})

test('--check warns if the administrator of a bootstrapped server cannot log in', async () => {
  writeFileSync(join(root, 'secret'), 'a secret of sufficient length', { mode: 0o600 })
  const lines = [
    `dataDir=${root}/founder`,
    'clientPort=2181',
    'quorate.bootstrap=true',
    'quorate.advertise=127.0.0.1',
    `quorate.joinSecretFile=${root}/secret`,
    'DigestAuthenticationProvider.enabled=false',
  ]
  assert.match(
    (await check(lines.join('\n'))).text,
    /^warning: No administrator.*digest scheme.*\(ADMINISTRATOR_UNAVAILABLE\)$/m,
  )
})

test('--check prints control characters as escapes', async () => {
  const { text } = await check(`dataDir=${root}/a\\u001b[2J\n4lw.commands.whitelist=a\\nb`)
  assert.doesNotMatch(text.replaceAll('\n', ''), /\p{Cc}/u)
  assert.match(text, /contains a\\u000ab/)
})

test('--check warns about a backup directory that the server could not create', async () => {
  writeFileSync(join(root, 'plain'), '')
  const backupTo = (path: string) =>
    check(`dataDir=${root}/new\nquorate.backup.dir=${root}/${path}`)
  const { text, exitCode } = await backupTo('plain/backups')
  assert.equal(exitCode, 0)
  assert.match(text, /^warning: Backups to .* would fail.*\(BACKUP_FAILED\)$/m)
  assert.doesNotMatch((await backupTo('backups')).text, /BACKUP_FAILED/)
  const bucket = await check(`dataDir=${root}/new\nquorate.backup.dir=s3://bucket/a`)
  assert.doesNotMatch(bucket.text, /BACKUP_FAILED/)
})
