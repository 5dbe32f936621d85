import assert from 'node:assert/strict'
import { it } from 'node:test'
import { startStandalone } from '../server-fixture.ts'

it('starts with an unsupported URL, and reports that backups fail', async (t) => {
  const { server, log } = await startStandalone(t, 'quorate.backup.dir=gs://bucket/a')
  await log.until('BACKUP_FAILED')
  assert.match(server.operations.backups!.status.problem!, /is a URL/)
})
