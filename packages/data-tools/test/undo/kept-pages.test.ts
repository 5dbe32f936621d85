import assert from 'node:assert/strict'
import { it } from 'node:test'
import { ChangeStatus } from '@quorate/protocol/client/change-records'
import { emptySubtreePage } from '@quorate/protocol/client/subtree-records'
import * as fc from 'fast-check'
import type { Change } from '../../src/undo/change.ts'
import { type ChangePage, KeptPages } from '../../src/undo/kept-pages.ts'

/** One group's history, in pages that may end within a transaction. */
class History {
  /** Oldest first. */
  readonly changes: Change[] = []
  pageCount = 0
  readonly #pageLength: number

  constructor(pageLength: number) {
    this.#pageLength = pageLength
  }

  commit(changeCounts: readonly number[]): void {
    for (const count of changeCounts) {
      const zxid = (this.changes.at(-1)?.zxid ?? 0) + 1
      for (let at = 0; at < count; at++)
        this.changes.push({ zxid, path: `/${zxid}-${at}`, value: null, acl: [] } as never)
    }
  }

  async *pages(before: Uint8Array | null): AsyncGenerator<ChangePage> {
    for (let end = before?.[0] ?? this.changes.length; end > 0; end -= this.#pageLength) {
      const start = Math.max(0, end - this.#pageLength)
      const changes = this.changes.slice(start, end).toReversed()
      const lastZxid = this.changes.at(-1)!.zxid
      const extent = { zxid: this.changes[start - 1]?.zxid ?? 0, peakMs: 0, lastZxid }
      const next = start === 0 ? null : Uint8Array.of(start)
      this.pageCount++
      yield {
        page: { ...emptySubtreePage(ChangeStatus.ok), records: changes, extent, next },
        changes,
      }
    }
  }

  async walk(kept: KeptPages, pageCountMax = Infinity): Promise<Change[]> {
    const seen: (readonly Change[])[] = []
    for await (const { changes } of kept.read(0, (before) => this.pages(before)))
      if (seen.push(changes) === pageCountMax) break
    return seen.flat()
  }
}

const transactions = (minLength: number) =>
  fc.array(fc.integer({ min: 1, max: 6 }), { minLength, maxLength: 15 })

it('yields each change once, whatever was kept and whatever was committed since', async () => {
  const cases = fc.record({
    pageLength: fc.integer({ min: 1, max: 8 }),
    older: transactions(1),
    newer: transactions(0),
    firstPageCount: fc.integer({ min: 1, max: 20 }),
    bytesMax: fc.integer({ min: 0, max: 30_000 }),
  })
  await fc.assert(
    fc.asyncProperty(cases, async ({ pageLength, older, newer, firstPageCount, bytesMax }) => {
      const history = new History(pageLength)
      const kept = new KeptPages(bytesMax)
      history.commit(older)
      await history.walk(kept, firstPageCount)
      history.commit(newer)
      assert.deepEqual(await history.walk(kept), history.changes.toReversed())
    }),
  )
})

it('reads only the first page again if nothing has changed', async () => {
  const history = new History(4)
  const kept = new KeptPages()
  history.commit([10, 10, 20])
  await history.walk(kept)
  await history.walk(kept)
  assert.equal(history.pageCount, 11)
})

it('offers a cursor that skips no change up to a zxid', async () => {
  const history = new History(4)
  const kept = new KeptPages()
  history.commit([10, 10, 20])
  await history.walk(kept)
  const passedCounts = [0, 1, 2, 3].map((zxid) => 40 - (kept.cursorFor(0, zxid)?.[0] ?? 40))
  assert.deepEqual(passedCounts, [36, 28, 16, 0])
})
