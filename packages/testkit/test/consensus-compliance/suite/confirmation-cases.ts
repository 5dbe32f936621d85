/** Leadership confirmation, on which linearizable reads depend. */
import assert from 'node:assert/strict'
import { type CaseDefinition, servingCase } from './compliance-case.ts'
import type { EngineUnderTest } from './engine-ensemble.ts'
import { ObservedEnsemble } from './observed-ensemble.ts'
import type { ObservedServer } from './observed-server.ts'

const askIntervalMs = 5

export const confirmationCases: readonly CaseDefinition[] = [
  servingCase({
    name: 'a standalone server is confirmed after what it submitted before',
    shape: { voters: [1] },
    run: confirmInOrder,
  }),
  servingCase({
    name: 'a leader is confirmed after what it submitted before',
    shape: { voters: [1, 2, 3] },
    run: confirmInOrder,
  }),
  servingCase({
    name: 'a leader is confirmed while nothing else happens',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      ensemble.run(1_000)
      ensemble.leader.confirm()
      ensemble.runUntil('the leadership is confirmed', () => ensemble.leader.confirmations === 1)
    },
  }),
  servingCase({
    name: 'a leader is confirmed with one voter missing, even one that fails during the request',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const { leader, learners } = ensemble
      leader.confirm()
      ensemble.step()
      ensemble.crash(learners[0])
      ensemble.runUntil('the leadership is confirmed', () => leader.confirmations === 1)
      leader.confirm()
      ensemble.runUntil('the leadership is confirmed', () => leader.confirmations === 2)
    },
  }),
  {
    name: 'a partitioned leader is never confirmed',
    serverCount: 3,
    run(engine) {
      cutOffWhileAsking(engine)
    },
  },
  {
    name: 'a leader that has a successor is not confirmed, though it does not know',
    serverCount: 5,
    run(engine) {
      for (let seed = 1; seed <= 10; seed++) {
        const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3, 4, 5], seed })
        ensemble.startAll()
        const deposed = ensemble.leader
        const [friend, ...others] = ensemble.learners
        for (const other of others) {
          ensemble.cut(deposed, other)
          ensemble.cut(friend, other)
        }
        const { epochMax } = ensemble.agreement
        // The leader keeps asking, and ObservedServer checks each answer.
        askUntilItGivesUp(ensemble, deposed)
        assert.equal(deposed.confirmations, 0)
        ensemble.runUntil('there is a successor', () => ensemble.agreement.epochMax > epochMax)
      }
    },
  },
]

function confirmInOrder(ensemble: ObservedEnsemble): void {
  const { leader } = ensemble
  for (let round = 1; round <= 10; round++) {
    const text = leader.submit()
    leader.confirm(() => {
      assert.ok(ensemble.agreement.order.some((it) => it.text === text))
    })
    if (round % 2 === 0) ensemble.step()
  }
  ensemble.runUntil('all confirmation requests are answered', () => leader.confirmations === 10)
}

function cutOffWhileAsking(engine: EngineUnderTest): void {
  const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3] })
  ensemble.startAll()
  const { leader } = ensemble
  ensemble.isolate(leader)
  askUntilItGivesUp(ensemble, leader)
  assert.equal(leader.confirmations, 0)
}

function askUntilItGivesUp(ensemble: ObservedEnsemble, leader: ObservedServer): void {
  for (let asked = 0; asked * askIntervalMs < ensemble.patienceMs; asked++) {
    if (!leader.isLeading) return
    leader.confirm()
    ensemble.run(askIntervalMs)
  }
  assert.fail('the leader did not step down without a quorum')
}
