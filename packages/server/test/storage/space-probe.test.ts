import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { canWrite } from '../../src/storage/space-probe.ts'

it('canWrite reports whether a file can be written, and leaves none behind', async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-probe-'))
  context.after(() => rmSync(directory, { recursive: true }))
  assert.equal(await canWrite(directory, 1_048_576), true)
  assert.equal(await canWrite(join(directory, 'missing'), 1_048_576), false)
  assert.deepEqual(readdirSync(directory), [])
})
