import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Engine, parseMembership } from '@quorate/consensus'
import type { MemberHistory } from '../../src/persistence/member-history.ts'
import { RepairingEngine } from '../../src/member/repairing-engine.ts'

test('a member that lost its store still learns of a newer membership', (t) => {
  const offerMembership = t.mock.fn()
  const engine: Engine = new RepairingEngine({
    history: {} as MemberHistory,
    createEngine: () => ({ offerMembership }) as unknown as Engine,
    later: (run) => run(),
    repaired() {},
  })
  const membership = parseMembership('server.2=b:1:2\nversion=5')
  engine.offerMembership?.(membership)
  assert.deepEqual(offerMembership.mock.calls[0]?.arguments, [membership])
})
