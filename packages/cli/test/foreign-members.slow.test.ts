/** Real servers that are started with the wrong engine, or on the data of another cluster. */
import assert from 'node:assert/strict'
import { appendFileSync, cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { consensusNames } from '@quorate/consensus/engine/engine'
import { checkReport } from '../src/server/check-report.ts'
import { scratchFolder } from './scratch-folder.ts'
import { type DiskEnsemble, participants, useEnsembles } from './disk-ensemble.ts'

const createEnsemble = useEnsembles(scratchFolder())

const limits = { timeout: 60_000 }

/** A running ensemble in which server 3 has the node /`name`. */
async function started(name: string, consensus: string): Promise<DiskEnsemble> {
  const settings = `preAllocSize=0\nquorate.consensus=${consensus}`
  const ensemble = await createEnsemble(name, participants(3), settings)
  await ensemble.start(...ensemble.ids)
  await ensemble.through(3, (zk) => zk.create(`/${name}`, ''))
  return ensemble
}

describe('a member with another engine', () => {
  for (const consensus of consensusNames) {
    it(`refuses the data of ${consensus}, and is kept out when it is empty`, limits, async () => {
      const ensemble = await started(consensus, consensus)
      await ensemble.stop(3)
      const others = consensusNames.filter((name) => name !== consensus)
      const choose = (name: string): void =>
        appendFileSync(ensemble.configuration(3), `quorate.consensus=${name}\n`)
      for (const other of others) {
        choose(other)
        const message = new RegExp(`belongs to the ${consensus} engine`)
        await assert.rejects(ensemble.start(3), { code: 'DATA_ENGINE_MISMATCH', message })
        const report = await checkReport(
          resolveConfig({ file: readConfigFile(ensemble.configuration(3)) }),
        )
        assert.equal(report.exitCode, 3)
        assert.match(report.text, message)
      }
      for (const other of others) {
        choose(other)
        rmSync(join(ensemble.dataDirectory(3), 'version-2'), { recursive: true })
        const refusal = ensemble.nextMessage('PEER_ENGINE_MISMATCH')
        await ensemble.start(3)
        assert.match(await refusal, new RegExp(`${other}|${consensus}`, 'i'))
        await ensemble.through(1, (zk) => zk.create(`/beside-${other}`, ''))
        assert.equal(await ensemble.mode(3), undefined)
        await ensemble.stop(3)
      }
    })
  }
})

describe('a member with the data of another cluster', () => {
  for (const consensus of ['raft', 'paxos']) {
    it(`is kept out of a ${consensus} ensemble`, limits, async () => {
      const foreign = await started(`foreign-${consensus}`, consensus)
      await foreign.stopAll()
      const ensemble = await started(`own-${consensus}`, consensus)
      await ensemble.stop(3)
      rmSync(ensemble.dataDirectory(3), { recursive: true })
      cpSync(foreign.dataDirectory(3), ensemble.dataDirectory(3), { recursive: true })
      const refusal = ensemble.nextMessage('PEER_CLUSTER_MISMATCH')
      await ensemble.start(3)
      assert.match(await refusal, /[0-9a-f]{16}.*[0-9a-f]{16}/)
      assert.deepEqual((await ensemble.through(1, (zk) => zk.children('/'))).toSorted(), [
        `own-${consensus}`,
        'zookeeper',
      ])
      assert.equal(await ensemble.mode(3), undefined)
    })
  }
})
