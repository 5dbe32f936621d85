/**
 * Notes which units change, for the gateways that have waiting streams and for the units' next moves.
 *
 * 1. Every change after an answer to a gateway is covered by a later answer with the same ID.
 */
import type { JournalPosition } from '@quorate/replica/change-journal/chunk'
import type { Outcome } from '../../model/commands.ts'
import type { StatZxid } from '../../model/records.ts'
import { type QueryTable, succeeded } from '../queries/query-table.ts'
import type { ServedUnits } from '../served-units.ts'

/** With more changed units, the answer names none. */
const unitCountMax = 1_024
/** A gateway that asks after it has been forgotten is told that anything may have changed. */
const subscriberCountMax = 1_024
const idleTicksMax = 10

interface Subscriber {
  /** Undefined if anything may have changed. */
  units: Set<string> | undefined
  answer: ((outcome: Outcome<'awaitChanges'>) => void) | undefined
  idleTicks: number
}

export interface ChangedUnitsParts {
  /** Runs at the end of the event-loop iteration. */
  later(run: () => void): void
  position(): JournalPosition
}

export class ChangedUnits {
  readonly table: QueryTable<'awaitChanges'> = {
    awaitChanges: { takes: { id: 'string' }, run: ({ id }, answer) => this.#await(id, answer) },
  }
  readonly #units: ServedUnits
  readonly #parts: ChangedUnitsParts
  readonly #subscribersById = new Map<string, Subscriber>()
  /** Only for the units that a data group serves. The root group is never removed, so no stream needs these from it. */
  readonly #changedAtByUnit = new Map<string, StatZxid>()
  readonly #startedAt: StatZxid
  /** The units of the transaction being applied are the first `#touchedCount`. */
  readonly #touched: string[] = []
  #touchedCount = 0
  #isAnswerDue = false

  constructor(units: ServedUnits, parts: ChangedUnitsParts) {
    this.#units = units
    this.#parts = parts
    this.#startedAt = units.tree.position
  }

  /** The unit has neither changed nor arrived after this position. */
  changedAt(unit: string): StatZxid {
    const { isRoot, tree } = this.#units
    return isRoot ? tree.position : (this.#changedAtByUnit.get(unit) ?? this.#startedAt)
  }

  /** The transaction being applied changes the unit, or a path outside the units. */
  touch(unit = ''): void {
    const count = this.#touchedCount
    if (count === 0 || this.#touched[count - 1] !== unit) this.#touched[this.#touchedCount++] = unit
  }

  /** The transaction that has just been applied is a step of the unit's arrival or departure. */
  moved(unit: string): void {
    this.#notify(unit)
    if (!this.#units.isRoot && this.#units.has(unit))
      this.#changedAtByUnit.set(unit, this.#units.tree.position)
    else this.#changedAtByUnit.delete(unit)
  }

  applied(): void {
    const { isRoot, tree } = this.#units
    for (let at = 0; at < this.#touchedCount; at++) {
      const unit = this.#touched[at]!
      if (!isRoot) this.#changedAtByUnit.set(unit, tree.position)
      if (this.#subscribersById.size > 0) this.#notify(unit)
    }
    this.#touchedCount = 0
  }

  ticked(): void {
    for (const [id, subscriber] of this.#subscribersById) {
      if (++subscriber.idleTicks < idleTicksMax) continue
      if (subscriber.answer === undefined) this.#subscribersById.delete(id)
      else this.#answer(subscriber)
    }
  }

  /** The calls in flight have been refused. */
  termEnded(): void {
    this.#subscribersById.clear()
  }

  #await(id: string, answer: Subscriber['answer']): undefined {
    const subscriber = this.#subscribersById.get(id) ?? { units: undefined, answer, idleTicks: 0 }
    if (this.#subscribersById.size < subscriberCountMax) this.#subscribersById.set(id, subscriber)
    subscriber.answer = answer
    if (subscriber.units?.size !== 0) this.#answer(subscriber)
  }

  #notify(unit: string): void {
    for (const subscriber of this.#subscribersById.values()) {
      if ((subscriber.units?.add(unit).size ?? 0) > unitCountMax) subscriber.units = undefined
      if (subscriber.answer === undefined || this.#isAnswerDue) continue
      this.#isAnswerDue = true
      this.#parts.later(() => {
        this.#isAnswerDue = false
        for (const each of this.#subscribersById.values())
          if (each.units?.size !== 0) this.#answer(each)
      })
    }
  }

  #answer(subscriber: Subscriber): void {
    const { units, answer } = subscriber
    if (answer === undefined) return
    subscriber.units = new Set()
    subscriber.answer = undefined
    subscriber.idleTicks = 0
    const position = { ...this.#parts.position(), index: 0 }
    answer(succeeded({ position, ...(units && { units: [...units] }) }))
  }
}
