/**
 * What a group's endpoint keeps for as long as its replica's tree changes only by transactions. That may span several terms.
 *
 * 1. Between terms the tree may hold transactions that are not committed. The lanes and the journal follow them, but no query runs.
 */
import type { Clock } from '@quorate/consensus/engine/peer-link'
import type { GroupService } from '@quorate/replica/group/group-service'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import { stampedAt } from '@quorate/replica/change-streams/serving/stamp'
import { ImageQueries } from '../backup/image-queries.ts'
import { type CopyRecord, isServed } from '../model/records.ts'
import { UnitFinder } from '../model/unit-finder.ts'
import type { UnitPatterns } from '../model/unit-patterns.ts'
import { unitOfCopyKey } from '../rules/control-keys.ts'
import { changeQueries } from './changes/change-queries.ts'
import { ChangedUnits } from './changes/changed-units.ts'
import { EventJournal, type JournalLimits } from './event-journal.ts'
import { Handovers } from './handovers.ts'
import { LaneTable } from './lane-table.ts'
import { CopyQueries } from './queries/copy-queries.ts'
import { extensionQueries } from './queries/extension-queries.ts'
import { lockQueries } from './queries/lock-queries.ts'
import type { AnyQueries } from './queries/query-table.ts'
import { unitQueries } from './queries/unit-queries.ts'
import type { WriteCounts } from './queries/write-counts.ts'
import type { LaneHost } from './served-lane.ts'
import { ServedUnits } from './served-units.ts'

export interface ServedGroupParts extends Omit<LaneHost, 'units' | 'laneEnded' | 'readAdmitted'> {
  readonly isRoot: boolean
  readonly patterns: UnitPatterns
  readonly service: GroupService
  readonly options: ReplicaOptions
  readonly clock: Clock
  readonly writes: WriteCounts
  readonly journalLimits: JournalLimits
}

interface TermQueries {
  readonly copies: CopyQueries
  readonly images: ImageQueries
  readonly table: AnyQueries
}

const pageBytesMax = 256 * 1_024

export class ServedGroup {
  readonly service: GroupService
  readonly lanes: LaneTable
  readonly handovers: Handovers
  readonly #parts: ServedGroupParts
  readonly #units: ServedUnits
  readonly #journal: EventJournal
  readonly #changed: ChangedUnits
  #term: TermQueries | undefined
  readonly #stopCounting: () => void
  readonly #stopListening: () => void
  /** The entries that the transaction being applied has changed, with their previous values. */
  readonly #changes: (readonly [key: string, before: unknown])[] = []

  constructor(parts: ServedGroupParts) {
    const { service, options, writes } = parts
    const { tree } = service
    const units = new ServedUnits({ ...parts, tree })
    this.service = service
    this.#parts = parts
    this.#units = units
    const readAdmitted: LaneHost['readAdmitted'] = (lane, type, reader) =>
      this.handovers.readAdmitted(lane, type, reader)
    this.lanes = new LaneTable({ ...parts, units, readAdmitted }, service)
    this.#journal = new EventJournal(units, parts.journalLimits)
    this.handovers = new Handovers({
      service,
      units,
      options,
      lanes: this.lanes,
      journal: this.#journal,
    })
    const finder = new UnitFinder(parts.patterns)
    this.#changed = new ChangedUnits(units, {
      later: (run) => parts.later(run),
      position: () => stampedAt(parts.replica.changeJournal!),
    })
    this.#stopCounting = tree.observePaths((bytes, start, end) => {
      const unit = finder.unitOf(bytes, start, end)
      writes.add(unit)
      this.#changed.touch(unit)
    })
    this.#stopListening = tree.control.listen((key, _value, before) => {
      if (unitOfCopyKey(key) !== undefined) units.invalidate()
      this.#changes.push([key, before])
    })
  }

  /** Undefined between terms. */
  get queries(): AnyQueries | undefined {
    return this.#term?.table
  }

  get isHeld(): boolean {
    return this.#term === undefined
  }

  termStarted(): void {
    const { service, options, clock, writes, replica } = this.#parts
    const units = this.#units
    const copies = new CopyQueries(
      units,
      this.#changed,
      clock,
      Math.min(pageBytesMax, options.juteMaxBuffer / 2),
    )
    const images = new ImageQueries(service, clock)
    const { changes } = service
    const journal = replica.changeJournal
    const table: AnyQueries = {
      ...unitQueries(units, writes),
      ...lockQueries(service.tree, clock, () => this.queries === table),
      ...extensionQueries(units, options),
      ...copies.table,
      ...images.table,
      ...(changes &&
        journal && {
          ...changeQueries({ units, options, service, changes, journal }),
          ...this.#changed.table,
        }),
    }
    this.#term = { copies, images, table }
  }

  termEnded(): void {
    this.#term?.copies.close()
    this.#term?.images.close()
    this.#changed.termEnded()
    this.#term = undefined
  }

  applied(): void {
    this.#changed.applied()
    if (this.#changes.length === 0) return
    for (const [key, before] of this.#changes.splice(0)) {
      const unit = unitOfCopyKey(key)
      if (unit === undefined) this.lanes.recordChanged(key)
      else {
        const copy = before as CopyRecord | undefined
        const wasServed = copy === undefined ? this.#units.isRoot : isServed(copy.state)
        if (!wasServed || !this.#units.has(unit)) this.#changed.moved(unit)
        this.#term?.copies.copyChanged(unit)
        this.handovers.copyChanged(unit, copy, this.#parts.clock.nowMs)
      }
    }
  }

  /** Forgets what has been kept for long enough. */
  expire(): void {
    this.#journal.expire(this.#parts.clock.nowMs)
    this.#term?.copies.expire()
    this.#changed.ticked()
  }

  close(): void {
    this.#stopListening()
    this.#stopCounting()
    this.#journal.expire(Infinity)
    this.termEnded()
  }
}
