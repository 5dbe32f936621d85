import assert from 'node:assert/strict'
import { readFileSync, statSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import { it } from 'node:test'
import { historyPath, readHistory, writeHistory } from '../../src/shell/history-file.ts'
import { scratchFolder } from '../scratch-folder.ts'

const folder = scratchFolder()

it('keeps lines, but none with a secret, for the user alone', () => {
  const path = join(folder, 'history')
  writeHistory(path, ['ls /', ' addauth digest bob:secret', 'get /a'])
  assert.deepEqual(readHistory(path), ['ls /', 'get /a'])
  assert.ok(!readFileSync(path, 'utf8').includes('secret'))
  assert.equal(statSync(path).mode & 0o77, 0)
})

it('omits every line that may contain a credential', () => {
  const path = join(folder, 'history')
  writeHistory(path, [
    '"addauth" digest bob:secret',
    'addAuth digest bob:secret',
    'adauth digest bob:secret',
    '# addauth digest bob:secret',
    'setAcl /a auth:bob:secret:cdrwa',
    'create /a x world:anyone:r,digest:bob:secret:cdrwa',
    'setAcl /a world:anyone:r',
    'connect localhost:2181',
  ])
  assert.deepEqual(readHistory(path), ['setAcl /a world:anyone:r', 'connect localhost:2181'])
})

it('does without a file that cannot be used', () => {
  const path = join(folder, 'missing', 'history')
  writeHistory(path, ['ls /'])
  assert.deepEqual(readHistory(path), [])
})

it('is where the environment says', () => {
  assert.equal(historyPath({ QUORATE_HISTORY: '/x' }), '/x')
  assert.match(historyPath({}), /\.quorate_history$/)
})

it('is nowhere for a user without a home, as many are in containers', ({ mock }) => {
  mock.method(os, 'homedir', () => {
    throw new Error('uv_os_homedir returned ENOENT')
  })
  syncBuiltinESMExports()
  try {
    const path = historyPath({})
    writeHistory(path, ['ls /'])
    assert.deepEqual(readHistory(path), [])
  } finally {
    mock.restoreAll()
    syncBuiltinESMExports()
  }
})
