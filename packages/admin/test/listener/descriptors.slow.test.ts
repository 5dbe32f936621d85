import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { runWithFileLimit, temporaryDirectory } from '../../../server/test/server-fixture.ts'

test('idle client and HTTP connections leave descriptors for the store, and some for probes', () => {
  const program = join(import.meta.dirname, 'exhausted-server.ts')
  const stdout = runWithFileLimit(256, program, temporaryDirectory())
  const { spareCount, ...counts } = JSON.parse(stdout) as Record<string, number>
  assert.deepEqual(counts, { clientCount: 32, httpCount: 4, laterCount: 32 })
  assert.ok(spareCount > 100, stdout)
})
