/** What an operator sees with every consensus engine: roles, metrics, and failures of disks. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { limits, logged, metricsOf, rolesOf, watchedEnsemble } from './watched-ensemble.ts'
import { until } from '../../../../harness/wait.ts'
import { fourLetterWord } from '../../../../harness/four-letter-words.ts'

for (const consensus of consensusNames) {
  describe(`an ensemble of ${consensus}`, () => {
    it('reports its engine, roles, followers and elections', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus, { observers: 1 })
      const { leader, follower, other } = await rolesOf(ensemble)
      assert.match(await fourLetterWord(leader.port, 'srvr'), /^Mode: leader$/m)
      assert.match(await fourLetterWord(follower.port, 'srvr'), /^Mode: follower$/m)
      assert.match(await fourLetterWord(ensemble.members[3].port, 'srvr'), /^Mode: observer$/m)
      const led = await metricsOf(leader)
      assert.deepEqual(
        ['quorate_consensus', 'learners', 'synced_followers', 'synced_observers'].map(
          (n) => led[n],
        ),
        [consensus, '3', '2', '1'],
      )
      const before = await metricsOf(follower)
      assert.equal(before['peer_state'], 'following - broadcast')
      assert.equal(before['quorate_cluster_id'], led['quorate_cluster_id'])
      assert.equal(led['quorate_cluster_id']?.length, consensus === 'zab' ? undefined : 16)
      await leader.kill()
      await ensemble.settled()
      const after = await metricsOf(follower)
      for (const name of ['looking_count', 'cnt_election_time', 'cnt_unavailable_time'])
        assert.ok(Number(after[name]) > Number(before[name]), name)
      const successor = follower.mode === 'leader' ? follower : other
      assert.equal((await metricsOf(successor))['synced_followers'], '1')
    })

    it('sends a snapshot to a member that is far behind', limits, async () => {
      const settings = { snapCount: 100, snapshotSizeFactor: -1 }
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { leader, follower } = await rolesOf(ensemble)
      const zk = await leader.client()
      await zk.create('/counter', '')
      await follower.stop()
      const value = 'x'.repeat(1_000)
      for (let round = 0; round < 10; round++)
        await Promise.all(Array.from({ length: 120 }, () => zk.set('/counter', value)))
      await follower.start()
      assert.equal((await (await follower.client()).exists('/counter'))?.version, 1_200)
      assert.equal(logged(ensemble, follower, 'SYNCHRONISING').at(-1)?.fields?.['kind'], 'SNAP')
      await follower.kill()
      await follower.start()
      assert.equal((await (await follower.client()).exists('/counter'))?.version, 1_200)
    })

    it('restores a wiped member, which then votes again', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const zk = await ensemble.client()
      await zk.create('/kept', 'kept')
      for (const role of ['follower', 'leader'] as const) {
        const wiped = (await rolesOf(ensemble))[role]
        await wiped.wipe()
        await ensemble.settled()
        await wiped.start()
        await ensemble.settled()
        assert.equal(await (await wiped.client()).get('/kept'), 'kept')
      }
      await (await ensemble.leader()).kill()
      await zk.set('/kept', 'still writable')
    })

    it('keeps every acknowledged write when all members lose power', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const zk = await ensemble.client()
      await Promise.all(Array.from({ length: 50 }, (_, i) => zk.create(`/n${i}`, '')))
      await Promise.all(ensemble.members.map((member) => member.kill()))
      await Promise.all(ensemble.members.slice(1).map((member) => member.start()))
      assert.equal((await zk.children('/')).length, 51)
    })

    for (const role of ['follower', 'leader'] as const) {
      it(`lets a ${role} with a full disk observe, and vote again afterwards`, limits, async () => {
        await using ensemble = await watchedEnsemble(consensus)
        const roles = await rolesOf(ensemble)
        const full = roles[role]
        const zk = await roles.other.client()
        full.failDisk('ENOSPC')
        await zk.create('/too-much', '')
        await until(() => full.mode === 'observer')
        await (await full.client()).create('/through-the-full-one', '')
        full.repairDisk()
        await until(() => full.mode === 'follower')
        await (await ensemble.leader()).kill()
        assert.notEqual(await (await full.client()).exists('/through-the-full-one'), null)
      })
    }

    it('resumes by itself after all disks were full', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const zk = await ensemble.client()
      await zk.create('/kept', '')
      for (const member of ensemble.members) member.failDisk('ENOSPC')
      const pending = zk.create('/later', '')
      await until(() =>
        ensemble.members.every(({ mode }) => mode === undefined || mode === 'read-only'),
      )
      for (const member of ensemble.members) member.repairDisk()
      await pending
      assert.notEqual(await zk.exists('/kept'), null)
    })

    it('serves read-only clients without a quorum, if that is enabled', limits, async () => {
      const settings = { 'readonlymode.enabled': 'true' }
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { follower } = await rolesOf(ensemble)
      await (await follower.client()).create('/kept', 'kept')
      await ensemble.partition([follower])
      await until(() => follower.mode === 'read-only')
      const reader = await follower.client({ readOnly: true })
      assert.equal(await reader.get('/kept'), 'kept')
      await ensemble.heal()
      assert.equal(follower.mode, 'follower')
    })

    it('replaces a leader whose disk is slow', limits, async () => {
      const settings = { 'quorate.leaderDiskLag': 200 }
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { leader, follower, other } = await rolesOf(ensemble)
      const zk = await follower.client()
      await zk.create('/value', '')
      leader.slowDisk(60_000)
      await zk.set('/value', 'by the others')
      await until(() => [follower.mode, other.mode].includes('leader'))
      assert.equal(logged(ensemble, leader, 'LEADER_DISK_SLOW').length, 1)
      await zk.set('/value', 'by the next leader')
    })
  })
}

describe('a member without a quorum', { concurrency: true }, () => {
  for (const consensus of consensusNames) {
    it(`of ${consensus} names the voters that it cannot reach`, limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const { leader, follower, other } = await rolesOf(ensemble)
      await Promise.all([leader.kill(), other.kill()])
      await until(() => logged(ensemble, follower, 'NO_QUORUM').length > 0)
      assert.deepEqual(
        logged(ensemble, follower, 'NO_QUORUM')[0].fields?.['unreachableServerIds'],
        ensemble.members.filter((member) => member !== follower).map(({ id }) => id),
      )
    })
  }
})
