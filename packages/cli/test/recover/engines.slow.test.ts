/** `quorate recover` on the files of Raft and Paxos servers. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { run } from '../../src/recover/recover-command.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'
import { type DiskEnsemble, participants, useEnsembles } from '../disk-ensemble.ts'

const createEnsemble = useEnsembles(scratchFolder())

const recover = (...args: readonly string[]) => runTool(run, args)
const limits = { timeout: 60_000 }

/** A running ensemble in which every server has /a. */
async function started(name: string, size: number, settings: string): Promise<DiskEnsemble> {
  const ensemble = await createEnsemble(name, participants(size), `preAllocSize=0\n${settings}`)
  await ensemble.start(...ensemble.ids)
  await ensemble.through(1, (zk) => zk.create('/a', 'a'))
  for (const id of ensemble.ids) await ensemble.through(id, (zk) => zk.sync('/a'))
  return ensemble
}

function clusterIdOf(ensemble: DiskEnsemble, id: number): string | undefined {
  const path = join(ensemble.dataDirectory(id), 'version-2', 'consensusState')
  return /^clusterId=(.*)$/m.exec(readFileSync(path, 'utf8'))?.[1]
}

for (const consensus of ['raft', 'paxos']) {
  const key = `quorate.consensus=${consensus}`

  describe(`quorate recover with ${consensus}`, () => {
    it('continues with the best history of two survivors, as a new cluster', limits, async () => {
      const ensemble = await started(`five-${consensus}`, 5, `${key}\nreconfigEnabled=true`)
      await ensemble.stop(2)
      await ensemble.through(1, (zk) => zk.create('/b', 'b'))
      await ensemble.stopAll()
      const before = clusterIdOf(ensemble, 1)
      appendFileSync(ensemble.configuration(1), `quorate.clusterId=${before}\n`)
      const survivors = [ensemble.configuration(2), ensemble.configuration(1)]
      const plan = JSON.parse((await recover('--plan', '--json', ...survivors)).output)
      assert.deepEqual([plan.consensus, plan.startFrom], [consensus, 1])
      const { code, output } = await recover('--commit', '--yes', ...survivors)
      assert.equal(code, 0)
      assert.match(output, /The survivors refuse them/)
      assert.notEqual(clusterIdOf(ensemble, 1), before)
      for (const round of ['/c', '/d']) {
        await ensemble.start(2, 1)
        await ensemble.through(2, async (zk) => {
          assert.equal(await zk.get('/b'), 'b')
          await zk.create(round, '')
          assert.ok((await zk.exists(round))!.czxid > plan.newEpoch * 2 ** 32)
          assert.doesNotMatch((await zk.getConfig()).config, /server\.3/)
        })
        await ensemble.stopAll()
      }
    })

    it('does not count wiped servers as a quorum, and lets them rejoin', limits, async () => {
      const ensemble = await started(`wiped-${consensus}`, 3, key)
      await ensemble.stopAll()
      const all = ensemble.ids.map((id) => ensemble.configuration(id))
      assert.equal((await recover('--plan', ...all)).code, 4)
      for (const id of [2, 3]) {
        rmSync(join(ensemble.dataDirectory(id), 'version-2'), { recursive: true })
        mkdirSync(join(ensemble.dataDirectory(id), 'version-2'))
      }
      assert.equal((await recover('--commit', '--yes', ...all)).code, 0)
      await ensemble.start(1, 2, 3)
      assert.equal(await ensemble.through(3, (zk) => zk.get('/a')), 'a')
      assert.deepEqual([await ensemble.mode(1), await ensemble.mode(3)], ['leader', 'observer'])
    })

    it('refuses survivors of different clusters', limits, async () => {
      const one = await started(`one-${consensus}`, 3, key)
      const other = await started(`other-${consensus}`, 3, key)
      await Promise.all([one.stopAll(), other.stopAll()])
      rmSync(one.dataDirectory(2), { recursive: true })
      cpSync(other.dataDirectory(2), one.dataDirectory(2), { recursive: true })
      const { code, notices } = await recover('--plan', one.configuration(1), one.configuration(2))
      assert.equal(code, 2)
      assert.match(notices[0], /belongs to the ensemble with consensus ID \w{16}, but /)
    })
  })
}
