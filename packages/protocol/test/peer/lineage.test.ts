import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeLeaderInfo, encodeLeaderInfo } from '../../src/peer/learner-records.ts'
import { decodeNotification, encodeNotification } from '../../src/peer/notification.ts'
import { readLineage, runCountMax } from '../../src/peer/lineage.ts'
import * as fc from 'fast-check'

const zxid = fc.maxSafeNat()
const plain = { noNullPrototype: true }
const lineages = fc.record(
  {
    lastZxid: zxid,
    committedZxid: zxid,
    hasCommits: fc.boolean(),
    chosenEpoch: fc.nat(),
    runs: fc.array(fc.record({ firstZxid: zxid, previousZxid: zxid, timeMs: zxid }, plain), {
      maxLength: runCountMax,
    }),
  },
  plain,
)
const vote = {
  state: 0,
  leader: 1,
  zxid: 2,
  electionEpoch: 3,
  peerEpoch: 4,
  version: 2,
  config: '',
}

test('a lineage follows the capabilities, and a message that ends inside it counts as one without', () => {
  fc.assert(
    fc.property(lineages, fc.integer({ min: 1, max: 25 }), (lineage, missing) => {
      const plainVote = { ...vote, capabilities: 1 }
      const bytes = encodeNotification({ ...plainVote, lineage })
      assert.deepEqual(decodeNotification(bytes, 0, bytes.length), { ...plainVote, lineage })
      assert.deepEqual(decodeNotification(bytes, 0, bytes.length - missing), plainVote)
      const info = { protocolVersion: 1, capabilities: 1, lineage }
      const data = encodeLeaderInfo(info)
      assert.deepEqual(decodeLeaderInfo(data, 0, data.length), info)
    }),
  )
})

test('any bytes give a bounded lineage or none', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 400, max: 1 }), (bytes) => {
      assert.ok((readLineage(bytes, 0, bytes.length)?.runs.length ?? 0) <= runCountMax)
    }),
  )
})
