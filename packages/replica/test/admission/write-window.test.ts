import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type WriteShare, WriteWindow } from '../../src/admission/write-window.ts'

/** A log with group commit: a batch takes an fsync and the work for its writes, and is answered at once. */
function flooded(fsyncMs: number, usPerCost: number) {
  const clock = { nowMs: 0, wallMs: 0 }
  const window = new WriteWindow(clock, { slack: 1 })
  const cost = 100
  let batch: WriteShare[] = []
  const shares = Array.from({ length: 4 }, () => {
    const wake = (): void => {
      while (window.take(share, cost)) batch.push(share)
    }
    const share: WriteShare = {
      tag: 0,
      wake,
      window: undefined,
      generation: 0,
      count: 0,
      load: 0,
      forgottenCount: 0,
    }
    return share
  })
  for (const share of shares) share.wake()
  const latenciesMs: number[] = []
  const counts = new Map(shares.map((it) => [it, 0]))
  while (clock.nowMs < 30_000) {
    const latencyMs = fsyncMs + Math.round((batch.length * cost * usPerCost) / 1_000)
    clock.wallMs = clock.nowMs += latencyMs
    latenciesMs.push(latencyMs)
    for (const share of batch) {
      window.answered(share)
      counts.set(share, counts.get(share)! + 1)
    }
    batch = []
    window.queue.serve(window.hasRoom)
  }
  return { latencyMs: Math.max(...latenciesMs.slice(-20)), counts: [...counts.values()] }
}

test('the queue stays short on a slow processor, and floods get equal shares', () => {
  const { latencyMs, counts } = flooded(1, 3)
  assert.ok(latencyMs <= 20, `${latencyMs} ms`)
  assert.ok(Math.min(...counts) > 0.95 * Math.max(...counts), counts.join(', '))
})

test('the window grows with the latency of a slow disk', () => {
  const { latencyMs } = flooded(40, 1)
  assert.ok(latencyMs >= 55 && latencyMs <= 80, `${latencyMs} ms`)
})
