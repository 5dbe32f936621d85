import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Ensemble } from '@quorate/admin/v1/contract/ensemble'
import { healthOf } from '../../src/format/roles.ts'

test('the summary names a damaged or disputed server, with or without a quorum', () => {
  const members = [{ role: 'follower', notReady: null, dataWarnings: ['Server 2 is wrong.'] }]
  for (const hasQuorum of [true, false]) {
    const ensemble = { engine: 'zab', health: 'degraded', hasQuorum, members, unavailableGroups: 0 }
    const { label, summary } = healthOf(ensemble as unknown as Ensemble)
    assert.equal(label, hasQuorum ? 'Degraded' : 'No quorum')
    assert.match(summary, /Server 2 is wrong/)
  }
})

test('an ensemble whose weights make it depend on one voter is degraded', () => {
  const members = [{ role: 'leader', notReady: null }]
  const quorumWarnings = ['Server 1 is a quorum by itself.']
  const ensemble = { engine: 'zab', hasQuorum: true, members, unavailableGroups: 0, quorumWarnings }
  const { label, summary } = healthOf(ensemble as unknown as Ensemble)
  assert.equal(label, 'Degraded')
  assert.match(summary, /a quorum by itself/)
})

test('the summary says which server is short of disk space', () => {
  const members = [{ role: 'standalone', notReady: null, resourceWarnings: ['The disk is low.'] }]
  const ensemble = { engine: 'standalone', health: 'degraded', members, unavailableGroups: 0 }
  const { label, summary } = healthOf(ensemble as unknown as Ensemble)
  assert.deepEqual([label, summary], ['Degraded', 'The disk is low.'])
})
