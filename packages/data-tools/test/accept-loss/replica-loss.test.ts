import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { Disk } from '@quorate/log/disk/disk'
import { writeFileAtomically } from '@quorate/log/disk/epoch-files'
import type { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { readAcceptedLoss } from '@quorate/log/damage/accepted-loss'
import { formatDurableMark } from '@quorate/log/damage/durable-mark'
import { writeRepairNote } from '@quorate/log/damage/repair-note'
import { makeZxid } from '@quorate/protocol/txn/zxid'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { examineStopped } from '@quorate/server/storage/stopped-verdict'
import { ReplicaLoss } from '../../src/accept-loss/replica-loss.ts'
import { commit } from '../../src/commit/commit.ts'
import { ReplicaFiles } from '../../src/commit/replica-files.ts'
import { surveyReplica } from '../../src/convert/replica-survey.ts'
import { epochsOf, surveyTransactions } from '../../src/history/ledger-survey.ts'
import {
  Cut,
  cutAfter,
  filesOf,
  oldClusterId,
  servers,
  stoppedEnsemble,
  writeLog,
} from '../convert/stopped-ensemble.ts'

const server = servers[1]
const directory = `${server.dataDir}/version-2`
const olderLog = `${directory}/log.100000001`
const newestLog = `${directory}/log.200000001`
const end = makeZxid(2, 3)

/** Three transactions in each of two epochs, with a log file for each epoch. */
async function markedServer(engine: ConsensusName = 'zab'): Promise<MemoryDisk> {
  const disk = await stoppedEnsemble(engine)
  disk.remove(olderLog)
  for (const epoch of [1, 2])
    writeLog(
      disk,
      server.dataLogDir,
      [1, 2, 3].map((counter) => makeZxid(epoch, counter)),
    )
  const epochs = { engine, epoch: 2, currentEpoch: engine === 'zab' ? 2 : 0 }
  const mark = { ...epochs, durable: end, committed: end, epochEnds: [makeZxid(1, 3)], peers: [1] }
  writeFileAtomically(disk, `${directory}/durableMark`, formatDurableMark(mark), rethrow)
  return disk
}

function accept(disk: Disk, clusterId?: string): ReplicaLoss {
  const member = { serverId: 2, engine: 'zab', clusterId, isOnlyMember: false } as const
  const loss = new ReplicaLoss(disk, { ...server, group: 0, member })
  commit([loss])
  return loss
}

/** @throws if the server would not trust its files */
function stateOf(disk: Disk): object {
  assert.deepEqual(examineStopped(disk, server), [])
  const { problem, lastZxid } = surveyTransactions(disk, server)
  assert.equal(problem, undefined)
  return { lastZxid, ...epochsOf(disk, server, readDataEngine(disk, server), lastZxid) }
}

function dropLastRecord(disk: MemoryDisk, path: string): void {
  const bytes = disk.contents(path)
  disk.install(path, bytes.slice(0, bytes.length - (bytes.length - 16) / 3))
}

const damages: readonly (readonly [string, (disk: MemoryDisk) => void, number, number])[] = [
  ['a flipped bit in the first record', (disk) => disk.flip(olderLog, 40, 1), 0, 0],
  ['a gap at the end of an epoch', (disk) => dropLastRecord(disk, olderLog), 1, 2],
  ['a lost tail', (disk) => dropLastRecord(disk, newestLog), 2, 2],
  ['a missing newest log', (disk) => disk.remove(newestLog), 1, 3],
  ['a missing older log', (disk) => disk.remove(olderLog), 0, 0],
  ['a damaged first snapshot', (disk) => disk.flip(`${directory}/snapshot.0`, 40, 1), 2, 3],
  [
    'an unfinished repair',
    (disk) =>
      writeRepairNote(disk, directory, { reason: 'x', number: 1, isSetAside: false }, rethrow),
    2,
    3,
  ],
]

for (const [name, damage, epoch, counter] of damages)
  it(`keeps the prefix before ${name}, which other tools refuse, and ranks it by its own epoch`, async () => {
    for (const engine of ['zab', 'raft', 'paxos'] as const) {
      const disk = await markedServer(engine)
      damage(disk)
      assert.throws(() => surveyReplica(disk, server, server))
      assert.equal(accept(disk).kept.highestZxid, end)
      assert.equal(readAcceptedLoss(disk, directory), 3)
      assert.deepEqual(stateOf(disk), {
        lastZxid: makeZxid(epoch, counter),
        currentEpoch: epoch,
        acceptedEpoch: 2,
      })
    }
  })

it('only replaces the mark of intact data with a record of the choice', async () => {
  for (const engine of ['zab', 'raft', 'paxos'] as const) {
    const disk = await markedServer(engine)
    const expected = new Map(filesOf(disk))
    expected.delete(`${directory}/durableMark`)
    accept(disk)
    assert.equal(readAcceptedLoss(disk, directory), 3)
    disk.remove(`${directory}/acceptedLoss.json`)
    assert.deepEqual(filesOf(disk), expected)
  }
})

it('skips a damaged record that the snapshot covers', async () => {
  const disk = await markedServer()
  disk.install(`${directory}/snapshot.100000002`, disk.contents(`${directory}/snapshot.0`))
  disk.flip(olderLog, 40, 1)
  assert.equal(accept(disk).kept.lastZxid, end)
})

it('derives damaged epoch files from the mark', async () => {
  for (const name of ['currentEpoch', 'acceptedEpoch'])
    for (const text of ['', '0', '\0']) {
      const disk = await markedServer()
      disk.install(`${directory}/${name}`, Buffer.from(text))
      assert.throws(() => surveyReplica(disk, server, server))
      accept(disk)
      assert.deepEqual(stateOf(disk), { lastZxid: end, currentEpoch: 2, acceptedEpoch: 2 })
    }
})

it('needs the consensus ID for a lost consensusState, and gives no second vote', async () => {
  const disk = await markedServer('raft')
  disk.remove(`${directory}/consensusState`)
  assert.throws(() => accept(disk), { code: 'ACCEPT_LOSS_ID_UNKNOWN' })
  accept(disk, oldClusterId)
  assert.partialDeepStrictEqual(readDataEngine(disk, server).hardState, {
    engine: 'raft',
    clusterId: oldClusterId,
    epoch: 2,
    votedFor: 2,
  })
})

it('does not mistake missing permissions for damage', async () => {
  const disk = await markedServer()
  const openForRead: Disk['openForRead'] = (path) => {
    if (path === newestLog) throw Object.assign(new Error('denied'), { code: 'EACCES' })
    return disk.openForRead(path)
  }
  assert.throws(() => accept({ ...cutAfter(disk, 0), openForRead }), { code: 'EACCES' })
})

it('can be repeated after a crash at any point, and keeps the originals', async () => {
  const expected = { lastZxid: makeZxid(1, 2), currentEpoch: 1, acceptedEpoch: 2 }
  for (const engine of ['zab', 'paxos'] as const)
    for (let count = 0, isCut = true; isCut; count++) {
      const disk = await markedServer(engine)
      dropLastRecord(disk, olderLog)
      const originals = [...filesOf(disk)].filter(([path]) => !path.endsWith('durableMark'))
      try {
        accept(cutAfter(disk, count))
        isCut = false
      } catch (error) {
        if (![error, (error as Error).cause].some((each) => each instanceof Cut)) throw error
      }
      disk.crash()
      if (surveyTransactions(disk, server).problem !== undefined) accept(disk)
      assert.deepEqual(stateOf(disk), expected)
      for (const [path, bytes] of originals) {
        const copies = disk.paths.filter((each) => each.replace(/damaged\.\d+\./, '') === path)
        assert.ok(
          copies.some((each) => Buffer.from(bytes).equals(disk.contents(each))),
          path,
        )
      }
    }
})

it('moves the mark aside with a history that another tool replaces', async () => {
  const disk = await markedServer()
  new ReplicaFiles(disk, server).moveLedgerAside(9)
  assert.deepEqual(examineStopped(disk, server), [])
})
