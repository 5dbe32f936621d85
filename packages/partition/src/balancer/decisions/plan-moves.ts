/**
 * Plans the moves that even out one measure of load.
 *
 * 1. A plan begins only if a group is outside the wide band around the mean, and goes on until the groups are inside the narrow band.
 * 2. Every group that a plan changes ends clearly below the previous load of the group that it relieves, or only loses load. Noise
 *    therefore cannot make a unit move back.
 * 3. Writes come first: a plan for sizes never makes the writes less even. With a steady load, a finite number of plans leads to none.
 */
import type { GroupId } from '../../model/records.ts'
import type { UnitMove } from './step.ts'
import type { Load, LoadedGroup, UnitView } from './view.ts'

export type Measure = keyof Load

/** Multiples of the mean load. */
interface Band {
  readonly low: number
  readonly high: number
}

export const wideBand: Band = { low: 0.5, high: 1.4 }
const narrowBand: Band = { low: 0.75, high: 1.15 }
/** Sizes are balanced only within this band of writes, which leaves room for noise. */
const guardedBand: Band = { low: 0.6, high: 1.3 }
/** A group that receives a unit stays below this share of the load that the unit's group had. */
const targetShareMax = 0.9
/** A group is left alone if less than this share of its load can move. */
const movableShareMin = 0.02
const planLengthMax = 32

interface Bin {
  readonly id: GroupId
  load: number
  writes: number
  /** The units that may move, largest first. */
  units: readonly UnitView[]
  /** The load of the units that are too small to be listed. */
  readonly unlisted: number
}

export interface PlanOptions {
  readonly measure: Measure
  /** A group with less load is not relieved. */
  readonly loadMin: number
  readonly guardsWrites: boolean
}

export function planMoves(groups: readonly LoadedGroup[], options: PlanOptions): UnitMove[] {
  const plan = new Plan(groups, options)
  if (plan.extend(wideBand)) while (plan.extend(narrowBand));
  return plan.moves
}

export function totalOf(loads: readonly Load[], measure: Measure): number {
  return loads.reduce((sum, load) => sum + load[measure], 0)
}

class Plan {
  readonly moves: UnitMove[] = []
  readonly #options: PlanOptions
  readonly #mean: number
  readonly #meanWrites: number
  readonly #bins: readonly Bin[]

  constructor(groups: readonly LoadedGroup[], options: PlanOptions) {
    const { measure } = options
    this.#options = options
    this.#mean = totalOf(groups, measure) / groups.length
    this.#meanWrites = totalOf(groups, 'writesPerSecond') / groups.length
    this.#bins = groups.map((group) => ({
      id: group.id,
      load: group[measure],
      writes: group.writesPerSecond,
      unlisted: group[measure] - totalOf(group.units, measure),
      units: group.units
        .filter((unit) => !unit.isCoolingDown && unit[measure] > 0)
        .toSorted((a, b) => b[measure] - a[measure]),
    }))
  }

  /** Relieves one group if a group is outside the band. @returns false if nothing was added to the plan */
  extend(band: Band): boolean {
    if (this.moves.length >= planLengthMax) return false
    const byLoad = this.#bins.toSorted((a, b) => b.load - a.load || a.id - b.id)
    const targets = byLoad.toReversed()
    for (const source of byLoad) {
      if (source.load <= this.#mean || source.load < this.#options.loadMin) return false
      const isHot = source.load > band.high * this.#mean
      const takers = targets.filter(({ load }) => load < (isHot ? 1 : band.low) * this.#mean)
      if (takers.some((target) => this.#moveOne(source, target))) return true
      if (isHot && band === wideBand && takers.some((target) => this.#exchange(source, target)))
        return true
    }
    return false
  }

  /** Moves the unit that leaves the two groups closest to each other. */
  #moveOne(source: Bin, target: Bin): boolean {
    const room = targetShareMax * source.load - target.load
    const fitting = source.units.filter(
      (unit) => this.#loadOf(unit) <= room && this.#keepsWritesEven(unit, source, target),
    )
    const movable = totalOf(fitting, this.#options.measure) + source.unlisted
    if (fitting.length === 0 || movable < movableShareMin * source.load) return false
    // No group should be filled above the mean for the sake of one that is far above it.
    const ideal = Math.min((source.load - target.load) / 2, this.#mean - target.load)
    const distance = (unit: UnitView): number => Math.abs(this.#loadOf(unit) - ideal)
    const best = fitting.reduce((a, b) => (distance(b) < distance(a) ? b : a))
    this.#move(best, source, target)
    return true
  }

  /** Moves a unit that fits nowhere, and makes room for it by moving the target's smaller units to any group. */
  #exchange(source: Bin, target: Bin): boolean {
    const ceiling = targetShareMax * source.load
    const unit = source.units.findLast((each) => this.#loadOf(each) >= source.load - ceiling)
    if (unit === undefined || this.#options.guardsWrites) return false
    const saved = this.#bins.map((bin) => ({ ...bin }))
    const length = this.moves.length
    this.#move(unit, source, target)
    for (const evicted of target.units) {
      if (target.load <= ceiling || this.moves.length >= planLengthMax) break
      const coldest = this.#bins.reduce((a, b) => (b.load < a.load ? b : a))
      if (coldest.load + this.#loadOf(evicted) <= ceiling) this.#move(evicted, target, coldest)
    }
    if (target.load <= ceiling) return true
    this.#bins.forEach((bin, index) => Object.assign(bin, saved[index]))
    this.moves.length = length
    return false
  }

  #keepsWritesEven({ writesPerSecond }: UnitView, source: Bin, target: Bin): boolean {
    if (!this.#options.guardsWrites || writesPerSecond === 0) return true
    return (
      source.writes - writesPerSecond >= guardedBand.low * this.#meanWrites &&
      target.writes + writesPerSecond <= guardedBand.high * this.#meanWrites
    )
  }

  /** A unit moves at most once in a plan, so it does not join the target's list. */
  #move(unit: UnitView, source: Bin, target: Bin): void {
    source.units = source.units.filter((each) => each !== unit)
    source.load -= this.#loadOf(unit)
    target.load += this.#loadOf(unit)
    source.writes -= unit.writesPerSecond
    target.writes += unit.writesPerSecond
    this.moves.push({ unit: unit.unit, from: source.id, to: target.id })
  }

  #loadOf(unit: UnitView): number {
    return unit[this.#options.measure]
  }
}
