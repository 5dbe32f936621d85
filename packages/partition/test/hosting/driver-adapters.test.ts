import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServerDriver } from '@quorate/replica/composition/server-driver'
import { observingTerms } from '../../src/hosting/driver-adapters.ts'

test('the root replica learns when its disk becomes short of space', () => {
  const driver = { isShortOfSpace: false }
  const observed = observingTerms(driver as ServerDriver, { termStarted() {}, termEnded() {} })
  assert.equal(observed.isShortOfSpace, false)
  driver.isShortOfSpace = true
  assert.equal(observed.isShortOfSpace, true)
})
