import assert from 'node:assert/strict'
import { test } from 'node:test'
import { forgetReply } from '../../src/client/subtree-records.ts'
import { decode, encode } from '../../src/jute/codec.ts'

const plain = { code: 'ok', message: '', expiresAtMs: 9, snapshotCount: 3 }

test('a reply to a forget extends that of release 0.8.0 with its point', () => {
  const released = encode(forgetReply, plain)
  assert.deepEqual(decode(forgetReply, released), plain)
  for (const zxid of [0, 0x1_0000_002a, undefined]) {
    const reply = { ...plain, until: { timeMs: 5, zxid } }
    const bytes = encode(forgetReply, reply)
    assert.deepEqual(decode(forgetReply, bytes), reply)
    assert.deepEqual(bytes.slice(0, released.length), released)
  }
})
