import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { listLogs, snapshotName } from '@quorate/log/disk/data-directories'
import { rethrow } from '@quorate/log/disk/steps'
import { TxnLog } from '@quorate/log/txn-log/txn-log-writer'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { NodeDisk } from '@quorate/server/disk/node-disk'
import { createTxn } from '../../../packages/log/test/log-builder.ts'
import { ChronicleGatherer, type LoggingServer } from './committed-chronicle.ts'
import { describeLogs } from './log-evidence.ts'

const disk = new NodeDisk({ chooseSyncMode: () => 'blocking' })
const epoch1 = 0x1_0000_0000
const epoch2 = 0x2_0000_0000

function append(log: TxnLog, ...zxids: readonly Zxid[]): void {
  for (const zxid of zxids) log.append(zxid, createTxn(zxid))
  log.sync(rethrow)
}

function newServer(context: TestContext, name: string): LoggingServer {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-history-'))
  context.after(() => rmSync(dataDirectory, { recursive: true }))
  return { name, dataDirectory }
}

/** Replaces the server's chronicle with one log file per list of zxids. */
function writeLogs({ dataDirectory }: LoggingServer, ...files: readonly (readonly Zxid[])[]): void {
  const directory = join(dataDirectory, 'version-2')
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory)
  for (const zxids of files) {
    const log = new TxnLog(disk, directory, { preallocateBytes: 0 })
    append(log, ...zxids)
    log.close(rethrow)
  }
}

/** A leader logs 1:2 alone, and all servers are killed. Each starts a new file with epoch 2, the former leader after a truncation. */
function gatherTruncatedTail(context: TestContext): ChronicleGatherer {
  const leader = newServer(context, 'server 1')
  const follower = newServer(context, 'server 2')
  const gatherer = new ChronicleGatherer([leader, follower])
  writeLogs(leader, [epoch1 + 1, epoch1 + 2])
  writeLogs(follower, [epoch1 + 1])
  gatherer.gather()
  for (const server of [leader, follower]) writeLogs(server, [epoch1 + 1], [epoch2 + 1])
  return gatherer
}

function assertCommitted(gatherer: ChronicleGatherer, expected: readonly Zxid[]): void {
  const { chronicle, problems } = gatherer.finish()
  assert.deepEqual(problems, [])
  assert.deepEqual(
    chronicle.committed.map(({ zxid }) => zxid),
    expected,
  )
}

test('what a server logged and dropped again is known, and not committed', () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-history-'))
  const directory = join(dataDirectory, 'version-2')
  try {
    mkdirSync(directory)
    const gatherer = new ChronicleGatherer([{ name: 'server 1', dataDirectory }])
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

    const { chronicle, problems } = gatherer.finish()
    assert.deepEqual(problems, [])
    assert.deepEqual(
      chronicle.committed.map(({ zxid }) => zxid),
      [epoch1 + 1, epoch1 + 2, epoch2 + 1],
    )
    assert.equal(chronicle.entryOf(epoch1 + 3)?.parent?.zxid, epoch1 + 2)
  } finally {
    rmSync(dataDirectory, { recursive: true })
  }
})

test('a truncated tail is not committed when the next epoch starts a new file in every log', (t) => {
  assertCommitted(gatherTruncatedTail(t), [epoch1 + 1, epoch2 + 1])
})

test('the end of an epoch is remembered after the logs that show it have been replaced', (t) => {
  const server = newServer(t, 'server 1')
  const gatherer = new ChronicleGatherer([server])
  writeLogs(server, [epoch1 + 1, epoch1 + 2])
  gatherer.gather()
  writeLogs(server, [epoch1 + 1], [epoch2 + 1])
  gatherer.gather()
  writeLogs(server, [epoch2 + 2])
  assertCommitted(gatherer, [epoch1 + 1, epoch2 + 1, epoch2 + 2])
})

test('a snapshot shows the end of an epoch if the log starts with the next epoch', (t) => {
  const server = newServer(t, 'server 1')
  const gatherer = new ChronicleGatherer([server])
  writeLogs(server, [epoch1 + 1, epoch1 + 2])
  gatherer.gather()
  writeLogs(server, [epoch2 + 1])
  writeFileSync(join(server.dataDirectory, 'version-2', snapshotName(epoch1 + 1)), '')
  assertCommitted(gatherer, [epoch1 + 1, epoch2 + 1])
})

test('an end of an epoch that no log shows is reported, not guessed', (t) => {
  const server = newServer(t, 'server 1')
  const gatherer = new ChronicleGatherer([server])
  writeLogs(server, [epoch1 + 1])
  gatherer.gather()
  writeLogs(server, [epoch2 + 1])
  assert.deepEqual(gatherer.finish().problems, ['no log shows what precedes 2:1'])
})

test('a server that keeps a stale tail before the next epoch is reported', (t) => {
  const stale = newServer(t, 'server 1')
  const correct = newServer(t, 'server 2')
  writeLogs(stale, [epoch1 + 1, epoch1 + 2], [epoch2 + 1])
  writeLogs(correct, [epoch1 + 1], [epoch2 + 1])
  assert.deepEqual(new ChronicleGatherer([stale, correct]).finish().problems, [
    '2:1 follows 1:2 on server 1, but 1:1 on server 2',
  ])
})

test('the evidence names the servers that logged and kept each transaction of a problem', (t) => {
  const problems = [`the reply at 2:1 should have the mzxid ${epoch1 + 2}`]
  assert.deepEqual(describeLogs({ ...gatherTruncatedTail(t).finish(), problems }), [
    'last zxid per epoch on server 1: 1:1 2:1',
    'last zxid per epoch on server 2: 1:1 2:1',
    'last uncommitted zxid per epoch: 1:2',
    '2:1 is in the history; logged by server 1, server 2; kept by server 1, server 2',
    '1:2 is not in the history; logged by server 1; kept by no server',
  ])
})
