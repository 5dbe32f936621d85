/** How evenly the balancer spreads a skewed load, and whether it stops. */
import { setTimeout as elapsed } from 'node:timers/promises'
import { ZooKeeper } from '@quorate/client'
import type { GroupId } from '@quorate/partition'
import { ignoreConnectionLoss } from '../load/writes.ts'
import { sum } from '../runner/medians.ts'
import type { PartitionOperator } from './partition-operator.ts'
import { type Part, unitPaths, withEnsemble } from './plan.ts'

type Placement = ReadonlyMap<string, GroupId>
type Rates = ReadonlyMap<string, number>

const units = unitPaths(24)
const writesPerSecond = 2_000
const settings = ['quorate.partitions.groupWritesPerSecond=600']
const phaseMs = 40_000
const sampleIntervalMs = 250
const writeIntervalMs = 10
const inFlightMax = 20_000

export const balancer: Part = (plan, reporter) =>
  withEnsemble(plan, { units, groups: 'auto', settings }, async (cluster, operator) => {
    const { members } = cluster
    const sessions = new Map(
      units.map((unit, i) => [unit, new ZooKeeper(members[i % members.length]!.address)]),
    )
    const phase = async (name: string, hottestFirst: readonly string[]): Promise<void> => {
      const rates = zipfRates(hottestFirst)
      const [figures] = await Promise.all([observe(operator, rates), write(sessions, rates)])
      reporter(name, 1)('balance', figures)
    }
    try {
      await phase('From one group', units)
      await phase('After the load shifts', fullestGroupFirst(await placementOf(operator)))
    } finally {
      await Promise.all([...sessions.values()].map((zk) => zk.close()))
    }
  })

/** The unit of rank n gets 1/n of the writes of the first. */
function zipfRates(hottestFirst: readonly string[]): Rates {
  const total = sum(hottestFirst.map((_, i) => 1 / (i + 1)))
  return new Map(hottestFirst.map((unit, i) => [unit, writesPerSecond / (i + 1) / total]))
}

function fullestGroupFirst(placement: Placement): readonly string[] {
  return [...Map.groupBy(units, (unit) => placement.get(unit)).values()]
    .toSorted((a, b) => b.length - a.length)
    .flat()
}

async function placementOf(operator: PartitionOperator): Promise<Placement> {
  const page = await operator.ask('units', {})
  return new Map(page.units.map(({ unit, group }) => [unit, group]))
}

async function observe(
  operator: PartitionOperator,
  rates: Rates,
): Promise<Readonly<Record<string, number>>> {
  const startMs = performance.now()
  const before = await skewOf(operator, rates)
  let placement = await placementOf(operator)
  let moveCount = 0
  let lastMoveMs = 0
  while (performance.now() - startMs < phaseMs) {
    await elapsed(sampleIntervalMs)
    const previous = placement
    const current = await placementOf(operator)
    const movedCount = units.filter((unit) => current.get(unit) !== previous.get(unit)).length
    if (movedCount > 0) lastMoveMs = performance.now() - startMs
    moveCount += movedCount
    placement = current
  }
  const after = await skewOf(operator, rates)
  return {
    groupsBefore: before.groupCount,
    skewBefore: before.skew,
    groupsAfter: after.groupCount,
    skewAfter: after.skew,
    moveCount,
    lastMoveSeconds: lastMoveMs / 1_000,
    quietSeconds: (phaseMs - lastMoveMs) / 1_000,
  }
}

/** The writes of the busiest data group as a multiple of the mean, from the rates of the load and not from the balancer's own figures. */
async function skewOf(
  operator: PartitionOperator,
  rates: Rates,
): Promise<{ readonly groupCount: number; readonly skew: number }> {
  const placement = await placementOf(operator)
  const loads = (await operator.ask('overview', {})).groups
    .slice(1)
    .map(({ id }) => units.filter((unit) => placement.get(unit) === id))
    .map((own) => sum(own.map((unit) => rates.get(unit)!)))
  return { groupCount: loads.length, skew: (Math.max(...loads) * loads.length) / writesPerSecond }
}

/** Sends writes at fixed rates, however fast they are answered. */
async function write(sessions: ReadonlyMap<string, ZooKeeper>, rates: Rates): Promise<void> {
  const inFlight = new Set<Promise<unknown>>()
  const sentByUnit = new Map(units.map((unit) => [unit, 0]))
  const failures: unknown[] = []
  const startMs = performance.now()
  for (let spentMs = 0; spentMs < phaseMs; spentMs = performance.now() - startMs) {
    for (const [unit, sentCount] of sentByUnit) {
      const dueCount = Math.floor((rates.get(unit)! * spentMs) / 1_000)
      for (let i = sentCount; i < dueCount; i++) {
        const written: Promise<unknown> = sessions
          .get(unit)!
          .set(unit, 'written')
          // Moving a group's leadership disconnects the clients that have a write in flight there.
          .catch(ignoreConnectionLoss)
          .catch((error: unknown) => failures.push(error))
          .finally(() => inFlight.delete(written))
        inFlight.add(written)
      }
      sentByUnit.set(unit, dueCount)
    }
    if (failures.length > 0) throw new Error('A write failed.', { cause: failures[0] })
    if (inFlight.size > inFlightMax) throw new Error(`${inFlight.size} writes are unanswered.`)
    await elapsed(writeIntervalMs)
  }
  await Promise.all(inFlight)
}
