/** The manual's procedures for backups and membership, on the files of Raft and Paxos servers. */
import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { ZooKeeper } from '@quorate/client'
import { run } from '../src/convert/convert-command.ts'
import { scratchFolder } from './scratch-folder.ts'
import { type DiskEnsemble, participants, useEnsembles } from './disk-ensemble.ts'
import { runTool } from './tool-run.ts'

const createEnsemble = useEnsembles(scratchFolder())

const limits = { timeout: 60_000 }
const isLedgerFile = (name: string): boolean => /^(snapshot|log)\./.test(name)

function created(name: string, size: number, settings: string): Promise<DiskEnsemble> {
  return createEnsemble(name, participants(size), `preAllocSize=0\n${settings}`)
}

function filesOf(ensemble: DiskEnsemble, id: number): string {
  return join(ensemble.dataDirectory(id), 'version-2')
}

function copyLedger(from: string, to: string): void {
  for (const name of readdirSync(from).filter(isLedgerFile))
    cpSync(join(from, name), join(to, name))
}

/** Removes matching lines from a zoo.cfg. @returns a function that restores them */
function hideLines(ensemble: DiskEnsemble, id: number, lines: RegExp): () => void {
  const path = ensemble.configuration(id)
  const text = readFileSync(path, 'utf8')
  writeFileSync(path, text.replaceAll(lines, ''))
  return () => writeFileSync(path, text)
}

async function convertAll(ensemble: DiskEnsemble, to: string): Promise<void> {
  const files = ensemble.ids.map((id) => ensemble.configuration(id))
  assert.deepEqual((await runTool(run, ['--to', to, '--yes', ...files])).notices, [])
}

async function namesOn(ensemble: DiskEnsemble, id: number): Promise<readonly string[]> {
  const names = await ensemble.through(id, (zk) => zk.children('/'))
  return names.filter((name) => name !== 'zookeeper').toSorted()
}

for (const consensus of ['raft', 'paxos']) {
  const key = `quorate.consensus=${consensus}`

  describe(`the procedures for ${consensus}`, () => {
    it('restore a backup in place, and on new machines', limits, async () => {
      const ensemble = await created(`backup-${consensus}`, 3, key)
      const backup = join(ensemble.root, 'backup')
      await ensemble.start(1, 2, 3)
      await ensemble.through(1, (zk) => zk.create('/saved', ''))
      copyLedger(filesOf(ensemble, 1), backup)
      for (const isInPlace of [true, false]) {
        await ensemble.through(2, (zk) => zk.create('/mistake', ''))
        await ensemble.stopAll()
        for (const directory of ensemble.ids.map((id) => filesOf(ensemble, id))) {
          for (const name of readdirSync(directory))
            if (!isInPlace || isLedgerFile(name) || name === 'durableMark')
              rmSync(join(directory, name))
          copyLedger(backup, directory)
        }
        if (!isInPlace) await convertAll(ensemble, consensus)
        await ensemble.start(1, 2, 3)
        for (const id of ensemble.ids) assert.deepEqual(await namesOn(ensemble, id), ['saved'])
      }
    })

    it('grow a standalone server to three, and keep its sessions', limits, async () => {
      const ensemble = await created(`grown-${consensus}`, 3, key)
      const restore = hideLines(ensemble, 1, /^server\..*\n/gm)
      await ensemble.start(1)
      const owner = new ZooKeeper(`127.0.0.1:${ensemble.port(1)}`)
      await owner.create('/owned', '', { ephemeral: true })
      const session = await owner.handOver()
      await ensemble.stop(1)
      restore()
      await convertAll(ensemble, consensus)
      await ensemble.start(1, 2, 3)
      await using heir = new ZooKeeper(`127.0.0.1:${ensemble.port(3)}`, { session })
      assert.deepEqual(await heir.ephemerals(), ['/owned'])
    })

    it('add a new server with a rolling restart', limits, async () => {
      const ensemble = await created(`rolling-${consensus}`, 4, key)
      const restores = [1, 2, 3].map((id) => hideLines(ensemble, id, /^server\.4.*\n/gm))
      await ensemble.start(1, 2, 3)
      await ensemble.through(3, (zk) => zk.create('/before', ''))
      await ensemble.start(4)
      for (const id of [1, 2, 3]) {
        await ensemble.stop(id)
        restores[id - 1]()
        await ensemble.start(id)
        assert.deepEqual(await namesOn(ensemble, id), ['before'])
      }
      assert.deepEqual(await namesOn(ensemble, 4), ['before'])
      await ensemble.stop(1)
      await ensemble.through(4, (zk) => zk.create('/three-of-four', ''))
    })

    it('add a new server with reconfig, and convert the result', limits, async () => {
      const settings = `${key}\nreconfigEnabled=true\nskipACL=yes`
      const ensemble = await created(`joined-${consensus}`, 4, settings)
      for (const id of [1, 2, 3]) hideLines(ensemble, id, /^server\.4.*\n/gm)
      await ensemble.start(1, 2, 3)
      await ensemble.through(3, (zk) => zk.create('/before', ''))
      await ensemble.start(4)
      assert.deepEqual(await namesOn(ensemble, 4), ['before'])
      const joining = `${ensemble.serverLine(4)};127.0.0.1:${ensemble.port(4)}`
      await ensemble.through(1, (zk) => zk.reconfig({ joining }))
      for (const id of ensemble.ids) await namesOn(ensemble, id)
      await ensemble.stop(1)
      await ensemble.through(4, (zk) => zk.create('/three-of-four', ''))
      await ensemble.stopAll()
      await convertAll(ensemble, 'zab')
      await ensemble.start(1, 2, 4)
      assert.deepEqual(await namesOn(ensemble, 1), ['before', 'three-of-four'])
    })
  })
}
