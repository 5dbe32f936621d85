/** Runs the recorded moves, and cleans up after abandoned ones. Each kind of move has its own limit, so that no kind can keep another waiting. */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { type GroupId, type Move, rootGroup } from '../../model/records.ts'
import { type ControlParts, defaultRetry } from '../control-parts.ts'
import { Mover } from './mover.ts'

/**
 * - `urgent`: a client may be waiting, because the unit is frozen or is being recalled for a delete.
 * - `placement`: the unit leaves the root group. Most of these are new and small.
 */
type Kind = 'urgent' | 'placement' | 'other'

const runningMaxByKind: Readonly<Record<Kind, number>> = { urgent: 128, placement: 32, other: 8 }
const retryMs = 500
const sweepIntervalMs = 5_000

export class MoveQueue {
  readonly #parts: ControlParts
  /** Each set is in order of arrival. */
  readonly #waitingByKind = {
    urgent: new Set<string>(),
    placement: new Set<string>(),
    other: new Set<string>(),
  }
  readonly #runningCountByKind = { urgent: 0, placement: 0, other: 0 }
  /** The units that are running or waiting for a retry. */
  readonly #taken = new Set<string>()
  /** The units whose delay has been logged. */
  readonly #delayed = new Set<string>()

  constructor(parts: ControlParts) {
    this.#parts = parts
  }

  unitChanged(unit: string): void {
    const move = this.#moveOf(unit)
    if (move === undefined) this.#delayed.delete(unit)
    else if (!this.#taken.has(unit)) this.#waitingByKind[kindOf(move)].add(unit)
  }

  /** Starts what can be started. */
  poll(): void {
    for (const kind of ['urgent', 'placement', 'other'] as const) {
      const waiting = this.#waitingByKind[kind]
      for (const unit of waiting) {
        if (this.#runningCountByKind[kind] >= runningMaxByKind[kind]) break
        waiting.delete(unit)
        if (!this.#taken.has(unit) && this.#moveOf(unit) !== undefined) void this.#run(unit, kind)
      }
    }
  }

  async #run(unit: string, kind: Kind): Promise<void> {
    assertInvariant(!this.#taken.has(unit), 'a unit has one mover at a time', unit)
    this.#taken.add(unit)
    this.#runningCountByKind[kind]++
    const mover = new Mover(this.#parts, unit)
    const hasEnded = await mover.run()
    this.#runningCountByKind[kind]--
    if (!hasEnded) {
      this.#reportDelay(unit, mover.lastFailure)
      this.poll()
      await this.#parts.caller.sleep(retryMs)
    }
    this.#taken.delete(unit)
    this.unitChanged(unit)
    this.poll()
  }

  #reportDelay(unit: string, failure: string): void {
    if (this.#delayed.has(unit)) return
    this.#delayed.add(unit)
    this.#parts.environment.report({
      level: 'warn',
      code: 'UNIT_MOVE_DELAYED',
      message: `The move of ${JSON.stringify(unit)} cannot end yet, and is being retried. ${failure}`,
      fields: { unit },
    })
  }

  #moveOf(unit: string): Move | undefined {
    return this.#parts.placement.units.get(unit)?.move
  }
}

function kindOf({ from, to, phase, restMs = 0, mayBeFrozen }: Move): Kind {
  if (phase !== 'copying' || mayBeFrozen === true || (to === rootGroup && restMs > 0))
    return 'urgent'
  return from === rootGroup ? 'placement' : 'other'
}

/** Deletes the copies that abandoned moves have left in groups that were unavailable at the time. */
export async function sweepLeftoverCopies(parts: ControlParts): Promise<never> {
  const { caller, placement, probes } = parts
  for (;;) {
    await caller.sleep(sweepIntervalMs)
    const available = placement.groups.map(({ id }) => id).filter((id) => probes.isAvailable(id))
    await Promise.all([rootGroup, ...available].map((group) => sweep(parts, group)))
  }
}

async function sweep({ caller, placement }: ControlParts, group: GroupId): Promise<void> {
  const listed = await caller.call(group, 'incomingCopies', {}, defaultRetry)
  if (!listed.ok) return
  for (const copy of listed.value.copies) {
    // A deposed leader may not know the move yet. Any placement from after the attempt shows it until the move has finished.
    if (placement.zxid < copy.attempt || placement.units.get(copy.unit)?.move?.to === group)
      continue
    let purged
    do purged = await caller.call(group, 'purge', copy, defaultRetry)
    while (purged.ok && !purged.value.isDone)
  }
}
