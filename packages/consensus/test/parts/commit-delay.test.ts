import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { LogSync } from '../../src/parts/log/log-sync.ts'
import { type ModelOptions, runModel } from '../world/commit-model.ts'
import { txnOf } from '../world/transactions.ts'
import { VirtualTime } from '../world/virtual-time.ts'

const nine = { writers: 9 }

describe('clients that await each write need little more than one fsync', () => {
  const cases: [ModelOptions, medianMax: number][] = [
    [{ writers: 2 }, 1.1],
    [nine, 1.1],
    [{ writers: 50 }, 1.25],
    [{ ...nine, servers: 1 }, 1.1],
    [{ ...nine, servers: 5 }, 1.1],
    [{ ...nine, fsyncMs: 5 }, 1.3],
    [{ ...nine, fsyncMs: 200 }, 1.1],
    [{ ...nine, jitter: 0.3 }, 1.2],
    [{ ...nine, hopMs: 1 }, 1.25],
    [{ ...nine, thinkMs: 1 }, 1.2],
    [{ ...nine, arrivals: 0.3 }, 1.15],
  ]
  for (const [options, medianMax] of cases)
    test(JSON.stringify(options), () => {
      const { median } = runModel(options)
      assert.ok(median <= medianMax, `${median}`)
      assert.ok(runModel(options, false).median > 1.5)
    })
})

describe('a load that cannot gain loses at most 2 %', () => {
  const cases: ModelOptions[] = [
    ...[0.3, 1, 5, 20].map((arrivals) => ({ arrivals })),
    ...[5, 10, 25].map((hopMs) => ({ ...nine, hopMs })),
    ...[10, 40].map((thinkMs) => ({ ...nine, thinkMs })),
    { arrivals: 2, fsyncMs: 4 },
    { writers: 1, arrivals: 0.3 },
    { ...nine, arrivals: 9 },
    { ...nine, jitter: 0.9 },
    // The disks differ by more than the longest wait.
    { ...nine, fsyncMs: 1_000 },
    { ...nine, cpuMsPerRecord: 3 },
    { ...nine, fsyncMs: 0.1, diskMsPerRecord: 3, cpuMsPerRecord: 0.5, fsyncs: 400_000 },
  ]
  for (const options of cases)
    test(JSON.stringify(options), () => {
      const ratio = runModel(options).mean / runModel(options, false).mean
      assert.ok(ratio <= 1.02, `${ratio}`)
    })
})

test('neither a lone writer nor a fast disk ever waits', () => {
  for (const options of [{ writers: 1 }, { writers: 1, jitter: 0.9 }, { ...nine, fsyncMs: 1 }])
    assert.deepEqual(runModel(options), runModel(options, false))
})

/** A log whose fsync has just answered four writers, for which it has learnt to wait. */
function trainedLog(fsyncMs = 20) {
  const time = new VirtualTime()
  const log = { lastZxid: 0, sync: (done: () => void) => void time.after(fsyncMs, done) }
  const syncs = new LogSync(log, time, () => 0)
  const append = (type: number = OpCode.setData) => {
    const { bytes } = txnOf(++log.lastZxid)
    new DataView(bytes.buffer, bytes.byteOffset).setInt32(txnHeaderLength - 4, type)
    syncs.delay.appended(bytes)
    syncs.request()
  }
  const train = () => {
    for (let round = 0; round < 60; round++) {
      const { durable } = syncs
      while (log.lastZxid < durable + 4) append()
      time.runUntil(() => syncs.durable > durable)
    }
  }
  /** @returns how much longer than one fsync these writes take */
  const delayMs = (count: number) => {
    const startMs = time.nowMs
    for (let i = 0; i < count; i++) append()
    time.runUntil(() => syncs.durable === log.lastZxid)
    return time.nowMs - startMs - fsyncMs
  }
  train()
  return { time, syncs, append, train, delayMs }
}

test('a wait ends when all writers are back, soon after most are, or at its limit', () => {
  assert.equal(trainedLog().delayMs(4), 0)
  assert.ok(trainedLog().delayMs(3) <= 3)
  assert.equal(trainedLog().delayMs(1), 12)
  assert.equal(trainedLog(1_000).delayMs(1), 50)
})

test('the last remaining writer waits once, and not at all after a pause', () => {
  const { time, train, delayMs } = trainedLog()
  assert.deepEqual([delayMs(1) > 0, delayMs(1), delayMs(1)], [true, 0, 0])
  train()
  time.run(13)
  assert.equal(delayMs(1), 0)
})

test('a new session or a flush ends a wait, and leaves no timer', () => {
  for (const isFlush of [true, false]) {
    const { time, syncs, append } = trainedLog()
    append()
    assert.ok(syncs.delay.isWaiting)
    if (isFlush) syncs.flush(() => {})
    else append(OpCode.createSession)
    const startMs = time.nowMs
    time.step()
    assert.deepEqual([time.nowMs - startMs, time.step()], [20, false])
  }
})
