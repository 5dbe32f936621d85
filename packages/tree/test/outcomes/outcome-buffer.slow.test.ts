/** Outcomes are buffered before they move to their sessions. No query may see a difference. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import * as fc from 'fast-check'
import { OutcomeTable } from '../../src/outcomes/outcome-table.ts'
import { entriesOf, readEntries } from './outcome-entries.ts'

interface Write {
  readonly session: number
  readonly cxid: number
  readonly zxid: number
  readonly timeMs: number
  readonly body: Uint8Array
}

/** A table, and results as a server writes them: they stay in place while the table buffers them. */
class Recorder {
  readonly table = new OutcomeTable()
  readonly #bodies = new JuteWriter()

  /** Bytes that results take at once. */
  get bodyBytes(): number {
    return this.#bodies.position
  }

  record({ session, cxid, zxid, timeMs, body }: Write): void {
    if (!this.table.hasNotes) this.#bodies.clear()
    const start = this.#bodies.position
    this.#bodies.writeBytes(body, 0, body.length)
    this.table.record(
      { sessionHigh: session, sessionLow: 7, cxid, zxid, timeMs },
      { err: 0, start, body: this.#bodies },
    )
  }
}

/** Two tables with the same writes. One empties its buffer after each write, the other only when they are compared. */
class Twins {
  readonly #late = new Recorder()
  readonly #early = new Recorder()
  #zxid = 0
  /** Reads the image that is open, if there is one. */
  #readImage: (() => void) | undefined

  write(session: number, timeMs: number, length: number): void {
    const zxid = ++this.#zxid
    const body = Uint8Array.from({ length }, (_, i) => (zxid + i * 7) & 0xff)
    // Every tenth write is a server's own, and has no outcome.
    const write = { session, cxid: zxid % 10 === 0 ? 0 : zxid, zxid, timeMs, body }
    this.#late.record(write)
    this.#early.record(write)
    assert.ok(this.#early.table.count >= 0)
    assert.equal(this.#early.table.hasNotes, false)
  }

  assertSame(): void {
    this.#readImage?.()
    this.#readImage = undefined
    const late = this.#late.table
    const early = this.#early.table
    assert.equal(late.floor, early.floor)
    assert.deepEqual(entriesOf(late), entriesOf(early))
  }

  /** It is read when the tables are compared the next time. */
  openImage(): void {
    const { table } = this.#late
    const expected = entriesOf(table)
    const image = table.openImage()
    this.#readImage = () => {
      // Empties the buffer of everything that was added since.
      assert.ok(table.count >= 0)
      const entries = readEntries(image)
      image.close()
      assert.deepEqual(
        entries.toSorted((a, b) => a.zxid - b.zxid),
        expected,
      )
    }
  }
}

const run = fc.record({
  session: fc.nat({ max: 3 }),
  writes: fc.constantFrom(1, 2, 255, 256, 257, 600),
  length: fc.constantFrom(0, 68, 200),
  /** Between two writes. A long one makes the outcomes of other sessions old. */
  stepMs: fc.constantFrom(0, 0, 0, 0, 1, 999),
  next: fc.constantFrom('go on', 'go on', 'go on', 'compare', 'open an image'),
})

test('a table that is asked late knows the same as one that is asked after each write', () => {
  fc.assert(
    fc.property(fc.array(run, { minLength: 1, maxLength: 12 }), (runs) => {
      const twins = new Twins()
      let timeMs = 0
      for (const { session, writes, length, stepMs, next } of runs) {
        for (let i = 0; i < writes; i++) twins.write(session, (timeMs += stepMs), length)
        if (next === 'go on') continue
        twins.assertSame()
        if (next === 'open an image') twins.openImage()
      }
      twins.assertSame()
    }),
    { numRuns: 100 },
  )
})

test('buffering makes no difference at the size limit either', () => {
  const twins = new Twins()
  for (let i = 0; i < 1_000; i++) twins.write(i % 3, 0, 50_000)
  twins.assertSame()
  // One session replaces all of its entries, between new sessions for which the oldest are evicted.
  for (let i = 0; i < 600; i++) {
    twins.write(0, 0, 100)
    twins.write(3 + i, 0, 1_500)
  }
  twins.assertSame()
})

test('results without an outcome do not accumulate after a buffered one', () => {
  const recorder = new Recorder()
  const write = { session: 1, timeMs: 0, body: new Uint8Array(1_000) }
  recorder.record({ ...write, cxid: 1, zxid: 1 })
  for (let zxid = 2; zxid < 5_000; zxid++) {
    recorder.record({ ...write, cxid: 0, zxid })
    assert.ok(recorder.bodyBytes < 2_000_000)
  }
})
