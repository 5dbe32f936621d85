import assert from 'node:assert/strict'
import { it } from 'node:test'
import { type GroupFigures, HostedFigures } from '../../src/monitoring/group-figures.ts'

/** A replica that has had one fsync. */
function figures(counters: Record<string, number>, syncMs = 1): GroupFigures {
  const syncTime = { count: 1, sum: syncMs, min: syncMs, max: syncMs }
  return {
    summable: {
      counters,
      gauges: { bytes: 10, quorate_storage_compaction_stalled: 1 },
      slowSyncCount: 1,
      syncTime,
      syncDurations: { boundsMs: [5], counts: Float64Array.of(1, 0), count: 1, sumMs: syncMs },
      snapshotTime: { count: 0, sum: 0, min: 0, max: 0 },
    },
    serving: undefined,
    electionTime: undefined,
    unavailableTime: undefined,
    proposalBytesMax: undefined,
    thread: undefined,
  }
}

it('adds up the replicas, and keeps all but the gauges of one that has ended', () => {
  const hosted = new HostedFigures()
  for (const group of [0, 1, 2]) hosted.reported(group, figures({ writes: 5 }, group + 1))
  hosted.ended(2)
  const { counters, gauges, slowSyncCount, syncTime, syncDurations } = hosted.total
  assert.deepEqual(counters, { writes: 15 })
  assert.deepEqual(gauges, { bytes: 20, quorate_storage_compaction_stalled: 1 })
  assert.deepEqual(syncTime, { count: 3, sum: 6, min: 1, max: 3 })
  assert.deepEqual([slowSyncCount, ...syncDurations.counts], [3, 3, 0])
  assert.equal(hosted.groups.length, 2)
})

it('never lowers a sum when a replica omits or restarts a counter', () => {
  const hosted = new HostedFigures()
  hosted.reported(0, figures({ hits: 100 }))
  const sums = [{ hits: 7 }, {}, { hits: 8 }, { hits: 2 }].map((counters) => {
    hosted.reported(1, figures(counters as Record<string, number>))
    return hosted.total.counters['hits']
  })
  assert.deepEqual(sums, [107, 107, 108, 110])
})
