import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { claimShadowDirectory, copyDirectoryOf } from '../../src/shadow/shadow-directory.ts'

test("a server's directory is refused and left unchanged, even if it was once a shadow's", () => {
  for (const wasShadow of [false, true]) {
    const directory = scratchDirectory('shadow')
    if (wasShadow) claimShadowDirectory(directory).release()
    mkdirSync(join(directory, 'version-2'))
    chmodSync(directory, 0o755)
    const state = () => [readdirSync(directory), statSync(directory).mode]
    const before = state()
    assert.throws(() => claimShadowDirectory(directory), { code: 'SHADOW_DIRECTORY_FOREIGN' })
    assert.deepEqual(state(), before)
  }
})

test('a directory is private, has one shadow at a time, and starts empty in each run', () => {
  const directory = scratchDirectory('shadow')
  const copy = copyDirectoryOf(directory)
  chmodSync(directory, 0o755)
  const lock = claimShadowDirectory(directory)
  assert.equal(statSync(directory).mode & 0o777, 0o700)
  writeFileSync(join(copy, 'acceptedEpoch'), '99')
  assert.throws(() => claimShadowDirectory(directory), { code: 'DATA_DIRECTORY_IN_USE' })
  assert.equal(readdirSync(copy).length, 1)
  lock.release()
  claimShadowDirectory(directory).release()
  assert.deepEqual(readdirSync(copy), [])
})
