/** `quorate restore --logs` on the backup and the logs of a partitioned server, as the first release with the cut section wrote them. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { groupServerLine } from '@quorate/partition/hosting/group-membership'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { loadBackup } from '../../../data-tools/src/restore/load-source.ts'
import { run as recover } from '../../src/recover/recover-command.ts'
import { run } from '../../src/restore/restore-command.ts'
import { DiskEnsemble, participants } from '../disk-ensemble.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { fixture, fixturePath, runTool, type ToolRun } from '../tool-run.ts'

const scratch = scratchFolder()
const backup = fixturePath('partitioned-v1/backup')
const logs = fixturePath('partitioned-v1/logs')
const layoutId = 1_700_000_000_004
/** `/units/a` has moved from group 1 to group 2 by then, and `/units/b` is set to "mistake" afterwards. */
const beforeMistake = ['--to-time', '2023-11-14T22:13:20.700Z']

async function restore(start: string, ...args: string[]): Promise<ToolRun & { values: string[] }> {
  const directory = mkdtempSync(join(scratch, 'server-'))
  const config = join(directory, 'zoo.cfg')
  writeFileSync(config, `dataDir=${directory}\nclientPort=0\n`)
  const result = await runTool(run, [start, config, ...args])
  if (result.code !== 0) return { ...result, values: [] }
  const folder = join(directory, 'version-2')
  const name = readdirSync(folder).find((each) => each.startsWith('snapshot.'))!
  const { znodes } = (await loadBackup(join(folder, name), undefined)).tree
  const values = ['/units/a', '/units/b'].map((text) => {
    const path = utf8Encode(text)
    return utf8Decode(znodes.dataCopy(znodes.find(path, 0, path.length))!)
  })
  return { ...result, values }
}

/** A copy of the logs without one group. */
function without(group: number): string {
  const copy = mkdtempSync(join(scratch, 'logs-'))
  cpSync(logs, copy, { recursive: true })
  rmSync(join(copy, `groups/${group}`), { recursive: true })
  return copy
}

/** The data directory of the only survivor of three servers with these logs, after `quorate recover`. */
async function recovered(): Promise<string> {
  const root = mkdtempSync(join(scratch, 'ensemble-'))
  const ensemble = await DiskEnsemble.create(root, participants(3), 'quorate.partitions=/units/*')
  const dataDir = ensemble.dataDirectory(1)
  cpSync(logs, dataDir, { recursive: true })
  const marker = { patterns: ['/units/*'], serverId: 1 }
  writePartitionMarker(toolDisk, { dataDir, dataLogDir: dataDir }, marker, rethrow)
  const lines = ensemble.ids.map((id) => `server.${id}=${groupServerLine(id, 'voter')}\n`)
  for (const group of [1, 2]) {
    writeFileSync(join(dataDir, `groups/${group}/layout`), `${layoutId}\n`)
    writeFileSync(join(dataDir, `groups/${group}/membership`), `${lines.join('')}version=0\n`)
  }
  const { code, notices } = await runTool(recover, ['--commit', '--yes', ensemble.configuration(1)])
  assert.equal(code, 0, notices.join())
  return dataDir
}

test('a backup, a data directory and a snapshot from before the partitioning reach the same point', async () => {
  for (const start of [backup, logs, join(logs, 'version-2/snapshot.0')]) {
    const { values, notices, output } = await restore(start, '--logs', logs, ...beforeMistake)
    assert.deepEqual({ values, notices }, { values: ['in group 2', 'good'], notices: [] })
    assert.match(output, /^Group 2: replayed \d+ transactions from .*, up to .*T22:13:20.613Z\.$/m)
  }
  assert.deepEqual((await restore(backup, '--logs', logs)).values, ['in group 2', 'mistake'])
  assert.deepEqual((await restore(backup)).values, ['', ''])
})

test('the logs of several servers complete each other', async () => {
  const args = ['--logs', without(1), '--to-time', '2023-11-14T22:13:20.366Z']
  const refused = await restore(backup, ...args)
  assert.match(refused.notices.join(), /logs of group 1 are missing.*\(BACKUP_LOG_GAP\)$/)
  const { values } = await restore(backup, ...args, '--logs', join(without(2), 'version-2'))
  assert.deepEqual(values, ['in group 1', ''])
})

test('logs are replayed up to a recovery, but not across it', async () => {
  const after = await recovered()
  const refusal = async (start: string, ...args: string[]): Promise<string> =>
    (await restore(start, '--logs', after, ...args)).notices.join()
  const across = /root group .* "quorate recover" .*a backup from after it.*\(BACKUP_LOG_GAP\)$/
  const earlier = await restore(backup, '--logs', after, '--to-time', '2023-11-14T22:13:20.366Z')
  assert.deepEqual([earlier.notices, earlier.values], [[], ['in group 1', '']])
  for (const start of [backup, after])
    for (const limit of [[], ['--to-time', '2024-01-01T00:00:00Z']])
      assert.match(await refusal(start, ...limit), across)

  // The log of a lost server ends before the recovery, and shows no sign of it.
  for (const group of ['.', 'groups/1', 'groups/2']) rmSync(join(after, group, 'version-2/log.1'))
  assert.match(await refusal(backup, '--logs', logs), across)
  assert.match(await refusal(backup), across)
})

test('an unpartitioned data directory stands for its newest snapshot before the point', async () => {
  const directory = mkdtempSync(join(scratch, 'data-'))
  for (const name of ['snapshot.0.gz', 'snapshot.22.from-3.8.0', 'log.1.from-3.8.0'])
    cpSync(fixturePath(name), join(directory, name.replace('.from-3.8.0', '')))
  const config = join(directory, 'zoo.cfg')
  writeFileSync(config, `dataDir=${directory}/new\nclientPort=0\nextendedTypesEnabled=true\n`)
  const plan = (...args: string[]): Promise<ToolRun> =>
    runTool(run, [directory, config, '--dry-run', ...args])
  const { output } = await plan('--logs', directory, '--to-zxid', '0x5')
  assert.match(output, /snapshot\.0\.gz: zxid 0x0.*\nReplayed 5 transactions/)
  assert.match((await plan('--logs', directory)).output, /snapshot\.22: zxid 0x22/)
  assert.match((await plan()).notices.join(), /holds no complete scheduled backup/)
  assert.match((await plan('--logs', directory, '--logs', logs)).notices.join(), /--logs once/)
})

test('a zxid is refused as the limit', async () => {
  const { notices } = await restore(backup, '--logs', logs, '--to-zxid', '0x20')
  assert.match(notices.join(), /has its own zxids.*--to-time/)
})

test('a backup without the cut section is restored, but not with logs', async () => {
  const bytes = fixture('partitioned-v1/backup')
  const old = join(scratch, 'old-backup')
  writeFileSync(old, bytes.subarray(0, bytes.indexOf('QCut')))
  assert.deepEqual((await restore(old)).values, ['', ''])
  const { notices } = await restore(old, '--logs', logs, ...beforeMistake)
  assert.match(notices.join(), /does not record where each group's log continues/)
})
