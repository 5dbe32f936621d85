/**
 * Begins the moves that do not depend on load: new units leave the root group, units leave retiring groups, and a unit that gets a
 * quota returns. It also removes the records of deleted units.
 *
 * It looks at a unit when its top node, its quota or its record has changed. It walks all units only at the start of a term and when
 * the set of open groups changes, in slices and after the units that have changed.
 */
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { moveObstacle } from '../../health/ensemble-health.ts'
import { type GroupId, rootGroup, type UnitRecord } from '../../model/records.ts'
import type { UnitPatterns } from '../../model/unit-patterns.ts'
import { findNode, hasQuota, limitedPath, whyUnitStays } from '../../rules/unit-pins.ts'
import { type ControlParts, defaultRetry } from '../control-parts.ts'
import { openGroups } from '../group-keeper.ts'

/** The most moves that have been begun here and are not committed. The walk leaves half of them to changed units. */
const begunMax = 32
const unitsPerPollMax = 1_000
const namesPerPage = 500
const retryMs = 250
const afterAbortMs = 3_000
/** Gateways may still be handing a deleted unit's watches over to the root group, which needs its records. */
const forgetAfterMs = 60_000

export class Placer {
  readonly #parts: ControlParts
  readonly #changed = new Set<string>()
  #walk: Iterator<string | undefined> | undefined
  #walkedGroups: string | undefined
  /** Units to look at again later. */
  readonly #dueAtMsByUnit = new Map<string, number>()
  readonly #forgetAtMsByUnit = new Map<string, number>()
  /** The units for which a command is in flight, or whose move is still copying. */
  readonly #begun = new Set<string>()
  /** Where each unit outside the root group is, or is going. */
  readonly #groupByUnit = new Map<string, GroupId>()
  readonly #unitCountByGroup = new Map<GroupId, number>()
  readonly #wake: () => void

  /** @param wake schedules a call of {@link poll} */
  constructor(parts: ControlParts, wake: () => void) {
    this.#parts = parts
    this.#wake = wake
  }

  /** A client has changed this node of the root group. */
  pathChanged(path: string): void {
    const { patterns } = this.#parts.settings
    const limited = limitedPath(path)
    const unit = patterns.unitOf(limited ?? path)
    if (limited !== undefined && patterns.isAboveUnits(limited)) this.#walkedGroups = undefined
    else if (unit !== undefined && (unit === path || limited !== undefined)) this.#changed.add(unit)
    else return
    this.#wake()
  }

  /** The unit's record has changed. */
  unitChanged(unit: string): void {
    const { placement, environment } = this.#parts
    const record = placement.units.get(unit)
    const move = record?.move
    this.#assign(unit, move?.phase === 'copying' ? move.to : (record?.group ?? rootGroup))
    this.#forgetAtMsByUnit.delete(unit)
    if (move?.phase !== 'copying') this.#begun.delete(unit)
    if (move?.phase === 'aborted')
      this.#dueAtMsByUnit.set(unit, environment.clock.nowMs + afterAbortMs)
    else if (move !== undefined) this.#dueAtMsByUnit.delete(unit)
    else if (!this.#dueAtMsByUnit.has(unit)) this.#changed.add(unit)
  }

  /** Call it regularly. */
  ticked(): void {
    const { nowMs } = this.#parts.environment.clock
    for (const [unit, dueAtMs] of this.#dueAtMsByUnit) {
      if (dueAtMs > nowMs) continue
      this.#dueAtMsByUnit.delete(unit)
      this.#changed.add(unit)
    }
  }

  poll(): void {
    const { placement, probes, settings } = this.#parts
    const open = openGroups(placement)
    // The first group to start would otherwise get all units.
    if (open.some((id) => probes.isStarting(id))) return
    if (this.#walkedGroups !== open.join()) {
      this.#walkedGroups = open.join()
      this.#walk = unitsBelow(placement.tree, settings.patterns)
    }
    const targets = open.filter((id) => probes.isAvailable(id))
    for (let i = 0; i < unitsPerPollMax; i++) {
      const [changed] = this.#changed
      if (changed !== undefined) {
        if (this.#begun.size >= begunMax) return
        this.#changed.delete(changed)
        this.#consider(changed, targets)
        continue
      }
      if (this.#walk === undefined || this.#begun.size >= begunMax / 2) return
      const next = this.#walk.next()
      if (next.done === true) this.#walk = undefined
      else if (next.value !== undefined) this.#consider(next.value, targets)
    }
    this.#wake()
  }

  #consider(unit: string, targets: readonly GroupId[]): void {
    const { placement, settings, environment } = this.#parts
    const { tree } = placement
    const record = placement.units.get(unit)
    if (record?.move !== undefined || this.#begun.has(unit)) return
    const top = findNode(tree, unit)
    if (top === absent) return record && this.#forgetLater(unit, record)
    const from = record?.group ?? rootGroup
    let reason = 'It is new in the root group.'
    if (from === rootGroup) {
      if (settings.groups === 0 || whyUnitStays(tree, unit, tree.ownerKind(top)) !== undefined)
        return
      const restMs = (record?.restUntilMs ?? 0) - environment.wallMs()
      if (restMs > 0) return this.#postpone(unit, restMs)
    } else {
      if (hasQuota(tree, unit)) return this.#begin(unit, rootGroup, 'It has a quota.')
      if (placement.groups.find(({ id }) => id === from)?.isRetiring !== true) return
      reason = `Group ${from} is retiring.`
      if (settings.groups === 0) return this.#begin(unit, rootGroup, reason)
    }
    const isSourceDown = from !== rootGroup && !this.#parts.probes.isAvailable(from)
    if (targets.length === 0 || isSourceDown) return this.#postpone(unit, retryMs)
    const countOf = (group: GroupId): number => this.#unitCountByGroup.get(group) ?? 0
    const emptiest = targets.reduce((best, id) => (countOf(id) < countOf(best) ? id : best))
    // The unit waits for that group. Otherwise the first group to get its replicas would get all units.
    if (moveObstacle(this.#parts, { from, to: emptiest }) !== undefined)
      return this.#postpone(unit, retryMs)
    this.#begin(unit, emptiest, reason)
  }

  #begin(unit: string, to: GroupId, reason: string): void {
    const { caller, placement } = this.#parts
    const ifChangedAt = placement.units.get(unit)?.changedAt ?? 0
    this.#assign(unit, to)
    this.#begun.add(unit)
    const args = { unit, to, reason, restMs: 0, ifChangedAt }
    void caller
      .call(rootGroup, 'beginMove', args, defaultRetry)
      .then(({ ok }) => ok || this.#refused(unit))
  }

  #refused(unit: string): void {
    this.#postpone(unit, retryMs)
    this.unitChanged(unit)
    this.#wake()
  }

  #forgetLater(unit: string, { changedAt }: UnitRecord): void {
    const { caller, environment } = this.#parts
    const { nowMs } = environment.clock
    const forgetAtMs = this.#forgetAtMsByUnit.get(unit) ?? nowMs + forgetAfterMs
    this.#forgetAtMsByUnit.set(unit, forgetAtMs)
    if (nowMs < forgetAtMs) return this.#postpone(unit, forgetAtMs - nowMs)
    this.#begun.add(unit)
    const args = { unit, changedAt }
    void caller
      .call(rootGroup, 'forgetUnit', args, defaultRetry)
      .then(({ ok }) => ok || this.#refused(unit))
  }

  #postpone(unit: string, delayMs: number): void {
    this.#dueAtMsByUnit.set(unit, this.#parts.environment.clock.nowMs + delayMs)
  }

  #assign(unit: string, group: GroupId): void {
    this.#count(this.#groupByUnit.get(unit) ?? rootGroup, -1)
    this.#count(group, 1)
    if (group === rootGroup) this.#groupByUnit.delete(unit)
    else this.#groupByUnit.set(unit, group)
  }

  #count(group: GroupId, change: number): void {
    if (group === rootGroup) return
    const count = (this.#unitCountByGroup.get(group) ?? 0) + change
    if (count === 0) this.#unitCountByGroup.delete(group)
    else this.#unitCountByGroup.set(group, count)
  }
}

/**
 * Lists the top nodes of all units, which the root group has either as the unit itself or as a stub. The tree may change between two
 * steps. Nodes that are not units yield undefined, so that each step is short.
 */
function* unitsBelow(
  tree: Tree,
  patterns: UnitPatterns,
  path = '/',
): Generator<string | undefined> {
  for (let after: Uint8Array | undefined; ;) {
    const node = findNode(tree, path)
    const names = node === absent ? [] : tree.znodes.childNames(node, after, namesPerPage)
    for (const name of names) {
      const child = `${path === '/' ? '' : path}/${utf8Decode(name, 0, name.length)}`
      yield patterns.unitOf(child)
      if (patterns.isAboveUnits(child)) yield* unitsBelow(tree, patterns, child)
    }
    if (names.length < namesPerPage) return
    after = names.at(-1)
  }
}
