import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Disk } from '@quorate/log/disk/disk'
import type { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { readAcceptedLoss, writeAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { isNewServer } from '@quorate/log/damage/discard-marker'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { examineStopped } from '@quorate/server/storage/stopped-verdict'
import { LedgerDiscard } from '../../src/accept-loss/ledger-discard.ts'
import { commit } from '../../src/commit/commit.ts'
import { writeText } from '../../src/commit/replica-files.ts'
import { epochsOf, surveyTransactions } from '../../src/history/ledger-survey.ts'
import { Cut, cutAfter, filesOf, servers, stoppedEnsemble } from '../convert/stopped-ensemble.ts'

const server = servers[1]
const directory = `${server.dataDir}/version-2`
const engines = ['zab', 'raft', 'paxos'] as const
/** The engine comes from the files, because a data directory may be named without its settings. */
const member = { serverId: 2, engine: 'zab', clusterId: undefined, isOnlyMember: false } as const
const replica = { ...server, group: 0, member }

async function stoppedServer(engine: ConsensusName): Promise<MemoryDisk> {
  const disk = await stoppedEnsemble(engine)
  writeAcceptedLoss(disk, directory, 1, rethrow)
  writeText(disk, `${directory}/backups.json`, 'backups')
  return disk
}

function epochsIn(disk: Disk): { readonly acceptedEpoch: number; readonly currentEpoch: number } {
  return epochsOf(disk, server, readDataEngine(disk, server), 0)
}

function assertDiscarded(disk: MemoryDisk, engine: ConsensusName, acceptedEpoch: number): void {
  assert.deepEqual(examineStopped(disk, server), [])
  assert.partialDeepStrictEqual(surveyTransactions(disk, server), { lastZxid: 0, snapshotZxid: 0 })
  assert.deepEqual(epochsIn(disk), { currentEpoch: 0, acceptedEpoch })
  assert.equal(readAcceptedLoss(disk, directory), 0)
  assert.ok(isNewServer(disk, directory))
  assert.ok(!disk.list(directory).includes('backups.json'))
  if (engine === 'zab') return
  const founder = { engine, clusterId: '', standing: 'founding' }
  assert.partialDeepStrictEqual(readDataEngine(disk, server).hardState, founder)
}

for (const engine of engines)
  it(`leaves an empty ${engine} member with its epoch and all originals, whenever it is interrupted`, async () => {
    for (let count = 0, isCut = true; isCut; count++) {
      const disk = await stoppedServer(engine)
      const { acceptedEpoch } = epochsIn(disk)
      const { lastZxid } = surveyTransactions(disk, server)
      const originals = [...filesOf(disk)]
      try {
        commit([new LedgerDiscard(cutAfter(disk, count), replica)])
        isCut = false
      } catch (error) {
        if (![error, (error as Error).cause].some((each) => each instanceof Cut)) throw error
      }
      disk.crash()
      const found = surveyTransactions(disk, server)
      if (found.problem === undefined && found.lastZxid !== lastZxid)
        assertDiscarded(disk, engine, acceptedEpoch)
      if (isCut) commit([new LedgerDiscard(disk, replica)])
      assertDiscarded(disk, engine, acceptedEpoch)
      for (const [path, bytes] of originals) {
        const copies = disk.paths.filter((each) => each.replace(/replaced-\d+\//, '') === path)
        assert.ok(
          copies.some((each) => Buffer.from(bytes).equals(disk.contents(each))),
          path,
        )
      }
    }
  })
