/** The outcomes that the table keeps beyond a session's ordinary ones. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { burstWritesMax, isBurstXid, ordinaryWritesMax } from '@quorate/protocol/client/bursts'
import { ownSessionXidMin } from '@quorate/protocol/client/xid-ranges'
import { sessionIdOf } from '@quorate/protocol/txn/zxid'
import * as fc from 'fast-check'
import { outcomeBytesMax, OutcomeTable } from '../../src/outcomes/outcome-table.ts'
import { entriesOf, readEntries } from './outcome-entries.ts'

const body = { bytes: new Uint8Array(68), position: 68 }

/** A table, and the xids of the sessions that write to it. */
class Writers {
  table = new OutcomeTable()
  #zxid = 0
  #xid = ownSessionXidMin

  /** @returns the xids */
  write(session: number, count: number, kind: 'burst' | 'ordinary'): number[] {
    return Array.from({ length: count }, () => {
      const moment = this.#next(session, kind)
      this.table.record(moment, { err: 0, start: 0, body })
      return moment.cxid
    })
  }

  close(session: number, kind: 'burst' | 'ordinary' | 'expiry'): void {
    const moment = this.#next(session, kind)
    this.table.closed(kind === 'expiry' ? { ...moment, cxid: 0 } : moment)
  }

  knownCount(session: number, xids: readonly number[]): number {
    const id = sessionIdOf(0, session)
    const types = xids.map((xid) => this.table.find(id, xid, 0).type)
    assert.ok(!types.includes('neverApplied'))
    return types.filter((type) => type === 'applied').length
  }

  restart(): void {
    const image = this.table.openImage()
    this.table = new OutcomeTable()
    for (const entry of readEntries(image)) this.table.restore(entry)
    this.table.beginWith(image, this.#zxid)
  }

  #next(session: number, kind: string) {
    do this.#xid++
    while (isBurstXid(this.#xid) !== (kind === 'burst'))
    return { sessionHigh: 0, sessionLow: session, cxid: this.#xid, zxid: ++this.#zxid, timeMs: 0 }
  }
}

test('a burst is kept whole, also across a snapshot, until the next ordinary write', () => {
  const writers = new Writers()
  const xids = writers.write(1, ordinaryWritesMax, 'ordinary')
  xids.push(...writers.write(1, burstWritesMax - ordinaryWritesMax, 'burst'))
  assert.equal(writers.knownCount(1, xids), burstWritesMax)
  writers.restart()
  assert.equal(writers.knownCount(1, xids), burstWritesMax)
  writers.write(1, 1, 'ordinary')
  assert.equal(writers.knownCount(1, xids), ordinaryWritesMax - 1)
  assert.ok(writers.table.memoryBytes <= 32_768)
})

test('a client that never ends its burst keeps only its latest outcomes', () => {
  const writers = new Writers()
  const xids = writers.write(1, 5 * burstWritesMax, 'burst')
  assert.equal(writers.knownCount(1, xids.slice(-burstWritesMax)), burstWritesMax)
  assert.equal(writers.table.count, burstWritesMax)
})

test('a burst outlasts its session, unless the client closes that with an ordinary xid', () => {
  const writers = new Writers()
  const counts = (['expiry', 'burst', 'ordinary'] as const).map((kind, session) => {
    const xids = writers.write(session, 1_000, 'burst')
    writers.close(session, kind)
    return writers.knownCount(session, xids)
  })
  assert.deepEqual(counts, [1_000, 1_000, ordinaryWritesMax])
})

test('many bursts share a full table equally, and cost no session its ordinary outcomes', () => {
  const writers = new Writers()
  const early = writers.write(1_000, ordinaryWritesMax, 'ordinary')
  assert.equal(writers.table.hasRoomForBursts, true)
  const bursts = Array.from({ length: 80 }, (_, at) => writers.write(at, burstWritesMax, 'burst'))
  const late = writers.write(1_001, ordinaryWritesMax, 'ordinary')
  assert.equal(writers.table.hasRoomForBursts, false)
  assert.ok(writers.table.count * (96 + body.position) <= outcomeBytesMax)
  assert.equal(writers.knownCount(1_000, early), ordinaryWritesMax)
  assert.equal(writers.knownCount(1_001, late), ordinaryWritesMax)
  for (const [session, xids] of bursts.entries())
    assert.equal(writers.knownCount(session, xids.slice(-2_400)), 2_400)
  for (const session of bursts.keys()) writers.write(session, 1, 'ordinary')
  assert.equal(writers.table.hasRoomForBursts, true)
  assert.ok(writers.table.memoryBytes < outcomeBytesMax / 8)
})

test('neither buffering nor a restart changes what is kept of bursts', () => {
  const run = fc.record({
    session: fc.nat({ max: 1 }),
    count: fc.constantFrom(1, 9, 255, 256, 257, 1_100, burstWritesMax),
    kind: fc.constantFrom('burst', 'ordinary'),
    restarts: fc.boolean(),
  })
  fc.assert(
    fc.property(fc.array(run, { minLength: 1, maxLength: 8 }), (runs) => {
      const late = new Writers()
      const early = new Writers()
      for (const { session, count, kind, restarts } of runs) {
        late.write(session, count, kind)
        for (let at = 0; at < count; at++) {
          early.write(session, 1, kind)
          assert.ok(early.table.count > 0)
        }
        if (restarts) early.restart()
      }
      assert.deepEqual(entriesOf(late.table), entriesOf(early.table))
    }),
    { numRuns: 40 },
  )
})
