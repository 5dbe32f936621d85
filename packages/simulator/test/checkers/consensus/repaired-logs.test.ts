import assert from 'node:assert/strict'
import { test } from 'node:test'
import { makeZxid } from '@quorate/protocol'
import { RepairedLogs } from '../../../src/checkers/consensus/repaired-logs.ts'

/** A server that had five proposals of epoch 1 is repaired in `epoch`, and gets `count` of them. */
function repair({ epoch, count }: Record<'epoch' | 'count', number>): string | undefined {
  const [checker, server] = [new RepairedLogs(), 'server1']
  checker.observe({ type: 'synced', server, zxid: makeZxid(1, 5) })
  checker.observe({ type: 'termStarted', server, role: 'following', epoch, lastZxid: 0 })
  return checker.observe({ type: 'voterRepaired', server, zxid: makeZxid(1, count) })
}

test('a repair must restore the proposals of the current leader', () => {
  assert.match(repair({ epoch: 1, count: 4 })!, /ends its repair/)
  assert.equal(repair({ epoch: 1, count: 5 }), undefined)
})

test('a repair may drop the proposals of an earlier leader', () => {
  assert.equal(repair({ epoch: 2, count: 4 }), undefined)
})
