import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Proposal } from '@quorate/consensus/engine/terms'
import { RecentProposals } from '../../src/persistence/recent-proposals.ts'

test('transactions that fill the limit exactly are kept', () => {
  for (const lengths of [[100], [60, 40]]) {
    const recent = new RecentProposals({ recentCountMax: 9, recentBytesMax: 100 })
    for (const [at, length] of lengths.entries())
      recent.add(at + 1, new Uint8Array(length), 0, length)
    assert.equal(recent.newest().length, lengths.length)
  }
})

test('the newest transactions stay intact, without a gap, in one buffer of bounded size', () => {
  const limits = fc.record({ recentCountMax: fc.nat(20), recentBytesMax: fc.nat(50_000) })
  const step = fc.record({ length: fc.integer({ min: 1, max: 6_000 }), gapDraw: fc.nat(40) })
  fc.assert(
    fc.property(limits, fc.array(step, { maxLength: 60, size: 'max' }), (options, steps) => {
      const { recentCountMax, recentBytesMax } = options
      const recent = new RecentProposals(options)
      const sinceGap: Proposal[] = []
      let zxid = 0
      for (const { length, gapDraw } of steps) {
        if (gapDraw === 20) sinceGap.length = 0
        zxid += gapDraw === 20 ? 2 : 1
        sinceGap.push({ zxid, bytes: new Uint8Array(length).fill(zxid) })
        recent.add(zxid, new Uint8Array(length + 2).fill(zxid, 1, -1), 1, length + 1)
      }
      const kept = recent.newest()
      assert.deepEqual(kept, sinceGap.slice(sinceGap.length - kept.length))
      const countMin = Math.min(recentCountMax, sinceGap.length, recentBytesMax / 6_000 - 2)
      assert.ok(kept.length >= countMin && kept.length <= recentCountMax)
      for (const { bytes } of kept)
        assert.ok(
          bytes.buffer === kept[0].bytes.buffer && bytes.buffer.byteLength <= recentBytesMax,
        )
    }),
  )
})
