import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  epochLimit,
  formatHardState,
  type HardState,
  parseHardState,
} from '../../src/engine/hard-state.ts'

const state: HardState = {
  engine: 'paxos',
  clusterId: '5f0c6a1e9b3d4c27',
  standing: 'member',
  epoch: 7,
  votedFor: 2,
  acceptedEpoch: 6,
}
/** Format 1 as it is stored. Later versions must still read it. */
const stored =
  'format=1\nengine=paxos\nclusterId=5f0c6a1e9b3d4c27\nstanding=member\nepoch=7\nvotedFor=2\nacceptedEpoch=6\nchecksum=e7722278\n'

test('the stored format is stable', () => {
  assert.equal(formatHardState(state), stored)
  assert.deepEqual(parseHardState(stored), state)
})

test('every flipped bit and every truncation is detected', () => {
  for (let at = 0; at < stored.length; at++) {
    assert.throws(() => parseHardState(stored.slice(0, at)), { code: 'HARD_STATE_BAD' })
    for (let bit = 0; bit < 8; bit++) {
      const flipped = String.fromCodePoint(stored.codePointAt(at)! ^ (1 << bit))
      assert.throws(() => parseHardState(stored.slice(0, at) + flipped + stored.slice(at + 1)), {
        code: 'HARD_STATE_BAD',
      })
    }
  }
})

test('a state that no server stores is refused although its checksum is right', () => {
  for (const change of [{ epoch: epochLimit }, { acceptedEpoch: 8 }, { clusterId: '' }])
    assert.throws(() => parseHardState(formatHardState({ ...state, ...change })), {
      code: 'HARD_STATE_BAD',
    })
  const founding: HardState = { ...state, standing: 'founding', clusterId: '', acceptedEpoch: 7 }
  assert.deepEqual(parseHardState(formatHardState(founding)), founding)
})
