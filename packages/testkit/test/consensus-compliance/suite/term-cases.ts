/** Terms: which server leads, what it starts with, and what ends with its term. */
import assert from 'node:assert/strict'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { type CaseDefinition, servingCase } from './compliance-case.ts'
import { ObservedEnsemble } from './observed-ensemble.ts'
import { textTransaction } from './text-transaction.ts'

export const termCases: readonly CaseDefinition[] = [
  servingCase({
    name: 'one server leads, and all others learn from it in its epoch',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const { leader, learners } = ensemble
      assert.equal(learners.length, 2)
      for (const { learning } of learners) {
        assert.equal(learning.leaderId, leader.id)
        assert.equal(learning.epoch, leader.leading.epoch)
        assert.equal(learning.role, 'following')
      }
    },
  }),
  {
    name: 'no epoch is led twice, even when all servers restart repeatedly',
    serverCount: 3,
    run(engine) {
      const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3] })
      for (let round = 0; round < 5; round++) {
        ensemble.startAll()
        ensemble.crash(...ensemble.servers)
      }
      // At any moment of an election, too: an epoch that was agreed on and not led counts as used.
      for (let steps = 0; steps < 60; steps += 3) {
        ensemble.start(...ensemble.servers)
        for (let step = 0; step < steps; step++) ensemble.step()
        ensemble.crash(...ensemble.servers)
      }
      ensemble.startAll()
    },
  },
  servingCase({
    name: 'a leader starts with all that was delivered, whichever other server is missing',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      for (let round = 0; round < 9; round++) {
        const behind = ensemble.servers[round % 3]
        ensemble.crash(behind)
        const others = ensemble.servers.filter((it) => it !== behind)
        ensemble.runUntilServing(others)
        ensemble.runUntilDelivered(ensemble.leader.submit(), others)
        // One of the two servers that have it crashes as the third restarts.
        ensemble.crash(others[round % 2])
        ensemble.start(behind)
        ensemble.runUntilServing(ensemble.servers.filter((it) => it.isUp))
        ensemble.startAll()
        ensemble.runUntilCaughtUp()
      }
    },
  }),
  servingCase({
    name: 'a partitioned leader delivers nothing and steps down',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const { leader } = ensemble
      ensemble.isolate(leader)
      const text = leader.submit()
      ensemble.runUntil('the server ends its term', () => leader.term === undefined)
      assert.ok(!ensemble.agreement.order.some((it) => it.text === text))
    },
  }),
  servingCase({
    name: 'calls on a leader’s ended term have no effect',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const deposed = ensemble.leader
      const old = deposed.leading
      deposed.submit()
      deposed.confirm()
      ensemble.isolate(deposed)
      ensemble.runUntil('the server ends its term', () => deposed.term === undefined)
      const submitLate = (): void => {
        const zxid = old.nextZxid()
        old.submit({ zxid, bytes: textTransaction(zxid, 'late') })
      }
      submitLate()
      old.confirmLeadership(() => assert.fail('the leadership was confirmed after its term ended'))
      old.turnEnded()
      ensemble.healAll()
      ensemble.runUntilServing(ensemble.servers)
      submitLate()
      old.confirmLeadership(() => assert.fail('the leadership was confirmed after its term ended'))
      old.turnEnded()
      ensemble.runUntilDelivered(ensemble.leader.submit())
      ensemble.run(1_000)
      assert.ok(!ensemble.agreement.order.some(({ text }) => text === 'late'))
      assert.equal(deposed.confirmations, 0)
    },
  }),
  servingCase({
    name: 'calls on a learner’s ended term have no effect',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const learner = ensemble.learners[0]
      const old = learner.learning
      ensemble.isolate(learner)
      ensemble.runUntil('the server ends its term', () => learner.term === undefined)
      ensemble.healAll()
      ensemble.runUntilServing(ensemble.servers)
      ensemble.runUntilCaughtUp()
      const request = {
        session: 7n as SessionId,
        cxid: 1_000,
        type: 5,
        body: new Uint8Array(0),
        identities: [],
      }
      old.forward(request)
      old.sync(request)
      old.revalidate(request.session, 1_000)
      old.turnEnded()
      ensemble.run(1_000)
      assert.deepEqual([...ensemble.leader.forwardedBy.values()].flat(), [])
      assert.deepEqual(learner.revalidations, [])
    },
  }),
  {
    name: 'an ended term receives no more events, whatever was in flight',
    serverCount: 3,
    run(engine) {
      for (let steps = 0; steps < 30; steps++) {
        const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3], seed: steps + 1 })
        ensemble.startAll()
        const { leader, learners } = ensemble
        for (let count = 0; count < 5; count++) leader.submit()
        for (const learner of learners) {
          learner.forward()
          learner.sync()
          learner.learning.revalidate(8n as SessionId, 1_000)
        }
        for (let step = 0; step < steps; step++) ensemble.step()
        for (const learner of learners) ensemble.cut(leader, learner)
        ensemble.runUntil('the leader steps down', () => leader.term === undefined)
        ensemble.healAll()
        ensemble.runUntilServing(ensemble.servers)
        ensemble.runUntilDelivered(ensemble.leader.submit())
      }
    },
  },
]
