import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clientPortOptionsOf, replicaOptionsOf } from '../../src/lifecycle/server-options.ts'
import { standaloneConfig } from '../server-fixture.ts'

test('the replica gets the limit for long watch paths', () => {
  const config = standaloneConfig('/data', 'quorate.longWatchPathBytes=1000')
  assert.equal(replicaOptionsOf(config).longWatchPathBytesMax, 1_000)
})

test('the client port gets the whitelist of four-letter words', () => {
  const { fourLetterWords } = clientPortOptionsOf(
    standaloneConfig('/data', '4lw.commands.whitelist=ruok'),
  )
  assert.ok(fourLetterWords instanceof Set)
  assert.deepEqual([fourLetterWords.has('ruok'), fourLetterWords.has('stmk')], [true, false])
})
