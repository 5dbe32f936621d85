/** `/v1/backups` without a schedule. The CLI's tests of scheduled backups use it with one. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { administrator, send, startAdminServer } from './admin-fixture.ts'

it('only an administrator can ask for a backup, and only with a schedule', async () => {
  await using server = await startAdminServer()
  const url = `${server.adminUrl}/v1/backups`
  const { json } = await send(url)
  assert.deepEqual([json['schedule'], json['last'], json['isOverdue']], [null, null, false])
  assert.equal((await send(url, { method: 'POST' })).status, 401)
  const refused = await send(url, { method: 'POST', headers: administrator })
  assert.deepEqual([refused.status, refused.json['code']], [409, 'BACKUP_NOT_CONFIGURED'])
})

it('the test kit refuses a schedule, because its files are in memory', async () => {
  await assert.rejects(startAdminServer({ 'quorate.backup.dir': '/backups' }), /data in memory/)
})
