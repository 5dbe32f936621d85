import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LearnerStatus } from '../../src/engine/engine.ts'
import { AckLag } from '../../src/parts/liveness/ack-lag.ts'
import { type ProgressSample, ProgressWatch } from '../../src/quorum/progress-watch.ts'

/** One character for each of ten seconds: a stalled Disk, stalled Commits, a Lagging learner, or a dot. */
function timeline(sampleAt: (second: number) => Partial<ProgressSample>): string {
  const watch = new ProgressWatch(2_000)
  const idle = { logStep: undefined, durableZxid: 0, committedZxid: 0, learners: [] }
  return Array.from({ length: 10 }, (_, second) => {
    watch.sample({ ...idle, nowMs: 1_000 * second, ...sampleAt(second) })
    const { isLogStalled, areCommitsStalled, lagging } = watch.progress
    return 'DCL.'[[isLogStalled, areCommitsStalled, lagging.length > 0, true].indexOf(true)]
  }).join('')
}

/** The leader commits one transaction per second. By default, the learner is caught up only at the start. */
function withLearner(statusAt: (second: number) => Partial<LearnerStatus>): string {
  return timeline((second) => {
    const view = { serverId: 2, isObserver: false, isFed: true, isVoter: true, connectedAtMs: 0 }
    const status = { ackedZxid: 0, isCaughtUp: second === 0, lastContactMs: 1_000 * second }
    return { committedZxid: second, learners: [{ ...view, ...status, ...statusAt(second) }] }
  })
}

const healthy = '..........'

test('a log or the commits are stalled until the next step completes', () => {
  assert.equal(
    timeline((at) => ({ logStep: at < 7 ? 'a' : 'b' })),
    '...DDDD...',
  )
  assert.equal(
    timeline((at) => ({ durableZxid: 9, committedZxid: at < 7 ? 1 : 2 })),
    '....CCC...',
  )
})

test('idleness, slow progress, an election and a pause of the process are not stalls', () => {
  assert.equal(
    timeline(() => ({})),
    healthy,
  )
  assert.equal(
    timeline((at) => ({ logStep: `${at >> 1}`, durableZxid: 99, committedZxid: at >> 1 })),
    healthy,
  )
  assert.equal(
    timeline(() => ({ durableZxid: 9, committedZxid: undefined })),
    healthy,
  )
  assert.equal(
    timeline((at) => ({ nowMs: 60_000 * at, logStep: `${at >> 1}` })),
    healthy,
  )
})

test('a learner that has fallen behind lags until it has caught up', () => {
  assert.equal(
    withLearner((at) => ({ ackedZxid: at < 6 ? 0 : at - 2, isCaughtUp: at % 9 === 0 })),
    '.....LLLL.',
  )
})

test('a learner does not lag if it keeps up with the quorum, synchronizes, is silent or never acknowledges', () => {
  assert.equal(
    withLearner((at) => ({ ackedZxid: at })),
    healthy,
  )
  assert.equal(
    withLearner((at) => ({ connectedAtMs: Math.min(at, 1) })),
    healthy,
  )
  assert.equal(
    withLearner(() => ({ lastContactMs: 0 })),
    healthy,
  )
  assert.equal(
    withLearner(() => ({ isObserver: true })),
    healthy,
  )
})

test('a learner is caught up within two ticks if it makes progress, and otherwise within one', () => {
  const verdicts = [
    [0, 0, 0, 0, 1],
    [1, 2, 2, 2, 2],
    [-4, -3, -2, -1, 0],
  ].map((acks) => {
    const lag = new AckLag()
    for (const [at, ackedZxid] of acks.entries()) lag.sample({ lastZxid: at + 1, ackedZxid })
    return lag.isCaughtUp(acks.at(-1)!)
  })
  assert.deepEqual(verdicts, [true, false, false])
})

test('commits are not stalled while the log works through a large batch', () => {
  assert.equal(
    timeline((at) => ({ logStep: `${at}`, durableZxid: 9, committedZxid: 1 })),
    healthy,
  )
})

test('an observer that acknowledges can lag', () => {
  assert.match(
    withLearner((second) => ({ isObserver: true, ackedZxid: Math.min(1, second) })),
    /L$/,
  )
})
