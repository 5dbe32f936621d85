import type { Checker } from '../../../checkers/checker.ts'
import type { Observation } from '../../../history/observation.ts'
import { type Commit, describeCommit } from '../../model/combined-chronicle.ts'
import { unitOf } from '../../model/units.ts'

/** The zxids in a subtree's Stats rise with every change, even if it is moved or deleted. Locks use them as fencing tokens. */
export class RisingTokens implements Checker {
  readonly name = 'rising-tokens'
  readonly reads: Checker['reads'] = ['committing']
  readonly #lastByUnit = new Map<string, Commit>()

  observe(observation: Observation): string | undefined {
    if (observation.type !== 'committing') return undefined
    const { commit } = observation
    for (const { path } of commit.writes) {
      const unit = unitOf(path) ?? '/'
      const last = this.#lastByUnit.get(unit)
      this.#lastByUnit.set(unit, commit)
      if (last !== undefined && last !== commit && last.statZxid >= commit.statZxid)
        return `${describeCommit(commit)} gives ${path} the zxid ${commit.statZxid}, after ${describeCommit(last)} used ${last.statZxid} in that unit`
    }
    return undefined
  }
}
