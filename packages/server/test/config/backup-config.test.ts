import assert from 'node:assert/strict'
import { it } from 'node:test'
import { standaloneConfig } from '../server-fixture.ts'

function backupOf(lines: string) {
  return standaloneConfig('/data', lines).backup
}

it('needs only a directory to schedule backups', () => {
  assert.equal(backupOf(''), undefined)
  const expected = { directory: '/backups', intervalMs: 21_600_000, retainCount: 12 }
  assert.deepEqual(backupOf('quorate.backup.dir=/backups/'), expected)
  assert.equal(backupOf('quorate.backup.dir=/b\nquorate.backup.interval=30s')?.intervalMs, 30_000)
})

it('refuses a schedule that would silently take no backups', () => {
  assert.throws(() => backupOf('quorate.backup.interval=6h'), /Set quorate.backup.dir/)
  for (const interval of ['0', '500ms', '-1', 'daily'])
    assert.throws(() => backupOf(`quorate.backup.dir=/b\nquorate.backup.interval=${interval}`), {
      code: 'CONFIG_VALUE_INVALID',
    })
})
