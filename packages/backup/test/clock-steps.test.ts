import assert from 'node:assert/strict'
import { test } from 'node:test'
import { archivedLogDirectory } from '@quorate/log/backup/stored-backups'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txn } from '@quorate/protocol/txn/txn-records'
import { checkClocks } from '../src/restore/clock-steps.ts'
import type { RestorePorts } from '../src/restore/restore-ports.ts'

const ports = {
  files: { disk: { list: () => [] } },
  fetch: async () => {},
  warn: assert.fail,
} as unknown as RestorePorts

function backupOf(path: string, fromMs: number, untilMs: number, start: number, end: number) {
  const taken = { format: 1 as const, history: 'h', serverId: 1, zxid: start, bytes: 1 }
  const logs = { starts: { 0: start }, ends: { 0: end } }
  return { path, manifest: { ...taken, isPartitioned: true, fromMs, untilMs, ...logs } }
}

const chosen = backupOf('first', 1_000, 5_000, 10, 50)

test('a later backup that has no logs yet does not compete with the times at which its snapshot was written', async () => {
  const later = backupOf('second', 5_100, 3_000, 51, 51)
  await assert.doesNotReject(checkClocks(chosen, [chosen, later], 4_000, ports))
})

test('a later backup that has no logs yet competes if its snapshot was complete by the requested time', async () => {
  const later = backupOf('second', 3_500, 3_000, 51, 51)
  await assert.rejects(checkClocks(chosen, [chosen, later], 4_000, ports), /set back/)
})

test('a later backup competes if a clock was set back while it archived its logs', async () => {
  const later = backupOf('second', 5_100, 3_000, 51, 60)
  await assert.rejects(checkClocks(chosen, [chosen, later], 4_000, ports), /set back/)
})

/** The later backup overlaps the chosen one by transaction 50, and has transaction 51 with this date. */
function checkOverlapping(lastTimeMs: number) {
  const disk = new MemoryDisk()
  const log = new TxnLog(disk, archivedLogDirectory('/second', 0))
  const body = { type: OpCode.error, err: 0 }
  for (const [at, time] of [4_800, lastTimeMs].entries()) {
    const header = { clientId: 0n, cxid: 0, zxid: 50 + at, time, type: body.type }
    log.append(header.zxid, encode(txn, { header, body, digest: undefined }))
  }
  log.close(rethrow)
  const later = backupOf('/second', 4_700, 9_000, 49, 51)
  return checkClocks(chosen, [chosen, later], 4_900, { ...ports, files: { disk } })
}

test('an overlapping backup competes if a later transaction is dated before the requested time', async () => {
  await assert.rejects(checkOverlapping(4_850), /set back/)
})

test('the undated entry of a new leader does not make it compete', async () => {
  await assert.doesNotReject(checkOverlapping(0))
})
