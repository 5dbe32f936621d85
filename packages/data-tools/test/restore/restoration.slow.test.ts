/** A restore that loses power at each of its disk operations. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { chooseEpoch } from '@quorate/backup/restore/restored-epoch'
import { BackupState } from '@quorate/log/backup/backup-state'
import { replayLogs } from '@quorate/log/backup/log-replay'
import { listLogs, listSnapshots } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { loadAtOnce } from '@quorate/log/recovery/sliced-load'
import { epochOf } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { replacedFolderName } from '../../src/commit/replica-files.ts'
import { epochTargetsOf, restore, resume, unfinishedZxid } from '../../src/restore/restoration.ts'
import { RestoredServer } from '../../src/restore/restored-server.ts'
import { Cut, cutAfter, servers, stoppedEnsemble } from '../convert/stopped-ensemble.ts'

function restoredOn(disk: Disk, engine: ConsensusName): readonly RestoredServer[] {
  return servers.map((server) => {
    const member = {
      id: server.serverId,
      engine,
      clusterId: undefined,
      memberIds: [1, 2, 3],
      membershipEpoch: 0,
    }
    return new RestoredServer(disk, { ...server, hasExtendedTypes: true, member })
  })
}

/** Restores server 1's own snapshot and log, which the restore moves away. */
function run(disk: Disk, engine: ConsensusName): void {
  const list = restoredOn(disk, engine)
  const zxid = unfinishedZxid(list)
  if (zxid !== undefined) return resume(list, zxid, true)
  const directory = '/s1/data/version-2'
  const state = loadAtOnce(BackupState.load({ disk, path: `${directory}/snapshot.0` }))
  const { highestZxid } = replayLogs(state, { disk, directory })
  state.enterEpoch(chooseEpoch(epochTargetsOf(list), highestZxid, undefined))
  restore(list, state)
}

function startability(disk: Disk, server: (typeof servers)[number]): 'old' | 'new' | 'held' {
  try {
    readDataEngine(disk, server)
  } catch (error) {
    assert.equal((error as { code: string }).code, 'RESTORE_UNFINISHED')
    return 'held'
  }
  return listSnapshots(disk, `${server.dataDir}/version-2`)[0].zxid === 0 ? 'old' : 'new'
}

for (const [from, to] of [
  ['zab', 'paxos'],
  ['raft', 'zab'],
] as const)
  it(`can be interrupted anywhere, from ${from} to ${to}`, async () => {
    for (let count = 0, isCut = true; isCut; count++) {
      const disk = await stoppedEnsemble(from)
      const oldLogs = servers.map(({ dataLogDir }) =>
        listLogs(disk, `${dataLogDir}/version-2`).map(({ name }) => name),
      )
      try {
        run(cutAfter(disk, count), to)
        isCut = false
      } catch (error) {
        if (!(error instanceof Cut)) throw error
      }
      disk.crash()
      const states = servers.map((server) => startability(disk, server))
      assert.ok(
        !(states.includes('old') && states.includes('new')),
        `cut ${count}: ${states.join()}`,
      )
      if (states.some((state) => state !== 'new')) run(disk, to)
      const { zxid } = listSnapshots(disk, '/s1/data/version-2')[0]
      assert.equal(epochOf(zxid), 1_007)
      for (const [at, server] of servers.entries()) {
        assert.equal(readDataEngine(disk, server).engine, to)
        assert.deepEqual(
          listSnapshots(disk, `${server.dataDir}/version-2`).map((file) => file.zxid),
          [zxid],
        )
        assert.deepEqual(listLogs(disk, `${server.dataLogDir}/version-2`), [])
        const kept = listLogs(disk, `${server.dataLogDir}/version-2/${replacedFolderName(1_007)}`)
        assert.deepEqual(
          kept.map(({ name }) => name),
          oldLogs[at],
        )
      }
    }
  })
