import assert from 'node:assert/strict'
import { test } from 'node:test'
import { levels, omissions, unexplainedWarnings } from './judgement.ts'

// prettier-ignore
const cases: readonly (readonly [name: string, series: string, isLevel: boolean, at: (minute: number) => number])[] = [
  ['memory that grows only during the warm-up', 'resident', true, (m) => 100 + 5 * Math.min(m, 20)],
  ['memory that grows by 30 MiB an hour', 'resident', false, (m) => 200 + m / 2],
  ['a heap that is collected less often', 'heap', true, (m) => 30 + 10 * (m % (m < 40 ? 1 : 4))],
  ['a leak of 10 MiB an hour beneath garbage', 'heap', false, (m) => 30 + 20 * (m % 2) + m / 6],
  ['a descriptor that only a leader needs', 'other descriptors', true, (m) => (m > 45 ? 41 : 40)],
  ['a descriptor for each restart of a peer', 'other descriptors', false, (m) => 40 + Math.floor(m / 5)],
  ['a thread for each cycle of faults', 'threads', false, (m) => 20 + Math.floor(m / 20)],
  ['a log that is purged', 'dataDir', true, (m) => 500 + 75 * (m % 14)],
  ['a log of which purges leave a quarter', 'dataDir', false, (m) => 500 + 56 * (m % 14) + 19 * m],
  ['latency with spikes', 'median', true, (m) => (m > 40 && m % 3 < 1 ? 900 : 3)],
  ['latency that grows with the uptime', 'median', false, (m) => 1 + m / 5],
  ['a metric that is missing', 'heap', false, () => Number.NaN],
]
for (const [name, series, isLevel, at] of cases)
  test(`${name} ${isLevel ? 'passes' : 'fails'}`, () => {
    const samples = Array.from({ length: 720 }, (_, i) => ({ time: i, [series]: at(i / 12) }))
    assert.equal(levels(samples).find((it) => it.series === series)!.isLevel, isLevel)
  })

const warning = { server: 1, time: 11_000, level: 40, code: 'LEADER_LOST', msg: '' }

test('a warning needs a fault of the right kind at the right time', () => {
  const faults = [
    { kind: 'kill leader', time: 10_000, endTime: 20_000 },
    { kind: 'stop follower', time: 50_000, endTime: 60_000 },
  ] as const
  const changes = [
    { time: 9_999 },
    { time: 26_000 },
    { time: 55_000 },
    { code: 'DISK_LOW' },
    { level: 50 },
  ]
  const unexplained = changes.map((change) => ({ ...warning, ...change }))
  const events = [warning, { ...warning, time: 0, level: 30 }, ...unexplained]
  assert.deepEqual(unexplainedWarnings({ events, faults }), unexplained)
})

test('a run needs snapshots, purges, backups and both roles', () => {
  const codes = ['SNAPSHOT_WRITTEN', 'PURGED', 'BACKUP_SAVED']
  const events = Array.from({ length: 90 }, (_, at) => ({ ...warning, code: codes[at % 3]! }))
  const samples = [0, 1].map((leads) => ({ time: 0, leads }))
  assert.deepEqual(omissions({ events, samples }), [])
  assert.equal(omissions({ events: events.slice(0, 6), samples: samples.slice(1) }).length, 4)
})
