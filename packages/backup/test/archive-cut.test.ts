import assert from 'node:assert/strict'
import { it } from 'node:test'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { archivedLogDirectory, type StoredBackup } from '@quorate/log/backup/stored-backups'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { archiveCutOf } from '../src/restore/archive-cut.ts'

/** Each group's transactions have the zxids from 1, and these dates. The root group's all record that group 1 had committed zxid 1. */
function highestZxidOfGroup1(rootTimesMs: readonly number[], toTimeMs: number): number {
  const disk = new MemoryDisk()
  const changes = [{ key: 'checkpoint/1', json: JSON.stringify({ zxids: { 1: 1 } }) }]
  const nothing = { cleanUp: 0n as SessionId, unit: '', page: null, purgeCount: 0, keepsTop: false }
  const body = { type: OpCode.partition, changes, zxidOffset: 0, ...nothing, result: 'null' }
  for (const [group, timesMs] of [rootTimesMs, [100, 150, 400]].entries()) {
    const log = new TxnLog(disk, archivedLogDirectory('/b', group))
    for (const [at, time] of timesMs.entries()) {
      const header = { clientId: 0n as SessionId, cxid: 0, zxid: at + 1, time, type: body.type }
      log.append(at + 1, encode(txn, { header, body, digest: undefined }))
    }
    log.close(rethrow)
  }
  const ends = { 0: rootTimesMs.length, 1: 3 }
  const manifest = { starts: { 0: 0, 1: 0 }, ends, committed: ends, untilMs: 1_000 }
  const backup = { path: '/b', manifest } as unknown as StoredBackup
  return archiveCutOf({ disk }, backup, toTimeMs).boundsByGroup.get(1)!.max
}

it('holds a data group at a checkpoint if the clock goes back to the requested time', () => {
  assert.equal(highestZxidOfGroup1([100, 300, 120, 400], 200), 1)
})

it('does not take the undated entry of a new leader for such a step', () => {
  assert.equal(highestZxidOfGroup1([100, 300, 0, 400], 200), 3)
})
