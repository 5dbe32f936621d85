import assert from 'node:assert/strict'
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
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

function usedDirectory(marker: string) {
  const directory = scratchDirectory('shadow')
  const file = join(directory, 'quorate.shadow')
  const copy = copyDirectoryOf(directory)
  writeFileSync(file, marker)
  mkdirSync(join(copy, 'version-2'), { recursive: true })
  return { directory, state: () => [readFileSync(file, 'utf8'), readdirSync(copy)] }
}

test('a directory of version 1, or with the empty marker of 0.6.0, is reused', () => {
  const fixture = readFileSync(
    new URL('../fixtures/shadow-v1/quorate.shadow', import.meta.url),
    'utf8',
  )
  for (const marker of [fixture, '']) {
    const { directory, state } = usedDirectory(marker)
    claimShadowDirectory(directory).release()
    assert.deepEqual(state(), [fixture, []])
  }
})

test('a directory of another version is refused and left unchanged', () => {
  for (const marker of ['quorate/2 shadow\n', 'quorate/10 shadow\n', '{}']) {
    const { directory, state } = usedDirectory(marker)
    assert.throws(() => claimShadowDirectory(directory), { code: 'SHADOW_DIRECTORY_VERSION' })
    assert.deepEqual(state(), [marker, ['version-2']])
  }
})
