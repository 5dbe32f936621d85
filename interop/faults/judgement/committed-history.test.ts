import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, statSync, utimesSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { listLogs, rethrow, TxnLog } from '@quorate/log'
import type { Zxid } from '@quorate/protocol'
import { NodeDisk } from '@quorate/server'
import { createTxn } from '../../../packages/log/test/log-builder.ts'
import { HistoryGatherer } from './committed-history.ts'

const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const [epoch1, epoch2] = [0x1_0000_0000, 0x2_0000_0000]

function append(log: TxnLog, ...zxids: readonly Zxid[]): void {
  for (const zxid of zxids) log.append(zxid, createTxn(zxid))
  log.sync(rethrow)
}

test('what a server logged and dropped again is known, and not committed', () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-history-'))
  const directory = join(dataDirectory, 'version-2')
  try {
    mkdirSync(directory)
    const gatherer = new HistoryGatherer([{ name: 'server 1', dataDirectory }])
    const dropped = new TxnLog(disk, directory)
    append(dropped, epoch1 + 1, epoch1 + 2)
    const { path } = listLogs(disk, directory)[0]!
    gatherer.gather()
    const { size } = statSync(path)
    append(dropped, epoch1 + 3)
    assert.equal(statSync(path).size, size, 'zeros had been written ahead')
    // Clocks of file systems may stand still for some milliseconds.
    utimesSync(path, 1, 1)
    gatherer.gather()
    dropped.close(rethrow)
    rmSync(path)
    const kept = new TxnLog(disk, directory)
    append(kept, epoch1 + 1, epoch1 + 2, epoch2 + 1)
    kept.close(rethrow)

    const { history, problems } = gatherer.finish()
    assert.deepEqual(problems, [])
    assert.deepEqual(
      history.committed.map(({ zxid }) => zxid),
      [epoch1 + 1, epoch1 + 2, epoch2 + 1],
    )
    assert.equal(history.entryOf(epoch1 + 3)?.parent?.zxid, epoch1 + 2)
  } finally {
    rmSync(dataDirectory, { recursive: true })
  }
})
