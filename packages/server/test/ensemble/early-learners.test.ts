import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { EarlyLearners } from '../../src/ensemble/early-learners.ts'

function timerCount(): number {
  return process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length
}

it('a learner that waits for this server to lead does not keep the process alive', () => {
  const link: PeerLink = {
    write: () => true,
    queuedBytes: 0,
    mayClaim: () => true,
    pause() {},
    resume() {},
    close() {},
  }
  const before = timerCount()
  const learner = new EarlyLearners().keep(link)
  assert.equal(timerCount(), before)
  learner.closed('the test is over')
})
