import assert from 'node:assert/strict'
import { it } from 'node:test'
import { BucketError } from '../../../src/features/backup/bucket/bucket-error.ts'
import { startStandalone } from '../../server-fixture.ts'

it('starts with an unsupported URL, and reports that backups fail', async (t) => {
  const { server, log } = await startStandalone(t, 'quorate.backup.dir=gs://bucket/a')
  await log.until('BACKUP_FAILED')
  assert.match(server.parts.views.backups.schedule!.status.problem!, /is a URL/)
})

it('a mistake in the AWS variables gets its own remedy', () => {
  for (const [action, name, remedy] of [
    ['ListBucket', 'ERR_INVALID_CHAR', /line break/],
    ['ListBucket', 'ERR_INVALID_URL', /scheme/],
    ['ListBucket', 'EPROTO', /scheme/],
    ['ListBucket', 'ENOENT', /files/],
    ['ListBucket', 'NoSuchKey', /bucket's name from/],
    ['GetObject', 'NoSuchKey', /Check the name/],
    ['GetObject', 'TimeoutError', /no reply.*reachable/],
  ] as const)
    assert.match(new BucketError(action, { name, message: '' }).message, remedy)
})
