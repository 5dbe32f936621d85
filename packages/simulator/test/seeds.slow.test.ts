/** The runs that stand in for all runs: fixed seeds, everything at once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { faultKinds } from '../src/faults/fault-counts.ts'
import { reportRun } from '../src/report.ts'
import { faultsByName } from '../src/run-request.ts'
import {
  simulateAsync,
  simulationDefaults,
  type SimulationOptions,
  type SimulationResult,
} from '../src/simulation.ts'

const results: SimulationResult[] = []

async function findsNothing(
  options: Partial<SimulationOptions> & { readonly seed: number },
): Promise<SimulationResult> {
  const result = await simulateAsync(options)
  results.push(result)
  assert.equal(result.violation, undefined, reportRun(result))
  return result
}

// Seed 14 has the writes of ClickHouse Keeper.
for (const seed of [1, 2, 3, 4, 5, 14, 16]) {
  test(`seed ${seed} finds nothing wrong with a server that is alone`, async () => {
    const result = await findsNothing({
      seed,
      topology: { isStandalone: true },
      durationMs: 5_000,
      livenessBoundMs: 4_000,
    })
    assert.ok(result.replyCount > 100 && result.recoveryCount > 1, reportRun(result))
  })
}

for (let seed = 1; seed <= 28; seed++) {
  test(`seed ${seed} finds nothing wrong with an ensemble`, async () => {
    const result = await findsNothing({ seed, durationMs: 12_000 })
    assert.ok(result.replyCount > 100 && result.leaderCount > 1, reportRun(result))
  })
}

test('those ensembles were loaded: 100 operations a simulated second, of ten sessions at least', () => {
  const ensembles = results.filter(({ topology }) => !topology.isStandalone)
  const sum = (of: (result: SimulationResult) => number): number =>
    ensembles.reduce((all, result) => all + of(result), 0)
  const perSecond = sum((it) => it.replyCount) / (sum((it) => it.virtualMs) / 1_000)
  assert.ok(simulationDefaults.clientCount >= 10)
  assert.ok(perSecond >= 100, `${perSecond.toFixed(1)} operations a second`)
})

test('the faults that those seeds can miss find nothing wrong either', async () => {
  const names = ['network.isolate', 'clock.jump-forward', 'clock.jump-back'] as const
  const { faultHits } = await findsNothing({
    seed: 1,
    topology: { voterCount: 3 },
    durationMs: 8_000,
    faults: simulationDefaults.faults.filter(({ name }) => names.some((it) => it === name)),
  })
  for (const name of names) assert.ok(faultHits.get(name)! > 0, name)
})

for (const name of [
  'disk.sync-error',
  'network.forsake-leader',
  'network.one-way',
  'network.rejoin',
  'process.crash-in-recovery',
] as const)
  test(`${name}, which is rare among the other faults, finds nothing wrong alone`, async () => {
    const { faultHits } = await findsNothing({
      seed: 1,
      topology: { voterCount: 3 },
      durationMs: 8_000,
      faults: faultsByName([name]),
    })
    assert.ok(faultHits.get(name)! > 0)
  })

test('every kind of fault had an effect in those runs', () => {
  const missed = faultKinds.filter((kind) =>
    results.every(({ faultHits }) => (faultHits.get(kind) ?? 0) === 0),
  )
  assert.deepEqual(missed, [])
})

test('connections were resumed and released in those runs, and writes were sent again', () => {
  const released = ['timeout', 'history', 'moved'].map((reason) => `released (${reason})`)
  const missed = ['resumed', 'writes resent', ...released].filter((name) =>
    results.every(({ reports }) => (reports.get(`HOLD ${name}`) ?? 0) === 0),
  )
  assert.deepEqual(missed, [])
})

test('streams were resumed, expired, read from disk and served from filled gaps in those runs', () => {
  const items = ['changes', 'listings', 'progress items', 'withheld values', 'history entries']
  const events = [
    'resumptions',
    'expirations',
    'refused forgeries',
    'chunks read from disk',
    'gaps filled',
  ]
  const missed = [...items, ...events].filter((name) =>
    results.every(({ reports }) => (reports.get(`STREAM ${name}`) ?? 0) === 0),
  )
  assert.deepEqual(missed, [])
})

test('each write of ClickHouse Keeper was answered in those runs', () => {
  const types = ['checkNotExists', 'createIfNotExists', 'removeRecursive', 'checkStat', 'tryRemove']
  const missed = types.filter((type) =>
    results.every(({ reports }) => !reports.has(`KEEPER ${type}`)),
  )
  assert.deepEqual(missed, [])
})

test('leaders hand over from slow disks, and members serve without full ones', async () => {
  for (const [fault, code] of [
    ['disk.slow-sync', 'LEADER_DISK_SLOW'],
    ['disk.full', 'SERVING_WITHOUT_DISK'],
  ] as const) {
    const faults = faultsByName([fault])
    const { reports } = await findsNothing({ seed: 1, durationMs: 12_000, faults })
    assert.ok(reports.has(code), code)
  }
})
