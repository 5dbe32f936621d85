/** `reconfig` with every consensus engine. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { consensusNames } from '@quorate/consensus/engine/engine'
import type { TestMember } from '../../src/index.ts'
import { limits, rolesOf, watchedEnsemble } from './watched-ensemble.ts'
import { until } from '../../../../harness/wait.ts'

const settings = { reconfigEnabled: 'true', skipACL: 'yes' }

function lineOf({ id, membership }: TestMember, role: 'participant' | 'observer'): string {
  const line = membership.text.split('\n').find((each) => each.startsWith(`server.${id}=`))!
  return line.replace(/participant|observer/, role)
}

for (const consensus of consensusNames) {
  describe(`reconfig with ${consensus}`, () => {
    it('promotes an observer, whose vote then counts, also after a restart', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus, { settings, observers: 1 })
      const { leader, follower } = await rolesOf(ensemble)
      const promoted = ensemble.members[3]
      const zk = await follower.client()
      await zk.reconfig({ joining: lineOf(promoted, 'participant') })
      await until(() => promoted.mode === 'follower')
      await zk.create('/four', '')
      await promoted.restart()
      await ensemble.settled()
      await leader.kill()
      await ensemble.settled()
      await zk.create('/three-of-four', '')
      assert.equal(promoted.membership.quorums.voterIds.length, 4)
    })

    it('demotes a follower to an observer', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { leader, follower } = await rolesOf(ensemble)
      const zk = await leader.client()
      await zk.reconfig({ joining: lineOf(follower, 'observer') })
      await until(() => follower.mode === 'observer')
      await (await follower.client()).create('/through-observer', '')
    })

    it('removes the leader, and adds it back as a voter', limits, async () => {
      await using ensemble = await watchedEnsemble(consensus, { settings })
      const { leader: removed, follower, other } = await rolesOf(ensemble)
      const line = lineOf(removed, 'participant')
      const zk = await follower.client()
      await zk.reconfig({ leaving: `${removed.id}` })
      await until(() => [follower.mode, other.mode].includes('leader'))
      await zk.create('/two', '')
      assert.doesNotMatch((await zk.getConfig()).config, new RegExp(`server\\.${removed.id}=`))
      await zk.reconfig({ joining: line })
      await until(
        () => removed.membership.memberById.has(removed.id) && removed.mode === 'follower',
      )
      await other.kill()
      await zk.create('/needs-the-added-voter', '')
      assert.notEqual(await (await removed.client()).exists('/two'), null)
    })

    it(
      `${consensus === 'zab' ? 'accepts' : 'refuses'} a change of two voters at once`,
      limits,
      async () => {
        await using ensemble = await watchedEnsemble(consensus, { settings, observers: 2 })
        const zk = await (await ensemble.leader()).client()
        const joining = ensemble.members.slice(3).map((member) => lineOf(member, 'participant'))
        const change = zk.reconfig({ joining: joining.join(',') })
        if (consensus === 'zab') await change
        else await assert.rejects(change, { code: 'BadArguments' })
        const voters = (await zk.getConfig()).config.match(/participant/g)
        assert.equal(voters?.length, consensus === 'zab' ? 5 : 3)
      },
    )
  })
}
