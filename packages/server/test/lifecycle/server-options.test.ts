import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveConfig } from '@quorate/server'
import { clientPortOptionsOf, replicaOptionsOf } from '../../src/lifecycle/server-options.ts'

function configOf(line: string): ReturnType<typeof resolveConfig>['config'] {
  const text = `dataDir=/data\nclientPort=0\n${line}\n`
  return resolveConfig({ file: { path: 'zoo.cfg', text } }).config
}

test('the replica gets the limit for long watch paths', () => {
  const config = configOf('quorate.longWatchPathBytes=1000')
  assert.equal(replicaOptionsOf(config).longWatchPathBytesMax, 1_000)
})

test('the client port gets the whitelist of four-letter words', () => {
  const { fourLetterWords } = clientPortOptionsOf(configOf('4lw.commands.whitelist=ruok'))
  assert.ok(fourLetterWords instanceof Set)
  assert.deepEqual([fourLetterWords.has('ruok'), fourLetterWords.has('stmk')], [true, false])
})
