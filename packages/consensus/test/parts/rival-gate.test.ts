import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import { RivalGate } from '../../src/parts/peers/rival-gate.ts'
import { membershipOf } from '../world/memberships.ts'
import { VirtualTime } from '../world/virtual-time.ts'

const endingAt = (lastZxid: number): Lineage => ({
  runs: [],
  lastZxid,
  committedZxid: lastZxid,
  hasCommits: lastZxid > 0,
  chosenEpoch: 0,
})

/** A gate that has twice refused server 2 as a leader with this lineage. */
function gateThatRefused(lineage: Lineage): RivalGate {
  const membership = membershipOf({ voters: [1, 2, 3] })
  const memberships = {
    committed: membership,
    lastSeen: membership,
    setCommitted() {},
    setLastSeen() {},
  }
  const gate = new RivalGate(
    { serverId: 1, tickTimeMs: 2_000 },
    { clock: new VirtualTime(), report() {}, memberships },
    { lineage: endingAt(20), learnLineage() {} },
  )
  gate.heard(2, lineage)
  gate.refused(2)
  gate.refused(2)
  return gate
}

test('a refused leader is heard at once when its ledger has been discarded', () => {
  const gate = gateThatRefused(endingAt(10))
  gate.heard(2, endingAt(0))
  assert.equal(gate.excludes(2), false)
})

for (const lastZxid of [0, 10])
  test(`a refused leader whose ledger still ends at ${lastZxid} waits for the end of its pause`, () => {
    const gate = gateThatRefused(endingAt(lastZxid))
    gate.heard(2, endingAt(lastZxid))
    assert.equal(gate.excludes(2), true)
  })
