/** Groups and weights of zoo.cfg, on real sockets: server 3 outweighs the two others, whichever kind it is. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ensemble } from '../../harness/ensemble.ts'
import { createAt, existsAt } from '../../harness/node-calls.ts'

const timeout = 120_000
const configuration = ['group.1=1:2:3', 'weight.1=1', 'weight.2=1', 'weight.3=3']

for (const heavy of ['quorate', 'apache'] as const)
  test(`${heavy} writes alone by its weight, and both kinds follow it`, { timeout }, async () => {
    await using ensemble = await Ensemble.create({
      voters: ['apache', 'quorate', heavy],
      configuration,
    })
    const leader = ensemble.member(3)
    await leader.start()
    await leader.awaitServing('leader')
    await createAt(leader, '/alone')
    for (const member of [ensemble.member(1), ensemble.member(2)]) {
      await member.start()
      await member.awaitServing('follower')
      assert.ok(await existsAt(member, '/alone'))
    }
  })
