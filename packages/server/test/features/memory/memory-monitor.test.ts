import assert from 'node:assert/strict'
import { it, type TestContext } from 'node:test'
import { memoryBudgetOf } from '../../../src/memory/memory-budget.ts'
import { MemoryMonitor } from '../../../src/features/memory/memory-monitor.ts'
import { SharedPressure } from '../../../src/memory/shared-pressure.ts'
import { standaloneConfig } from '../../server-fixture.ts'
import { budgetBytes, FakeGauge } from '../../memory/fake-gauge.ts'

const config = { memoryBytesMax: budgetBytes, juteMaxBuffer: 1_024 }
const pressureOf = (slots?: Uint32Array) => new SharedPressure(memoryBudgetOf(config), slots)

function monitored(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const gauge = new FakeGauge()
  const codes = [] as string[]
  const monitor = new MemoryMonitor({
    config,
    gauge,
    pressure: pressureOf(),
    log: { write: ({ code }) => void codes.push(code) },
  })
  monitor.start()
  const levelAfter = async (change: Partial<FakeGauge>): Promise<string> => {
    Object.assign(gauge, change)
    for (let i = 0; i < 50; i++) await Promise.resolve(t.mock.timers.tick(20))
    return monitor.pressure.level
  }
  return { gauge, codes, monitor, levelAfter }
}

for (const measure of ['live', 'heap'])
  it(`warns, refuses and recovers without flapping as ${measure} memory changes`, async (t) => {
    const { levelAfter, codes } = monitored(t)
    const levels = []
    for (const percent of [79, 81, 89, 91, 89, 87, 76, 74])
      levels.push(await levelAfter({ [measure]: percent }))
    assert.equal(levels.join(' '), 'ok low low full full low low ok')
    assert.deepEqual(codes.slice(0, 3), ['MEMORY_LOW', 'MEMORY_FULL', 'MEMORY_RECOVERED'])
  })

it('reclaims only near the budget, and does not mistake free memory for load', async (t) => {
  const { levelAfter, gauge, codes } = monitored(t)
  await levelAfter({ garbage: 5 })
  assert.equal(gauge.reclaimCount, 0)
  await levelAfter({ garbage: 23 })
  await levelAfter({ live: 20, doubtful: 79 })
  assert.deepEqual(codes, [])
  assert.equal(await levelAfter({ live: 92, doubtful: 0 }), 'full')
  assert.equal(await levelAfter({ live: 10, garbage: 82 }), 'ok')
})

it('keeps up to 128 MiB, and at least a tenth of the budget, for the remedies', async (t) => {
  const { monitor, levelAfter } = monitored(t)
  for (const [budget, load] of [
    [256, 192],
    [384, 256],
    [1_024, 896],
    [4_000, 3_600],
  ]) {
    monitor.pressure.budget = memoryBudgetOf({ ...config, memoryBytesMax: budget * 2 ** 20 })
    const live = (100 * load * 2 ** 20) / budgetBytes
    assert.equal(await levelAfter({ live: 0.96 * live }), 'low')
    assert.equal(await levelAfter({ live: 1.01 * live }), 'full')
  }
})

it('stops for a collection only deep in the headroom, and again only after growth', async (t) => {
  const { gauge, levelAfter } = monitored(t)
  const collect = t.mock.fn()
  Object.assign(gauge, { collect })
  const counts = []
  for (const live of [93, 94, 94, 96]) {
    await levelAfter({ live })
    counts.push(collect.mock.callCount())
  }
  assert.deepEqual(counts, [0, 1, 1, 2])
})

it('shrinks the check of a backup only as the memory fills', async (t) => {
  const { monitor, levelAfter } = monitored(t)
  monitor.pressure.budget = memoryBudgetOf({ ...config, memoryBytesMax: 2 ** 30 })
  const sizes = []
  for (const used of [60, 696, 900]) {
    await levelAfter({ live: (100 * used * 2 ** 20) / budgetBytes })
    sizes.push(Math.round(monitor.structureBytes / 2 ** 20))
  }
  assert.deepEqual(sizes, [256, 100, 16])
})

it("is full while a group's heap is full, until the group stops", (t) => {
  const { pressure } = monitored(t).monitor
  const gauge = Object.assign(new FakeGauge(), { heap: 99 })
  const group = new MemoryMonitor({
    config,
    gauge,
    pressure: pressureOf(pressure.slots),
    isGroup: true,
    log: { write() {} },
  })
  group.start()
  assert.equal(pressure.level, 'full')
  group.stop()
  assert.equal(pressure.level, 'ok')
})

it("frees a group's garbage when the process nears the budget", (t) => {
  const { pressure } = monitored(t).monitor
  const gauge = Object.assign(new FakeGauge(), { garbage: 29 })
  const group = new MemoryMonitor({
    config,
    gauge,
    pressure: pressureOf(pressure.slots),
    isGroup: true,
    log: { write() {} },
  })
  group.start()
  assert.deepEqual([gauge.garbage, pressure.level], [0, 'ok'])
})

it('counts the child process of scheduled backups before it runs', () => {
  for (const [place, mebibytes] of Object.entries({ '/backups': 32, 's3://backups': 64 })) {
    const backup = standaloneConfig('data', `quorate.backup.dir=${place}`).backup!
    const gauge = new FakeGauge()
    const monitor = new MemoryMonitor({
      config: { ...config, backup },
      gauge,
      pressure: pressureOf(),
      log: { write() {} },
    })
    monitor.start()
    monitor.stop()
    assert.equal(monitor.usedBytes - gauge.read().residentBytes, mebibytes * 2 ** 20)
  }
})
