import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { MajorityQuorums } from '@quorate/consensus/quorum/quorum-system'
import { DigestSamples } from '../../../src/member/digests/digest-samples.ts'
import { type DigestAnswer, tally } from '../../../src/member/digests/digest-tally.ts'

const epochZxid = 7 * 2 ** 32

function answer(high: number, txnCount: number): DigestAnswer {
  const samples = new DigestSamples()
  for (let low = 1; low <= txnCount; low++) samples.record(epochZxid + low, { high, low })
  return { isRepairing: false, abstains: false, samples: samples.since(0) }
}

function majorityOf(...answers: readonly DigestAnswer[]) {
  const answerById = new Map(answers.map((each, at) => [at + 1, each]))
  return tally(1, answerById, new MajorityQuorums([1, 2, 3])).majority
}

describe('tally', () => {
  it('compares servers that are a few transactions apart', () => {
    const majority = majorityOf(answer(9, 10), answer(0, 7), answer(0, 12))
    assert.deepEqual(majority, { zxid: epochZxid + 7, ids: [2, 3] })
  })

  it('compares servers that are far apart', () => {
    const majority = majorityOf(answer(9, 1_000), answer(0, 50_000), answer(0, 200_000))
    assert.deepEqual(majority, { zxid: epochZxid + 768, ids: [2, 3] })
  })

  it('does not count observers', () => {
    assert.equal(majorityOf(answer(9, 5), answer(0, 5), answer(0, 0), answer(0, 5)), undefined)
  })

  it('counts a server that abstains only if all voters agree', () => {
    const source = { ...answer(0, 5), abstains: true }
    assert.equal(majorityOf(answer(9, 5), source, answer(0, 5)), undefined)
    assert.deepEqual(majorityOf(answer(0, 5), source, source)?.ids, [1, 2, 3])
  })
})
