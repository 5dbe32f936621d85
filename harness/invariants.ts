/** Turns on the assertions that otherwise run only in the simulator. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach } from 'node:test'
import { setProbeListener } from '@quorate/protocol/platform/code-probes'

/** Call it at the top of a test file. A violation fails its test even if the code under test catches the error. */
export function useInvariants(): void {
  const violations: Error[] = []
  beforeEach(() => {
    setProbeListener((_, violation) => void (violation && violations.push(violation)))
  })
  afterEach(() => {
    setProbeListener(undefined)
    assert.deepEqual(violations.splice(0), [])
  })
}
