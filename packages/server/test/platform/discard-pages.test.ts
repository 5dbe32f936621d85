import assert from 'node:assert/strict'
import { it } from 'node:test'
import { discardPages } from '../../src/platform/discard-pages.ts'

it('returns the pages of an array to Linux, and leaves the bytes around it', () => {
  const bytes = new Uint8Array(400_000).fill(1)
  discardPages(bytes.subarray(100_001, 300_001))
  // The kernel replaces a discarded page with zeros.
  assert.equal(bytes[200_000], process.platform === 'linux' ? 0 : 1)
  assert.ok(!bytes.subarray(0, 100_001).includes(0) && !bytes.subarray(300_001).includes(0))
})
