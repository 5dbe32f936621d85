import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import { txnHeader } from '@quorate/protocol/txn/txn-records'
import { sessionIdOf } from '@quorate/protocol/txn/zxid'
import { tracedXidMin } from '@quorate/protocol/client/trace-keys'
import { rankOf, TraceSelection } from '../../../src/features/tracing/trace-selection.ts'
import { idsOf, partsOf } from '../../../src/features/tracing/trace-spans.ts'
import { TxnTimer } from '../../../src/features/tracing/txn-timer.ts'

/** A follower whose clock is an hour ahead of its leader's. */
function follower(t: TestContext, { ratio = 0, slowRequestMs = 1_000 } = {}) {
  const clock = { nowMs: 3_700_000 }
  performance.now = () => clock.nowMs
  t.after(() => Reflect.deleteProperty(performance, 'now'))
  const selection = new TraceSelection(ratio)
  const timer = new TxnTimer({ config: { slowRequestMs }, ratio }, selection)
  timer.termStarted('following')
  const append = (zxid: number, { cxid = zxid, ageMs = 0, session = 2 } = {}): void => {
    const time = clock.nowMs - 3_600_000 - ageMs
    const header = { clientId: sessionIdOf(1, session), cxid, zxid, time, type: OpCode.setData }
    timer.appended(zxid, encode(txnHeader, header), 0)
  }
  /** The quorum does not need this follower's fsync. */
  const finish = (zxid: number, fsyncMs = 1): void => {
    timer.syncing()
    timer.applied(zxid)
    clock.nowMs += fsyncMs
    timer.synced(zxid)
  }
  const xids = (): number[] => selection.timings.map(({ xid }) => xid).toSorted((a, b) => a - b)
  return { timer, selection, append, finish, xids }
}

for (const slowRequestMs of [1_000, 0])
  test(`a slow fsync after the commit follows slowRequestMs=${slowRequestMs}`, (t) => {
    const { append, finish, xids } = follower(t, { slowRequestMs })
    append(1)
    finish(1, 500)
    append(2)
    finish(2, 1_000)
    assert.deepEqual(xids(), slowRequestMs > 0 ? [2] : [])
  })

test('a late transaction is slow, but a backlog that shrinks is not', (t) => {
  const { append, finish, xids } = follower(t)
  for (const [at, ageMs] of [9_000, 5_000, 0, 2_000, 0].entries()) append(at + 1, { ageMs })
  finish(5)
  assert.deepEqual(xids(), [4])
})

test("a catch-up, truncated transactions and the servers' own are not traced", (t) => {
  const { timer, append, finish, xids } = follower(t, { ratio: 1 })
  append(1)
  timer.termEnded()
  timer.clear()
  append(2)
  timer.termStarted('following')
  for (const [at, cxid] of [0, -601, 7].entries()) append(at + 3, { cxid })
  finish(5, 2_000)
  assert.deepEqual(xids(), [7])
})

test('the choice among many slow writes does not depend on their order', (t) => {
  const { selection, append, finish } = follower(t)
  append(1)
  finish(1, 2_000)
  const timings = Array.from({ length: 1_000 }, (_, xid) => ({
    ...selection.timings[0],
    xid,
    rank: rankOf(1, xid),
  }))
  const [first, second] = [timings, timings.toReversed()].map((offered) => {
    const other = new TraceSelection(0)
    for (const timing of offered) other.offer(timing)
    return new Set(other.timings)
  })
  assert.equal(first.size, 20)
  assert.deepEqual(first, second)
})

for (const firstXid of [1, 2 ** 30, tracedXidMin])
  test(`neither the spans nor their choice depend on the session, from xid ${firstXid}`, (t) => {
    t.mock.timers.enable({ apis: ['Date'], now: 1_800_000 })
    const [first, second] = [2, 3].map((session) => {
      const { selection, append, finish } = follower(t, { ratio: 0.1 })
      for (let at = 1; at <= 100; at++) append(at, { cxid: firstXid + at, session })
      finish(100)
      return partsOf(selection.timings, 1)
    })
    assert.notEqual(first.length, 0)
    assert.deepEqual(first, second)
  })

test('writes with the same xid and zxid in different groups have separate traces', (t) => {
  const { selection, append, finish } = follower(t, { ratio: 1 })
  append(1)
  finish(1)
  const ids = [undefined, 0, 1].map((group) => idsOf({ ...selection.timings[0], group }).traceId)
  assert.equal(ids[0], ids[1])
  assert.notEqual(ids[0], ids[2])
})

for (const count of [30, 300, 30_000])
  test(`the lowest ranks of ${count} slow writes in flight are all timed`, (t) => {
    const { append, finish, xids } = follower(t)
    const all = Array.from({ length: count }, (_, at) => at + 1)
    for (const xid of all) append(xid)
    finish(count, 2_000)
    const lowest = all.toSorted((a, b) => rankOf(a, a) - rankOf(b, b)).slice(0, 20)
    assert.deepEqual(new Set(xids()), new Set(lowest))
  })

for (const [ratio, count] of [
  [0.001, 2],
  [0.5, 20],
])
  test(`a busy second has ${count} sampled writes at a ratio of ${ratio}`, (t) => {
    const { append, finish, xids } = follower(t, { ratio })
    for (let at = 1; at <= 10_000; at++) append(at)
    finish(10_000)
    assert.equal(xids().length, count)
  })

test('a repeated xid gives separate traces, and a bounded number of them', (t) => {
  const { selection, append, finish } = follower(t, { ratio: 1 })
  for (let at = 1; at <= 100; at++) append(at, { cxid: 1 })
  finish(100)
  assert.equal(new Set(selection.timings.map((it) => idsOf(it).traceId)).size, 20)
})

test('a repeated xid of a traced call gives a bounded number of spans', (t) => {
  const { selection, append, finish } = follower(t, { ratio: 1 })
  for (let at = 1; at <= 100; at++) append(at, { cxid: tracedXidMin })
  finish(100)
  assert.equal(selection.timings.length, 8)
})

test('a batch of slow writes that ends in two seconds is chosen as a whole', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 990 })
  const { append, finish, xids } = follower(t)
  for (const zxid of [1, 2]) append(zxid)
  finish(1, 2_000)
  t.mock.timers.tick(20)
  finish(2)
  assert.deepEqual(xids(), [1, 2])
  for (const stepMs of [200, 200]) t.mock.timers.tick(stepMs)
  assert.deepEqual(xids(), [])
})
