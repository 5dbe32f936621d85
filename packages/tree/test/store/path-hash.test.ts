// Runs in a process of its own, because the first store fixes the seed.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { pathHash, seedPathHash } from '../../src/store/path-hash.ts'
import { NodeStore } from '../../src/store/node-store.ts'

function hashOf(path: string): number {
  const bytes = utf8Encode(path)
  return pathHash(bytes, 0, bytes.length)
}

test('the seed decides which paths collide, and a store fixes it', () => {
  const path = '/9wlfa'
  const twin = '/qqdha'
  assert.equal(hashOf(path), hashOf(twin))
  seedPathHash(0x1234_5678)
  assert.notEqual(hashOf(path), hashOf(twin))
  const kept = hashOf(path)
  assert.ok(new NodeStore())
  seedPathHash(0x8765_4321)
  assert.equal(hashOf(path), kept, 'a store would not find its nodes any more')
})
