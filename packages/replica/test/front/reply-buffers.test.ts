import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { ReplyBuffers } from '../../src/front/reply-buffers.ts'

test('replies that outgrow their buffers stay intact, and the buffers are reused', () => {
  const buffers = new ReplyBuffers()
  const seen = new Set<Uint8Array>()
  for (let round = 1; round <= 10; round++) {
    const out = new JuteWriter(0, buffers)
    for (let i = 0; i < 100; i++) {
      out.writeBytes(new Uint8Array(1_000).fill(round))
      seen.add(out.bytes)
    }
    assert.deepEqual(out.written(), new Uint8Array(100_000).fill(round))
    buffers.give(out.bytes)
  }
  assert.equal(seen.size, 3)
})
