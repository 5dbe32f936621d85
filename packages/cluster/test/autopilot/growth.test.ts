import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { isGrowing, isPromotionDue } from '../../src/autopilot/growth.ts'
import type { Policy } from '../../src/autopilot/policy.ts'
import { emptyRegistry, type MemberRecord } from '../../src/registry/registry-state.ts'
import { policy, viewOf } from './views.ts'

function growing(texts: readonly string[], rest: Partial<Policy> = {}, votersMin = 1): string[] {
  return texts.filter((text) => isGrowing(viewOf(text, { votersMin }), { ...policy, ...rest }))
}

function isDue(serverId: number, record: Partial<MemberRecord>, isGrown = false): boolean {
  const membership = parseMembership('server.1=a:1:2:participant\nserver.2=b:1:2:observer')
  const members = [{ id: serverId, state: 'active', ...record } as const]
  return isPromotionDue(
    membership,
    { ...emptyRegistry('c'), members, isGrowing: !isGrown },
    serverId,
  )
}

test('an ensemble grows while it lacks voters that its observers can become', () => {
  const short = ['V V O:new', 'V O O:lagging', 'V V V:leaving O']
  assert.deepEqual(growing([...short, 'V V V O', 'V V']), short)
})

test('a cluster of one or two does not grow, unless the second server is to vote', () => {
  assert.deepEqual(growing(['V', 'V O']), [])
  assert.deepEqual(growing(['V', 'V O'], { voters: 2 }), ['V O'])
  assert.deepEqual(growing(['V', 'V O'], {}, 2), ['V O'])
})

test('an ensemble does not grow if the leader will promote nobody', () => {
  assert.deepEqual(growing(['V V O:only', 'V O O:only', 'V O O:down', 'V V:apache O']), [])
  assert.deepEqual(growing(['V V O'], { enabled: false }), [])
})

test('only an observer that may vote waits for the growth', () => {
  assert.equal(isDue(2, {}), true)
  assert.equal(isDue(2, {}, true), false)
  assert.equal(isDue(1, {}), false)
  assert.equal(isDue(2, { isObserverOnly: true }), false)
  assert.equal(isDue(2, { state: 'leaving' }), false)
})

test('a new member waits until the leader has counted it', () => {
  assert.equal(isDue(2, { state: 'joining' }, true), true)
})
