import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'

test('idle client and HTTP connections leave descriptors for the store, and some for probes', (t) => {
  const dataDir = temporaryDirectory()
  const program = join(import.meta.dirname, 'exhausted-server.ts')
  const command = 'ulimit -n 256; exec "$0" --conditions=source "$1" "$2"'
  const options = { encoding: 'utf8', timeout: 60_000 } as const
  const { stdout, stderr } = spawnSync(
    'sh',
    ['-c', command, process.execPath, program, dataDir],
    options,
  )
  assert.equal(stderr, '')
  const { spareCount, ...counts } = JSON.parse(stdout) as Record<string, number>
  assert.deepEqual(counts, { clientCount: 32, httpCount: 4, laterCount: 32 })
  assert.ok(spareCount > 100, stdout)
})
