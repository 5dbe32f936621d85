/** Total order and primary order. */
import assert from 'node:assert/strict'
import { epochOf } from '@quorate/protocol/txn/zxid'
import { type CaseDefinition, servingCase } from './compliance-case.ts'
import { ObservedEnsemble } from './observed-ensemble.ts'

export const orderCases: readonly CaseDefinition[] = [
  servingCase({
    name: 'a standalone server delivers what it submits, in that order and once',
    shape: { voters: [1] },
    run(ensemble) {
      const texts: string[] = []
      for (let turn = 0; turn < 10; turn++) {
        for (let count = 0; count < 3; count++) texts.push(ensemble.leader.submit())
        ensemble.step()
      }
      ensemble.runUntilDelivered(texts.at(-1)!)
      ensemble.run(1_000)
      assert.deepEqual(textsOf(ensemble), texts)
    },
  }),
  servingCase({
    name: 'every server delivers what the leader submits, in that order and once',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      const texts: string[] = []
      for (let turn = 0; turn < 20; turn++) {
        for (let count = 0; count < 3; count++) texts.push(ensemble.leader.submit())
        ensemble.step()
      }
      ensemble.runUntilDelivered(texts.at(-1)!)
      ensemble.run(1_000)
      assert.deepEqual(textsOf(ensemble), texts)
    },
  }),
  servingCase({
    name: 'a proposal with another zxid than the next is refused',
    shape: { voters: [1] },
    run(ensemble) {
      const { leading } = ensemble.leader
      const bytes = new Uint8Array(1)
      assert.throws(() => leading.submit({ zxid: leading.nextZxid() + 1, bytes }))
      assert.throws(() => leading.submit({ zxid: leading.lastZxid, bytes }))
      ensemble.runUntilDelivered(ensemble.leader.submit())
      assert.equal(ensemble.agreement.order.length, 1)
    },
  }),
  servingCase({
    name: 'the next zxid moves with every submission, and the last one is the one submitted',
    shape: { voters: [1] },
    run(ensemble) {
      const { leading } = ensemble.leader
      for (let count = 0; count < 5; count++) {
        const next = leading.nextZxid()
        assert.equal(leading.nextZxid(), next, 'asking twice changes nothing')
        ensemble.leader.submit()
        assert.equal(leading.lastZxid, next)
        assert.ok(leading.nextZxid() > next)
      }
    },
  }),
  servingCase({
    name: 'what is submitted while something is delivered is delivered after it',
    shape: { voters: [1] },
    run: submitWhileDelivering,
  }),
  servingCase({
    name: 'what is submitted while something is delivered is delivered after it, by an ensemble',
    shape: { voters: [1, 2, 3] },
    run: submitWhileDelivering,
  }),
  servingCase({
    name: 'a later leader submits in a higher epoch, after all that was delivered',
    shape: { voters: [1, 2, 3] },
    run(ensemble) {
      let epoch = 0
      for (let round = 0; round < 4; round++) {
        const { leader } = ensemble
        assert.ok(leader.leading.epoch > epoch)
        ;({ epoch } = leader.leading)
        assert.equal(epochOf(leader.leading.nextZxid()), epoch)
        ensemble.runUntilDelivered(leader.submit())
        ensemble.crash(leader)
        ensemble.start(leader)
        ensemble.runUntil('there is another term', () => ensemble.agreement.epochMax > epoch)
        ensemble.runUntilServing(ensemble.servers)
      }
    },
  }),
  {
    name: 'only a prefix of a leader’s undelivered submissions survives',
    serverCount: 3,
    run(engine) {
      for (let steps = 0; steps < 40; steps++) crashBehindSubmissions(engine, steps)
    },
  },
]

function textsOf({ agreement }: ObservedEnsemble): string[] {
  return agreement.order.map(({ text }) => text)
}

function submitWhileDelivering(ensemble: ObservedEnsemble): void {
  const { leader } = ensemble
  let left = 10
  leader.onDelivered = () => {
    for (let count = 0; count < 2 && left > 0; count++, left--) leader.submit()
  }
  leader.submit()
  ensemble.runUntil('all are delivered', () => ensemble.agreement.order.length === 11)
  ensemble.runUntilCaughtUp()
  assert.deepEqual(textsOf(ensemble), leader.submitted)
}

/** The leader crashes this many events after it has submitted. */
function crashBehindSubmissions(engine: Parameters<CaseDefinition['run']>[0], steps: number): void {
  const ensemble = new ObservedEnsemble(engine, { voters: [1, 2, 3], seed: steps + 1 })
  ensemble.startAll()
  const { leader } = ensemble
  ensemble.runUntilDelivered(leader.submit())
  for (let count = 0; count < 5; count++) {
    leader.submit()
    if (steps % 2 === 1) ensemble.step()
  }
  for (let step = 0; step < steps; step++) ensemble.step()
  const { submitted } = leader
  ensemble.crash(leader)
  // The others may have lost it all too.
  if (steps % 4 === 3) ensemble.crash(...ensemble.servers)
  ensemble.startAll()
  const last = ensemble.leader.submit()
  ensemble.runUntilDelivered(last)
  const kept = textsOf(ensemble).slice(0, -1)
  assert.deepEqual(kept, submitted.slice(0, kept.length))
}
