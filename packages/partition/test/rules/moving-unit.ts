/** A root group with two data groups, and the steps of a move as single calls. */
import type { Attempt } from '../../src/model/commands.ts'
import type { GroupId } from '../../src/model/records.ts'
import { stored, unitKey } from '../../src/rules/control-keys.ts'
import { UnitExporter } from '../../src/transfer/unit-exporter.ts'
import { patterns, RuledGroup } from './ruled-group.ts'

export const unit = '/t/a'

export class MovingUnit {
  readonly groups = [0, 1, 2].map((id) => new RuledGroup(id))
  readonly root = this.groups[0]

  constructor() {
    this.root.must('initialise', { patterns: patterns.texts })
    for (const id of [1, 2]) this.root.must('addGroup', { id, founders: [1] })
    this.root.create('/t', unit).open(1, 2)
  }

  get record() {
    return stored(this.root.tree, unitKey(unit))!
  }

  get source(): RuledGroup {
    return this.groups[this.record.move!.from]
  }

  get target(): RuledGroup {
    return this.groups[this.record.move!.to]
  }

  begin(to: GroupId): Attempt {
    this.root.must('beginMove', { unit, to, reason: 'test', restMs: 0 })
    return this.renew()
  }

  renew(): Attempt {
    return { unit, ...this.root.must('renewMove', { unit, attempt: this.record.move!.attempt }) }
  }

  /** Up to the seal. */
  copy(own: Attempt): Attempt {
    while (!this.target.must('stage', own).isStaged) continue
    this.source.must('freeze', own)
    const exporter = new UnitExporter(this.source.tree, unit)
    this.target.must('importPage', { ...own, page: 0 }, exporter.nextPage())
    exporter.close()
    this.target.must('seal', { ...own, pageCount: 1 })
    return own
  }

  /** From the commit. */
  complete(own: Attempt): Attempt {
    const { from, to } = this.record.move!
    this.root.must('commitMove', own)
    const { releasedAt } = this.source.must('release', { ...own, to })
    this.target.must('activate', { ...own, from, releasedAt: releasedAt! })
    while (!this.source.must('purge', own).isDone) continue
    this.root.must('finishMove', own)
    return own
  }

  move(to: GroupId): Attempt {
    return this.complete(this.copy(this.begin(to)))
  }

  attach(session: number, group: GroupId): RuledGroup {
    const args = { session: `0x${session}`, generation: 0 }
    const { ticket } = this.root.must('recordAttachment', { ...args, group })
    this.groups[group].must('attach', { ...args, ticket })
    return this.groups[group]
  }
}
