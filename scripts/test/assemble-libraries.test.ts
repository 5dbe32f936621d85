import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withRealTime } from '../assemble-libraries.ts'

test('the build rejects a timer that it cannot protect from fake timers', () => {
  for (const text of [
    "import { setTimeout } from 'node:timers'",
    "import { scheduler } from 'node:timers/promises'",
    'AbortSignal.timeout(1)',
    'process.hrtime.bigint()',
  ])
    assert.throws(() => withRealTime('packages/server/dist/new.js', text), /fake timers/, text)
})
