import { type GroupId, isServed } from '@quorate/partition/model/records'
import type { Checker } from '../../../checkers/checker.ts'
import type { Observation } from '../../../history/observation.ts'
import {
  type CombinedChronicle,
  type Commit,
  describeCommit,
} from '../../model/combined-chronicle.ts'
import { unitOf } from '../../model/units.ts'

/**
 * Each unit (a subtree that moves between replication groups as a whole) is owned by one group.
 *
 * 1. A node changes only in the group where its unit is active. Nodes outside the units change only in the root group.
 * 2. A group starts to serve a unit only if the placement map names it and no other group serves the unit.
 * 3. A group gives a unit up only after the placement map names another one.
 */
export class UnitOwnership implements Checker {
  readonly name = 'unit-ownership'
  readonly reads: Checker['reads'] = ['committing']
  readonly #chronicle: CombinedChronicle

  constructor(chronicle: CombinedChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'committing') return undefined
    const { commit } = observation
    const problem = this.#writeProblem(commit) ?? this.#copyProblem(commit)
    return problem === undefined ? undefined : `${describeCommit(commit)} ${problem}`
  }

  #writeProblem({ group, writes }: Commit): string | undefined {
    for (const { path } of writes) {
      const unit = unitOf(path)
      if (unit === undefined && group !== 0) return `changes ${path}, which is in no unit`
      const state = unit === undefined ? 'active' : this.#chronicle.stateOf(unit, group)
      if (state !== 'active') return `changes ${path} in a copy that is ${state ?? 'absent'}`
    }
    return undefined
  }

  #copyProblem({ group, control }: Commit): string | undefined {
    const chronicle = this.#chronicle
    for (const [unit, record] of control?.copies ?? []) {
      const state = record?.state ?? (group === 0 ? 'active' : undefined)
      if (isServed(state) === isServed(chronicle.stateOf(unit, group))) continue
      const owner = chronicle.ownerOf(unit)
      if (!isServed(state)) {
        if (owner === group) return `gives up ${unit}, which the placement map assigns to it`
        continue
      }
      if (owner !== group) return `activates ${unit}, which belongs to group ${owner}`
      const other = this.#servingGroup(unit)
      if (other !== undefined) return `activates ${unit} while group ${other} serves it`
    }
    return undefined
  }

  #servingGroup(unit: string): GroupId | undefined {
    const groups = [0, ...(this.#chronicle.copies.get(unit)?.keys() ?? [])]
    return groups.find((group) => isServed(this.#chronicle.stateOf(unit, group)))
  }
}
