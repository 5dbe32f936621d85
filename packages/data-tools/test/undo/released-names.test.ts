import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasCode, unless } from '@quorate/client/zookeeper-error'
import { isAtOrBelow, parentOf } from '@quorate/protocol/client/path-relations'

test('the helpers that 0.7.0 exported still work', async () => {
  assert.deepEqual([parentOf('/a/b'), isAtOrBelow('/a/b', '/a')], ['/a', true])
  assert.equal(hasCode(new Error(), 'NoNode'), false)
  assert.equal(await unless(Promise.resolve(1), 'NoNode'), 1)
})
