import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import type { CommitRecord } from '../../src/recover/commit-record.ts'
import { locateSurvivor, surveySurvivor } from '../../src/recover/survivor.ts'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { survivor } from './sample-survivor.ts'

const scratch = scratchDirectory('data-tools')

/** Which commits count for a server with this currentEpoch, by their epochs. */
function commitsOf(
  name: string,
  currentEpoch: number,
  records: readonly Pick<CommitRecord, 'epoch' | 'currentEpochBefore'>[],
): readonly number[] {
  const dataDir = join(scratch, name)
  mkdirSync(join(dataDir, 'version-2'), { recursive: true })
  for (const file of ['currentEpoch', 'acceptedEpoch'])
    writeFileSync(join(dataDir, 'version-2', file), `${currentEpoch}`)
  for (const record of records) {
    const folder = join(dataDir, `recover-${record.epoch}`)
    mkdirSync(folder)
    writeFileSync(join(folder, 'recovery.json'), JSON.stringify({ state: 'begun', ...record }))
  }
  const located = { ...survivor(1, {}), dataDir, dataLogDir: dataDir }
  return surveySurvivor(located).commits.map(({ epoch }) => epoch)
}

describe('a survivor', () => {
  it('has the commits after which it has followed no leader', () => {
    const first = { epoch: 1_001, currentEpochBefore: 1 }
    // The second one raised currentEpoch, too, and the membership of the first one is still in the files.
    const second = { epoch: 2_001, currentEpochBefore: 1 }
    assert.deepEqual(commitsOf('twice', 2_001, [first, second]), [2_001, 1_001])
    const afterLeader = { epoch: 2_002, currentEpochBefore: 1_002 }
    assert.deepEqual(commitsOf('between', 2_002, [first, afterLeader]), [2_002])
    assert.deepEqual(commitsOf('since', 2_002, [first, second]), [])
  })

  it('is not judged without the log that its configuration keeps elsewhere', () => {
    const dataDir = join(scratch, 'copied')
    const dataLogDir = join(scratch, 'copied-log')
    const configFile = join(scratch, 'zoo.cfg')
    const servers = [1, 2, 3].map((id) => `server.${id}=s${id}:2888:3888;2181`)
    const places = ['dataDir=/data', 'dataLogDir=/datalog', 'initLimit=5', 'syncLimit=2']
    writeFileSync(configFile, [...places, ...servers].join('\n'))
    for (const place of [dataDir, dataLogDir])
      mkdirSync(join(place, 'version-2'), { recursive: true })
    writeFileSync(join(dataDir, 'myid'), '1')
    const named = { text: `${configFile}:${dataDir}`, configFile, dataDir, dataLogDir: undefined }
    assert.throws(() => locateSurvivor(named), {
      code: 'RECOVER_SURVIVOR_UNREADABLE',
      message: /keeps its log in \/datalog, .* Give the log directory too/,
    })
    assert.equal(locateSurvivor({ ...named, dataLogDir }).dataLogDir, dataLogDir)
    // Both may have been copied into one.
    writeFileSync(join(dataDir, 'version-2', 'log.1'), '')
    assert.equal(locateSurvivor(named).dataLogDir, dataDir)
  })
})
