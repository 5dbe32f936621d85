/** Clients see the same behaviour with every consensus engine. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { limits, rolesOf, watchedEnsemble } from './watched-ensemble.ts'
import { until } from '../../../../harness/wait.ts'

for (const consensus of consensusNames) {
  describe(`a client of ${consensus}`, () => {
    it('keeps its session, ephemeral nodes and watches when the leader fails', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const owner = await ensemble.client()
      await owner.create('/member', 'here', { ephemeral: true })
      await owner.create('/color', 'blue')
      const { changed } = await owner.getAndWatch('/color')
      const { sessionId } = owner
      await (await ensemble.leader()).kill()
      const witness = await (await ensemble.leader()).client()
      await witness.set('/color', 'green')
      assert.equal((await changed).type, 'nodeDataChanged')
      assert.equal(owner.sessionId, sessionId)
      assert.equal((await witness.exists('/member'))?.ephemeralOwner, sessionId)
      await owner.close()
      assert.equal(await witness.exists('/member'), null)
    })

    it('stays alive through a follower, and expires when it falls silent', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus)
      const { leader, follower } = await rolesOf(ensemble)
      const alive = await follower.client({ timeout: 1_500 })
      const silent = await follower.client({ timeout: 2_000 })
      await alive.create('/alive', '', { ephemeral: true })
      await silent.create('/silent', '', { ephemeral: true })
      const witness = await leader.client()
      const { changed } = await witness.existsAndWatch('/silent')
      ensemble.pauseClient(silent)
      assert.equal((await changed).type, 'nodeDeleted')
      assert.notEqual(await witness.exists('/alive'), null)
      ensemble.resumeClient(silent)
    })

    it(
      'has its multis and pipelined writes applied in order through any member',
      limits,
      async () => {
        await using ensemble = await watchedEnsemble(consensus, { observers: 1 })
        for (const member of ensemble.members) {
          const zk = await member.client()
          const root = `/from-${member.id}`
          await zk.transaction().create(root, '').create(`${root}/child`, '').commit()
          const failing = zk.transaction().delete(`${root}/child`).delete('/absent').commit()
          await assert.rejects(failing, { code: 'NoNode' })
          assert.deepEqual(await zk.children(root), ['child'])
          const stats = await Promise.all(
            Array.from({ length: 200 }, (_, i) => zk.set(root, `${i}`)),
          )
          assert.ok(stats.every(({ version }, i) => version === i + 1))
        }
      },
    )

    it('reads linearizably on every member, and never from a deposed leader', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus, { observers: 1 })
      const { leader, follower, other } = await rolesOf(ensemble)
      const writer = await other.client()
      await writer.create('/value', '')
      follower.slowDisk(20)
      for (const member of ensemble.members) {
        const reader = await member.client()
        await writer.set('/value', `${member.id}`)
        assert.equal(await reader.get('/value', { read: 'linearizable' }), `${member.id}`)
      }
      follower.repairDisk()
      const stale = await leader.client()
      await ensemble.partition([leader])
      await writer.set('/value', 'new')
      const read = stale.get('/value', { read: 'linearizable' })
      await ensemble.heal()
      assert.equal(await read, 'new')
    })

    it(
      'learns from the next leader the outcome of a write whose reply was lost',
      limits,
      async () => {
        await using ensemble = await watchedEnsemble(consensus)
        const { leader, follower } = await rolesOf(ensemble)
        const zk = await ensemble.client()
        const witness = await follower.client()
        await zk.create('/queue', '')
        for (const member of ensemble.members) member.slowDisk(30)
        const created = zk.create('/queue/item-', '', { sequential: true })
        await nextTurn()
        ensemble.isolate(zk, { isSilent: true })
        await witness.sync('/')
        await until(async () => (await witness.children('/queue')).length > 0)
        for (const member of ensemble.members) member.repairDisk()
        await leader.kill()
        ensemble.dropConnections(zk)
        await ensemble.heal()
        assert.equal(await created, '/queue/item-0000000000')
        assert.deepEqual(await zk.children('/queue'), ['item-0000000000'])
      },
    )

    it('upgrades a local session when it creates an ephemeral node', limits, async () => {
      const settings = { localSessionsEnabled: 'true', localSessionsUpgradingEnabled: 'true' }
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { leader, follower } = await rolesOf(ensemble)
      const owner = await follower.client()
      await owner.create('/upgraded', '', { ephemeral: true })
      const witness = await leader.client()
      assert.equal((await witness.exists('/upgraded'))?.ephemeralOwner, owner.sessionId)
    })
  })
}
