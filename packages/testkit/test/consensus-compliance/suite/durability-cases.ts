/** Durability: no delivered transaction is lost in a crash. */
import assert from 'node:assert/strict'
import { type CaseDefinition, servingCase } from './compliance-case.ts'
import { ObservedEnsemble } from './observed-ensemble.ts'

export const durabilityCases: readonly CaseDefinition[] = [
  servingCase({
    name: 'a standalone server delivers nothing before its disk has it',
    shape: { voters: [1] },
    run(ensemble) {
      const { leader } = ensemble
      ensemble.holdDisk(leader)
      const text = leader.submit()
      ensemble.run(1_000)
      assert.equal(ensemble.agreement.order.length, 0)
      ensemble.releaseDisk(leader)
      ensemble.runUntilDelivered(text)
    },
  }),
  servingCase({
    name: 'nothing is delivered while only the leader has it on its disk',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const followers = ensemble.learners
      for (const follower of followers) ensemble.holdDisk(follower)
      const text = ensemble.leader.submit()
      ensemble.run(300)
      assert.equal(ensemble.agreement.order.length, 0)
      for (const follower of followers) ensemble.releaseDisk(follower)
      ensemble.runUntilDelivered(text)
    },
  }),
  {
    name: 'one slow disk does not keep a quorum from delivering, even the leader’s',
    serverCount: 3,
    run(engine) {
      for (const place of [0, 1, 2]) {
        const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3] })
        ensemble.startAll()
        const slow = ensemble.servers[place]
        ensemble.holdDisk(slow)
        const text = ensemble.leader.submit()
        ensemble.runUntil('a quorum delivers it', () =>
          ensemble.agreement.order.some((it) => it.text === text),
        )
        ensemble.releaseDisk(slow)
        ensemble.runUntilCaughtUp()
      }
    },
  },
  servingCase({
    name: 'what was delivered survives a power loss on all servers',
    shape: { voters: [1] },
    run: losePower,
  }),
  servingCase({
    name: 'what was delivered survives a power loss on all servers, in an ensemble',
    shape: { voters: [1, 2, 3] },
    run: losePower,
  }),
  {
    name: 'the memory of a proposal may be used again once it was submitted',
    serverCount: 1,
    run(engine) {
      reuseMemory(new ObservedEnsemble(engine, { voters: [1] }))
    },
  },
  servingCase({
    name: 'the memory of a proposal may be used again, however far a learner lags',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const away = ensemble.learners[0]
      ensemble.crash(away)
      for (let count = 0; count < 5; count++) ensemble.leader.submit()
      ensemble.runUntilCaughtUp(ensemble.servers.filter((it) => it !== away))
      ensemble.run(100)
      // The buffers from which its missing transactions were submitted have been overwritten by now.
      ensemble.startAll()
      ensemble.runUntilCaughtUp()
      reuseMemory(ensemble)
    },
  }),
]

/** Crashes all servers at each point during a series of deliveries. The next leader must have everything that was delivered. */
function losePower(ensemble: ObservedEnsemble): void {
  for (let round = 0; round < 8; round++) {
    const { leader } = ensemble
    const before = ensemble.agreement.order.length
    for (let count = 0; count < 3; count++) leader.submit()
    ensemble.runUntil('something is delivered', () => ensemble.agreement.order.length > before)
    for (let step = 0; step < round; step++) ensemble.step()
    ensemble.crash(...ensemble.servers)
    ensemble.startAll()
    ensemble.runUntilDelivered(ensemble.leader.submit())
  }
}

/** Restarts all servers from their disks, and compares their ledgers with what was delivered before. */
function reuseMemory(ensemble: ObservedEnsemble): void {
  ensemble.startAll()
  let last = ''
  for (let count = 0; count < 5; count++) {
    last = ensemble.leader.submit()
    ensemble.step()
  }
  ensemble.runUntilDelivered(last)
  ensemble.run(100)
  ensemble.crash(...ensemble.servers)
  ensemble.startAll()
  ensemble.runUntilDelivered(ensemble.leader.submit())
}
