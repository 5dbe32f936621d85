import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { it } from 'node:test'
import { readAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { scratchDirectory } from '../../../../harness/scratch.ts'
import { commit } from '../../src/commit/commit.ts'
import { toolDisk } from '../../src/files/tool-disk.ts'
import { recordFolder } from '../../src/recover/commit-record.ts'
import { RecoveryChange } from '../../src/recover/recovery-change.ts'
import { planRecovery } from '../../src/recover/recovery-plan.ts'
import { membershipWith, survivor } from './sample-survivor.ts'

const dataDir = scratchDirectory('data-tools')

it('a recovery backs up the membership file of a server that has joined, and records its choice', () => {
  const path = join(dataDir, 'zoo.cfg')
  const configFile = join(dataDir, 'membership')
  const before = membershipWith([1, 2, 3], 5)
  mkdirSync(join(dataDir, 'version-2'))
  writeFileSync(path, 'quorate.join=s2:2181\n')
  writeFileSync(configFile, before.text)
  const sample = survivor(1, {}, before)
  const files = { ...sample.configuration!.files, configFile, isSingleFile: true }
  const configuration = { ...sample.configuration!, path, files }
  const plan = planRecovery([{ ...sample, dataDir, dataLogDir: dataDir, configuration }])
  commit([new RecoveryChange(plan)])
  const backup = join(recordFolder(dataDir, plan.epoch), 'before/membership')
  assert.equal(readFileSync(backup, 'utf8'), before.text)
  assert.doesNotMatch(readFileSync(configFile, 'utf8'), /server\.2/)
  assert.equal(readAcceptedLoss(toolDisk, join(dataDir, 'version-2')), plan.epoch)
})
