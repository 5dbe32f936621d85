import assert from 'node:assert/strict'
import { it } from 'node:test'
import { resolveConfig } from '../src/server-config.ts'
import { resolveLines } from './config-fixture.ts'

function backupOf(lines: string) {
  return resolveLines(lines).config.backup
}

it('needs only a directory to schedule backups', () => {
  assert.equal(backupOf(''), undefined)
  const expected = { directory: '/backups', intervalMs: 21_600_000, retainCount: 12 }
  assert.deepEqual(backupOf('quorate.backup.dir=/backups/'), expected)
  assert.equal(backupOf('quorate.backup.dir=/b\nquorate.backup.interval=30s')?.intervalMs, 30_000)
})

function warningOf(directory: string, interval = '6h'): string {
  const text = `dataDir=/data\nclientPort=0\nquorate.backup.dir=${directory}\nquorate.backup.interval=${interval}`
  const { notices } = resolveConfig({ file: { path: 'zoo.cfg', text } })
  return notices.find(({ code }) => code === 'CONFIG_BACKUP_DOUBTFUL')?.message ?? ''
}

it('warns about a directory that is not meant to be local', () => {
  for (const url of ['s3://key:hidden@bucket/a', 'GS://bucket', 'file:///b', 's3:https://host/b'])
    assert.match(warningOf(url), /is a URL \([\w:]+:\/\/\)/)
  for (const path of ['nas:/b', 'me@nas:b', '//nas/b', '~/b', '/mnt/$HOSTNAME'])
    assert.match(warningOf(path), /read as the local directory/)
  for (const path of ['/b', 'backups', '/mnt/nas:1/b']) assert.equal(warningOf(path), '')
})

it('warns about an implausible interval', () => {
  for (const bare of ['30', '120', '3600', '86400'])
    assert.match(warningOf('/b', bare), /means hours/)
  assert.match(warningOf('/b', '86400m'), /every 60 days/)
  for (const interval of ['24', '168', '86400s', '30d']) assert.equal(warningOf('/b', interval), '')
})

it('refuses a schedule that would silently take no backups', () => {
  assert.throws(() => backupOf('quorate.backup.interval=6h'), /Set quorate.backup.dir/)
  for (const interval of ['0', '500ms', '-1', 'daily'])
    assert.throws(() => backupOf(`quorate.backup.dir=/b\nquorate.backup.interval=${interval}`), {
      code: 'CONFIG_VALUE_INVALID',
    })
})

it('takes a bucket with a literal prefix', () => {
  for (const url of ['s3://bucket', 's3://a.b/é 1/%20@x'])
    for (const end of ['', '/']) {
      assert.equal(backupOf(`quorate.backup.dir=${url}${end}`)?.directory, url)
      assert.equal(warningOf(url + end), '')
    }
})

it('neither uses nor shows an invalid bucket URL', () => {
  for (const rest of ['k:a/hidden@b', 'hidden@b', 'b/a?hidden', 'b:9000/a', 'b//a', 'b/../a', '']) {
    assert.match(warningOf(`s3://${rest}`), /^(?!.*hidden).*Write s3:\/\/BUCKET\/PREFIX/)
    assert.equal(backupOf(`quorate.backup.dir=s3://${rest}`)?.directory, 's3://')
  }
})
