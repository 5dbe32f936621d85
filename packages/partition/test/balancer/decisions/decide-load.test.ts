import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decideLoad, demandOf } from '../../../src/balancer/decisions/decide-load.ts'
import { type Measure, totalOf } from '../../../src/balancer/decisions/plan-moves.ts'
import type { LoadStep } from '../../../src/balancer/decisions/step.ts'
import type { LoadedGroup, UnitView } from '../../../src/balancer/decisions/view.ts'

const policy = { groupsMax: 8, groupWritesPerSecond: 1_000, groupNodeCount: 10_000 }
const runs = { seed: 26, numRuns: 300 }

function unit(
  name: string,
  writesPerSecond: number,
  nodeCount = 1,
  isCoolingDown = false,
): UnitView {
  return { unit: `/t/${name}`, writesPerSecond, nodeCount, isCoolingDown }
}

function group(id: number, units: readonly UnitView[]): LoadedGroup {
  const writesPerSecond = totalOf(units, 'writesPerSecond')
  const nodeCount = totalOf(units, 'nodeCount')
  return { id, units, writesPerSecond, nodeCount }
}

/** Groups from the write rates of their units. */
function groupsOf(...rates: readonly (readonly number[])[]): LoadedGroup[] {
  return rates.map((each, i) =>
    group(
      i + 1,
      each.map((rate, j) => unit(`${i + 1}-${j}`, rate)),
    ),
  )
}

function decide(
  groups: readonly LoadedGroup[],
  peakDemand = Infinity,
  groupsMax = policy.groupsMax,
) {
  return decideLoad({ groups, peakDemand, sustainedDemand: Infinity }, { ...policy, groupsMax })
}

function after(groups: readonly LoadedGroup[], step: LoadStep): LoadedGroup[] {
  if (step.action === 'add-group') return [...groups, group(groups.at(-1)!.id + 1, [])]
  if (step.action === 'retire-group') {
    const { units } = groups.find(({ id }) => id === step.group)!
    const rest = groups.filter(({ id }) => id !== step.group)
    return rest.map((each, i) => (i === 0 ? group(each.id, [...each.units, ...units]) : each))
  }
  const all = groups.flatMap(({ id, units }) => units.map((each) => ({ each, id })))
  for (const { unit: name, from, to } of step.moves) {
    const entry = all.find(({ each }) => each.unit === name)!
    assert.equal(entry.id, from)
    assert.equal(entry.each.isCoolingDown, false)
    entry.id = to
  }
  return groups.map(({ id }) =>
    group(
      id,
      all.filter((entry) => entry.id === id).map(({ each }) => each),
    ),
  )
}

/** Carries out steps until there is none. With `isFixed`, the number of groups stays. */
function settled(start: readonly LoadedGroup[], isFixed: boolean): readonly LoadedGroup[] {
  let groups = start
  for (let count = 0; count < 100; count++) {
    const step = isFixed ? decide(groups, Infinity, groups.length) : decide(groups, 0)
    if (step === undefined || step.action === 'wait') return groups
    groups = after(groups, step)
  }
  return assert.fail('the balancer does not settle')
}

function skewOf(groups: readonly LoadedGroup[], measure: Measure = 'writesPerSecond'): number {
  return (
    (Math.max(...groups.map((each) => each[measure])) * groups.length) / totalOf(groups, measure)
  )
}

/** The placement of the greedy "longest first" rule, which may move every unit. */
function repacked(groups: readonly LoadedGroup[]): LoadedGroup[] {
  const packed = groups.map(({ id }) => group(id, []))
  const all = groups.flatMap(({ units }) => units)
  for (const each of all.toSorted((a, b) => b.writesPerSecond - a.writesPerSecond)) {
    packed.sort((a, b) => a.writesPerSecond - b.writesPerSecond)
    packed[0] = group(packed[0].id, [...packed[0].units, each])
  }
  return packed
}

const anyGroups = fc
  .record({
    count: fc.integer({ min: 1, max: 8 }),
    units: fc.array(
      fc.record({
        place: fc.oneof(fc.constant(0), fc.nat(7)),
        rate: fc.oneof(fc.nat(20), fc.nat(300), fc.nat(1_500)),
        nodeCount: fc.oneof(fc.integer({ min: 1, max: 50 }), fc.integer({ min: 1, max: 6_000 })),
      }),
      { minLength: 1, maxLength: 60, size: 'max' },
    ),
  })
  .map(({ count, units }) =>
    Array.from({ length: count }, (_, i) =>
      group(
        i + 1,
        units.flatMap(({ place, rate, nodeCount }, j) =>
          place % count === i ? [unit(`${j}`, rate, nodeCount)] : [],
        ),
      ),
    ),
  )

test('a group is added when the writes or the znodes exceed the capacity', () => {
  assert.equal(decide(groupsOf([500, 500])), undefined)
  assert.deepEqual(decide(groupsOf([700, 500])), {
    action: 'add-group',
    reason: 'The only group has 1,200 writes/s, and the limit is 1,000.',
  })
  assert.match(
    decide([group(1, [unit('a', 0, 6_000), unit('b', 0, 6_000)])])!.reason,
    /12,000 znodes/,
  )
})

test('a burst adds no group', () => {
  const view = { groups: groupsOf([700, 500]), peakDemand: Infinity, sustainedDemand: 0.9 }
  assert.equal(decideLoad(view, policy), undefined)
})

test('one hot unit adds no group, and is reported', () => {
  const step = decide(groupsOf([9_000.1]))
  assert.equal(step?.action, 'wait')
  assert.match(step.reason, /"\/t\/1-0" alone/)
})

test('the limit of groups is kept, and is reported', () => {
  assert.match(decide(groupsOf([900, 900], [900, 900]), Infinity, 2)!.reason, /limit of 2/)
  assert.equal(decide(groupsOf([1], [1], [1]), Infinity, 2)?.action, 'retire-group')
})

test('a move is explained with its figures', () => {
  assert.deepEqual(decide(groupsOf([400, 500], [100])), {
    action: 'move-units',
    group: 1,
    moves: [{ unit: '/t/1-0', from: 1, to: 2 }],
    reason:
      'Moving "/t/1-0" (400 writes/s) from group 1 to group 2. Group 1 has 900 writes/s, group 2 has 100, and the mean is 500.',
  })
})

test('nothing moves under a light load, or during the cooldown', () => {
  assert.equal(decide(groupsOf([40, 50], [1])), undefined)
  const resting = group(1, [unit('a', 400, 1, true), unit('b', 500, 1, true)])
  assert.equal(decide([resting, group(2, [unit('c', 100)])]), undefined)
})

test('a new group is filled although no group is far above the mean', () => {
  const full = Array.from({ length: 10 }, () => 100)
  const groups = settled(groupsOf(full, full, full, full, []), true)
  assert.ok(groups[4].writesPerSecond >= 600)
})

test('small units make room for a large one that fits nowhere', () => {
  const small = Array.from({ length: 17 }, () => 25)
  const groups = groupsOf([400, 400], small, small, small, small)
  assert.ok(skewOf(groups) > 1.5)
  assert.ok(skewOf(settled(groups, true)) <= 1.5)
})

test('a group retires only after a long time of low demand, and never with a unit in its cooldown', () => {
  const groups = groupsOf([20, 20], [20])
  assert.equal(decide(groups), undefined)
  assert.equal(decide(groups, 0.6), undefined)
  assert.deepEqual(decide(groups, 0.1), {
    action: 'retire-group',
    group: 2,
    reason:
      'It is the smallest, with 1 znode, and the recent peak load would fill the other group to 10%.',
  })
  assert.equal(
    decide(
      [1, 2].map((id) => group(id, [unit(`${id}`, 0, 1, true)])),
      0,
    ),
    undefined,
  )
  assert.equal(decide(groupsOf([]), 0), undefined)
})

test('an empty group retires unless the others are nearly full', () => {
  assert.equal(decide(groupsOf([800], []), 0.8)?.action, 'retire-group')
  assert.equal(decide(groupsOf([950], []), 0.95), undefined)
})

test('any steady load settles, with as many groups as it needs', () => {
  fc.assert(
    fc.property(anyGroups, (start) => {
      const groups = settled(start, false)
      const demand = demandOf(groups, policy)
      assert.ok(groups.length >= Math.min(demand, policy.groupsMax))
      assert.ok(groups.length <= 2 * demand + 1)
    }),
    runs,
  )
})

test('the busiest group ends within 1.5 times the mean if the units can be packed evenly', () => {
  fc.assert(
    fc.property(anyGroups, (start) => {
      fc.pre(
        totalOf(start, 'writesPerSecond') >= 100 * start.length && skewOf(repacked(start)) <= 1.25,
      )
      assert.ok(skewOf(settled(start, true)) <= 1.5)
    }),
    runs,
  )
})

test('sizes are balanced when there are no writes', () => {
  const units = Array.from({ length: 18 }, (_, i) => unit(`${i}`, 0, 1_000))
  assert.ok(skewOf(settled([group(1, units), group(2, [])], true), 'nodeCount') <= 1.2)
})

test('noise of 4% in every rate moves no unit back and forth', () => {
  fc.assert(
    fc.property(
      anyGroups,
      fc.infiniteStream(fc.noBias(fc.integer({ min: 96, max: 104 }))),
      (start, noise) => {
        let groups = settled(start, true)
        const moved: string[] = []
        for (let round = 0; round < 30; round++) {
          const measured = groups.map(({ id, units }) =>
            group(
              id,
              units.map((each) => ({
                ...each,
                writesPerSecond: (each.writesPerSecond * noise.next().value) / 100,
              })),
            ),
          )
          const step = decide(measured, Infinity, groups.length)
          if (step?.action !== 'move-units') continue
          groups = after(groups, step)
          for (const { unit: name, from, to } of step.moves) {
            assert.ok(!moved.includes(`${name} ${to} ${from}`), `${name} moves back`)
            moved.push(`${name} ${from} ${to}`)
          }
        }
      },
    ),
    { ...runs, numRuns: 150 },
  )
})
