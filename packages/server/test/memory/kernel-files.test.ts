import assert from 'node:assert/strict'
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { KernelFiles } from '../../src/memory/kernel-files.ts'
import { temporaryDirectory } from '../server-fixture.ts'

it('follows a file that is missing, then unreadable, then replaced and changed', async (t) => {
  const files = new KernelFiles()
  const path = join(temporaryDirectory(), 'memory.max')
  t.after(() => files.close())
  await assert.rejects(files.read(path), { code: 'ENOENT' })
  mkdirSync(path)
  await assert.rejects(files.read(path), { code: 'EISDIR' })
  rmdirSync(path)
  for (const text of ['536870912\n', 'max\n']) {
    writeFileSync(path, text)
    assert.equal(await files.read(path), text)
  }
})
