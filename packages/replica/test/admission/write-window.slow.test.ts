/** The write window in front of a model of a replicated log, in virtual time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writeCost } from '../../src/admission/costs.ts'
import { type WriteShare, WriteWindow } from '../../src/admission/write-window.ts'
import { thresholdDefaults } from '../../src/front/thresholds.ts'

interface Conditions {
  readonly fsyncMs: number | ((nowMs: number) => number)
  readonly rttMs?: number
  readonly valueBytes?: number
  readonly hasLightClient?: boolean
}

/**
 * Four clients keep 250 writes in flight each. A write takes its cost in processor time, shares the next fsync, and is answered a round
 * trip later. The first two seconds are not counted.
 */
function flood({ fsyncMs, rttMs = 0, valueBytes = 10_000, hasLightClient = true }: Conditions) {
  const clock = { nowMs: 0, wallMs: 0 }
  const window = new WriteWindow(clock, { isActive: hasLightClient })
  const cost = writeCost(valueBytes, thresholdDefaults)
  const writes: { share: WriteShare; sentMs: number; answeredMs: number }[] = []
  const fsync = { startMs: -1, endMs: 0, count: 0 }
  const waiting = new Set<WriteShare>()
  let busyUntilMs = 0
  const send = (share: WriteShare): void => {
    while (share.count < 250 && !waiting.has(share)) {
      if (!window.take(share, cost)) return void waiting.add(share)
      busyUntilMs = Math.max(busyUntilMs, clock.nowMs) + cost / 1_000
      if (busyUntilMs > fsync.startMs) {
        fsync.startMs = Math.max(busyUntilMs, fsync.endMs)
        fsync.endMs = fsync.startMs + (typeof fsyncMs === 'number' ? fsyncMs : fsyncMs(clock.nowMs))
        if (clock.nowMs >= 2_000) fsync.count++
      }
      writes.push({ share, sentMs: clock.nowMs, answeredMs: fsync.endMs + rttMs })
    }
  }
  const shares = Array.from({ length: 4 }, () => {
    const wake = (): void => void (waiting.delete(share) && send(share))
    // prettier-ignore
    const share: WriteShare = { tag: 0, wake, window: undefined, generation: 0, count: 0, load: 0, forgottenCount: 0 }
    return share
  })
  for (const share of shares) send(share)
  const counts = shares.map(() => 0)
  let count = 0
  let waitedMs = 0
  while (clock.nowMs < 10_000) {
    const { share, sentMs, answeredMs } = writes.shift()!
    clock.nowMs = clock.wallMs = answeredMs
    window.answered(share)
    window.queue.serve(window.hasRoom)
    send(share)
    if (clock.nowMs < 2_000) continue
    counts[shares.indexOf(share)]++
    count++
    waitedMs += answeredMs - sentMs
  }
  return { count, counts, perFsync: count / fsync.count, latencyMs: waitedMs / count }
}

test('beside a light client, the queue stays short and floods get equal shares', () => {
  const { latencyMs, counts } = flood({ fsyncMs: 1 })
  assert.ok(latencyMs <= 15, `${latencyMs} ms`)
  assert.ok(Math.min(...counts) > 0.95 * Math.max(...counts), counts.join(', '))
})

test('without a light client, all writes share one round trip', () => {
  const { count } = flood({ fsyncMs: 1, rttMs: 199, hasLightClient: false })
  assert.ok(count >= 0.97 * 40 * 1_000, `${count} writes in 40 round trips`)
})

for (const valueBytes of [1_000, 10_000, 100_000])
  test(`writes of ${valueBytes} bytes keep their throughput at any fsync time and distance`, () => {
    for (const fsyncMs of [0.2, 2, 20, 100])
      for (const rttMs of [0, 2, 100]) {
        const [open, limited] = [false, true].map((hasLightClient) =>
          flood({ fsyncMs, rttMs, valueBytes, hasLightClient }),
        )
        assert.ok(
          limited.count >= 0.9 * open.count,
          `fsync ${fsyncMs} ms, round trip ${rttMs} ms: ${limited.count} of ${open.count}`,
        )
      }
  })

test('writes share fsyncs again soon after the disk has become slow', () => {
  const { perFsync } = flood({ fsyncMs: (nowMs) => (nowMs < 1_500 ? 1 : 100) })
  assert.ok(perFsync >= 400, `${perFsync} writes per fsync`)
})

test('the queue becomes short again after the disk has recovered', () => {
  const { latencyMs } = flood({ fsyncMs: (nowMs) => (nowMs < 1_500 ? 20 : 1) })
  assert.ok(latencyMs <= 15, `${latencyMs} ms`)
})

test('a brief stall during a measurement does not leave the queue long', () => {
  const { latencyMs } = flood({ fsyncMs: (nowMs) => (nowMs > 1_024 && nowMs < 1_300 ? 100 : 1) })
  assert.ok(latencyMs <= 15, `${latencyMs} ms`)
})
