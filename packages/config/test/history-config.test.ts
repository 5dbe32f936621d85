import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveLines, warningsOf } from './config-fixture.ts'

function historyOf(text: string): unknown {
  return resolveLines(text).config.history
}

test('changes are retained for 7 days or 256 MiB by default', () => {
  assert.deepEqual(historyOf(''), {
    bytesMax: 256 << 20,
    ageMsMax: 7 * 24 * 3_600_000,
  })
  assert.deepEqual(historyOf('quorate.history.maxAge=2\nquorate.history.maxSizeMb=1'), {
    bytesMax: 1 << 20,
    ageMsMax: 2 * 3_600_000,
  })
})

test('a zoo.cfg with the removed key keepDeletedValues is accepted with a warning', () => {
  assert.match(
    warningsOf(resolveLines('quorate.history.keepDeletedValues=true')),
    /^CONFIG_KEY_UNKNOWN .*keepDeletedValues is ignored\.$/,
  )
})

test('a maximum age of 0 is refused, because it could mean either no limit or no history', () => {
  assert.throws(() => historyOf('quorate.history.maxAge=0'), {
    code: 'CONFIG_VALUE_INVALID',
    message: /quorate\.history\.maxSizeMb=0/,
  })
})
