/** `quorate recover` on the files of a partitioned ensemble whose servers never run. */
import assert from 'node:assert/strict'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import { versionDirectory } from '@quorate/log/disk/data-directories'
import { writePartitionMarker } from '@quorate/log/disk/partition-marker'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter, writeSnapshot } from '@quorate/log/snapshot/snapshot-writer'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { groupServerLine } from '@quorate/partition/hosting/group-membership'
import { resolveConfig } from '@quorate/config/server-config'
import { readConfigFile } from '@quorate/config/sources/config-text'
import { checkPartitioning } from '@quorate/server/storage/partition-check'
import { Tree } from '@quorate/tree/tree'
import { MovingUnit, unit } from '../../../partition/test/rules/moving-unit.ts'
import { run as convert } from '../../src/convert/convert-command.ts'
import { surveyLedger } from '../../../data-tools/src/history/ledger-survey.ts'
import { run } from '../../src/recover/recover-command.ts'
import { DiskEnsemble, participants } from '../disk-ensemble.ts'
import { scratchFolder } from '../scratch-folder.ts'
import { runTool } from '../tool-run.ts'

const scratch = scratchFolder()
let ensembleCount = 0

/** The unit has moved to group 1, where session 1 has written, and then to group 2. */
const world = new MovingUnit()
for (const id of [1, 2]) world.root.must('markFounded', { id })
world.root.create(`${unit}/old`)
world.move(1)
world.attach(1, 1)
const beforeLastMove = world.groups.map(({ log }) => log.length)
world.move(2)
world.groups[2].create(`${unit}/new`)

/** Writes a snapshot after `snapshotCount` transactions, and a log of the others. */
function writeLedger(dataDir: string, log: readonly Uint8Array[], snapshotCount = 0): void {
  const directory = versionDirectory(dataDir)
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  const tree = new Tree({ extendedTypesEnabled: true })
  tree.createSystemNodes()
  const writer = new TxnLog(toolDisk, directory, { preallocateBytes: 0, isSyncForced: false })
  for (const [i, bytes] of log.entries())
    if (i < snapshotCount) tree.apply(bytes, 0, bytes.length)
    else writer.append(i + 1, bytes)
  writer.close(rethrow)
  writeSnapshot(new SnapshotWriter(toolDisk, directory, tree.openImage()), rethrow)
}

/** Three servers with every group's whole ledger. */
async function stoppedEnsemble() {
  const root = join(scratch, `ensemble${++ensembleCount}`)
  const ensemble = await DiskEnsemble.create(root, participants(3), 'quorate.partitions=/t/*')
  const directory = (id: number, group: number): string =>
    join(ensemble.dataDirectory(id), group === 0 ? '' : `groups/${group}`)
  const store = (id: number, group: number, length?: number, snapshotCount?: number): void => {
    const dataDir = directory(id, group)
    writeLedger(dataDir, world.groups[group].log.slice(0, length), snapshotCount)
    const marker = { patterns: ['/t/*'], serverId: id }
    const lines = ensemble.ids.map((each) => `server.${each}=${groupServerLine(each, 'voter')}\n`)
    if (group === 0)
      writePartitionMarker(toolDisk, { dataDir, dataLogDir: dataDir }, marker, rethrow)
    else writeFileSync(join(dataDir, 'membership'), `${lines.join('')}version=0\n`)
  }
  for (const id of ensemble.ids) for (const group of [0, 1, 2]) store(id, group)
  const configs = (ids: readonly number[]) => ids.map((id) => ensemble.configuration(id))
  return {
    configs,
    directory,
    store,
    lose: (group: number, ...ids: readonly number[]) =>
      ids.forEach((id) => rmSync(directory(id, group), { recursive: true })),
    recover: (flags: string, ids = ensemble.ids) =>
      runTool(run, [...flags.split(' '), ...configs(ids)]),
    lastZxid: (id: number, group: number) =>
      surveyLedger({ dataDir: directory(id, group), dataLogDir: directory(id, group) }).lastZxid,
    checkStart: (id: number) =>
      checkPartitioning(toolDisk, resolveConfig({ file: readConfigFile(configs([id])[0]) }).config),
  }
}

function filesIn(directory: string): unknown {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => [parentPath, name, readFileSync(join(parentPath, name))])
}

describe('quorate recover on partitioned data', () => {
  it('changes nothing while every group has a quorum', async () => {
    const { lose, recover, directory } = await stoppedEnsemble()
    lose(2, 1)
    const before = filesIn(directory(2, 0))
    assert.equal((await recover('--plan')).code, 4)
    assert.deepEqual(filesIn(directory(2, 0)), before)
    assert.equal((await recover('--commit --yes')).code, 4)
  })

  it('does not count recreated replicas, and leaves the files of other data groups', async () => {
    const { store, recover, directory } = await stoppedEnsemble()
    for (const id of [1, 2]) store(id, 2, 0)
    store(3, 2, undefined, 4)
    const before = filesIn(directory(1, 1))
    const { groups, repairedUnits } = JSON.parse((await recover('--plan --json')).output)
    assert.deepEqual(
      groups.map((each: Record<string, unknown>) => [each['needsRecovery'], each['units']]),
      [
        [false, []],
        [false, []],
        [true, [unit]],
      ],
    )
    assert.deepEqual([groups[2].startFrom, repairedUnits], [3, []])
    assert.equal((await recover('--commit --yes')).code, 0)
    assert.deepEqual(filesIn(directory(1, 1)), before)
    assert.equal((await recover('--plan')).code, 4)
  })

  it('repairs a group that has regained its quorum with an old history', async () => {
    const { store, recover, directory } = await stoppedEnsemble()
    for (const id of [1, 2, 3]) store(id, 1, beforeLastMove[1])
    const before = filesIn(directory(1, 2))
    const { repairedUnits } = JSON.parse((await recover('--commit --yes --json')).output)
    assert.deepEqual(repairedUnits, [{ unit, recordedGroup: 2, group: 2, copy: 'served' }])
    assert.deepEqual(filesIn(directory(1, 2)), before)
    assert.equal((await recover('--plan')).code, 4)
  })

  it('follows a move that the root group has lost', async () => {
    const { store, recover } = await stoppedEnsemble()
    store(3, 0, beforeLastMove[0], beforeLastMove[0])
    store(3, 1, beforeLastMove[1], beforeLastMove[1])
    const { output } = await recover('--plan', [3])
    assert.match(output, /"\/t\/a" continues in group 2, which has its newest copy/)
    assert.match(output, /1 session ends/)
    assert.match(output, /mv <dataDir>\/groups/)
  })

  it("keeps the data groups of servers that have lost only the root group's files", async () => {
    const { recover, directory, checkStart } = await stoppedEnsemble()
    for (const id of [1, 2]) writeLedger(directory(id, 0), [])
    const { groups } = JSON.parse((await recover('--commit --yes --json')).output)
    assert.deepEqual([groups.length, groups[0].group, groups[0].newMembership.voters], [1, 0, [3]])
    checkStart(1)
  })

  it('empties a unit without a surviving copy only with consent', async () => {
    const { lose, recover, directory } = await stoppedEnsemble()
    lose(2, 1, 2, 3)
    assert.match((await recover('--plan')).output, /"\/t\/a" IS LOST: it was in group 2/)
    const refused = await recover('--commit --yes')
    assert.deepEqual(
      [refused.code, existsSync(join(directory(1, 0), 'groups/recovering'))],
      [1, false],
    )
    assert.match(refused.notices[0], /RECOVER_UNITS_LOST/)
    const result = JSON.parse((await recover('--commit --yes --accept-lost-units --json')).output)
    assert.deepEqual([result.lostUnits, result.removedGroups], [[unit], [2]])
  })

  it('needs a quorum of the root group that it can bring up to date', async () => {
    const { store, lose, recover, lastZxid } = await stoppedEnsemble()
    lose(2, 1, 2)
    for (const id of [1, 2]) store(id, 0, beforeLastMove[0])
    store(3, 0, undefined, beforeLastMove[0] + 2)
    assert.match(
      (await recover('--plan')).notices[0],
      /replicas \(2, 1\).*RECOVER_GROUP_NOT_IN_SYNC/,
    )
    store(3, 0)
    assert.equal((await recover('--commit --yes')).code, 0)
    assert.deepEqual([lastZxid(1, 0), lastZxid(2, 0)], [lastZxid(3, 0), lastZxid(3, 0)])
  })

  it('does not append to a log that a received snapshot will replace', async () => {
    const { store, lose, recover, directory } = await stoppedEnsemble()
    const { length } = world.groups[2].log
    lose(2, 1, 2)
    store(3, 2, length, length)
    const file = (kind: string) => join(directory(3, 2), `version-2/${kind}.${length.toString(16)}`)
    renameSync(file('snapshot'), file('received'))
    assert.match((await recover('--plan')).notices[0], /Start only server 3/)
  })

  it('refuses a damaged replica, a foreign one and an unpartitioned server', async () => {
    const { lose, recover, directory } = await stoppedEnsemble()
    const refusal = async () => (await recover('--commit --yes')).notices[0]
    lose(2, 1)
    writeFileSync(join(directory(2, 2), 'version-2/snapshot.0'), 'damaged')
    assert.match(await refusal(), /move groups\/2 out .*RECOVER_HISTORY_DAMAGED/)
    writeFileSync(join(directory(2, 2), 'layout'), '7\n')
    assert.match(await refusal(), /group 2 of .*RECOVER_CONTRADICTION/)
    rmSync(join(directory(2, 0), 'version-2/partitions.json'))
    assert.match(await refusal(), /RECOVER_PARTITIONED/)
  })

  for (const [step, id, group, obstacle] of [
    ['the epochs', 3, 2, 'version-2/currentEpoch.tmp'],
    ["the root group's logs", 2, 0, 'version-2/currentEpoch.tmp'],
    ['the memberships', 3, 2, 'membership.tmp'],
  ] as const)
    it(`blocks the start after a failure in ${step}, until it is repeated`, async () => {
      const { lose, recover, directory, checkStart, lastZxid, configs } = await stoppedEnsemble()
      lose(2, 1, 2)
      mkdirSync(join(directory(id, group), obstacle))
      assert.match((await recover('--commit --yes', [2, 3])).notices[0], /RECOVER_WRITE_FAILED/)
      rmSync(join(directory(id, group), obstacle), { recursive: true })
      assert.throws(() => checkStart(2), { code: 'RECOVERY_UNFINISHED' })
      assert.match((await recover('--plan')).notices[0], /cannot be compared/)
      for (const target of ['--to=raft', '--storage=memory']) {
        const conversion = await runTool(convert, [target, '--yes', ...configs([1, 2, 3])])
        assert.match(conversion.notices[0], /recovery of .* has not finished/)
      }
      assert.equal((await recover('--commit --yes', [2, 3])).code, 0)
      checkStart(2)
      assert.equal(lastZxid(2, 0), lastZxid(3, 0))
      assert.equal((await recover('--plan', [2, 3])).code, 4)
    })
})
