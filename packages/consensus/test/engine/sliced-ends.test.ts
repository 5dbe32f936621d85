import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerCapability } from '@quorate/protocol'
import { allowsSlicedEnds } from '../../src/parts/peers/sliced-ends.ts'
import { parseMembership } from '../../src/quorum/parse-membership.ts'

const membership = parseMembership(
  'server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer',
)
const current = (serverId: number) => ({ serverId, capabilities: PeerCapability.slicedEnds })
const older = (serverId: number) => ({ serverId, capabilities: PeerCapability.grants })

test('slices need every voter to be connected, but no observer', () => {
  assert.ok(allowsSlicedEnds(1, membership, [current(2), current(3)]))
  assert.ok(!allowsSlicedEnds(1, membership, [current(2), current(4)]))
})

test('a voter or an observer without the capability prevents slices', () => {
  assert.ok(!allowsSlicedEnds(1, membership, [current(2), older(3)]))
  assert.ok(!allowsSlicedEnds(1, membership, [current(2), current(3), older(4)]))
})
