import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { delegatingStore } from '../../../src/recovery/stored/open-store.ts'

test('a delegating store lets the tree reuse its batches only if the wrapped store does', () => {
  const store = delegatingStore(new MemoryStoreDirectory().create())
  assert.equal(store.copiesBatches, true)
  assert.equal(delegatingStore({ ...store, copiesBatches: false }).copiesBatches, false)
})
