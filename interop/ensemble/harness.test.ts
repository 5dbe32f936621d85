/** Tests the ensemble harness itself, with Apache servers only. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { Ensemble } from '../../harness/ensemble.ts'
import { createAt } from '../../harness/node-calls.ts'

const timeout = 120_000

describe('an ensemble of three Apache servers in the harness', () => {
  let ensemble: Ensemble
  before(async () => {
    ensemble = await Ensemble.start({ voters: ['apache', 'apache', 'apache'] })
  })
  after(() => ensemble.dispose())

  test('is led by the highest id of the first to vote', { timeout }, async () => {
    assert.equal((await ensemble.awaitLeader()).id, 3)
    const states = await Promise.all(ensemble.members.map((member) => member.state()))
    assert.deepEqual(
      states.map((state) => state?.mode),
      ['follower', 'follower', 'leader'],
    )
  })

  test('shows equal zxids after a write', { timeout }, async () => {
    await createAt(ensemble.member(1), '/written')
    const zxid = await ensemble.awaitEqualZxids()
    assert.ok(zxid & 0xffff_ffffn)
  })

  test('goes on without a leader that was killed, and takes it back', { timeout }, async () => {
    const old = await ensemble.awaitLeader()
    await old.kill()
    const next = await ensemble.awaitLeader()
    assert.notEqual(next.id, old.id)
    await createAt(next, '/without')
    await old.start()
    await old.awaitServing('follower')
    await ensemble.awaitEqualZxids()
    assert.match(old.log(), /Getting a (diff from the|snapshot from) leader|Truncating log/)
  })

  test('goes on without a leader that is suspended', { timeout }, async () => {
    const old = await ensemble.awaitLeader()
    await old.suspend()
    assert.equal(await old.state(), undefined)
    const next = await ensemble.awaitLeader()
    assert.notEqual(next.id, old.id)
    old.resume()
    await old.awaitServing('follower')
  })

  test('leaves nothing behind', { timeout }, async () => {
    await ensemble.dispose()
    assert.deepEqual(ensemble.running, [])
    assert.equal(existsSync(ensemble.member(1).directory), false)
  })
})
