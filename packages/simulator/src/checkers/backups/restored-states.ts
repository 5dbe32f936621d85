import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Restored, RestoreRefused } from '../../history/backup-observation.ts'
import type { Observation } from '../../history/observation.ts'
import { isMark } from '../../workload/marks.ts'
import { usPerMs } from '../../world.ts'
import type { Checker } from '../checker.ts'

interface Write {
  readonly sentMs: number
  acknowledgedMs: number
}

interface EnsembleChronicle {
  readonly startMs: number
  readonly inherited: ReadonlySet<string>
  readonly writeByMark: Map<string, Write>
  /** The range of the errors that its servers' clocks have had. */
  behindMs: number
  aheadMs: number
}

/**
 * A restore gives a state that its ensemble had, at the time that the operator asked for. One instance sees all ensembles of a run.
 *
 * 1. The state has every write that its ensemble inherited, and none of another ensemble.
 * 2. It has every write that was acknowledged before the requested or offered time, and none that was sent after the requested time. Wrong
 *    clocks widen both limits by their error.
 * 3. With a write, it has all that were acknowledged before that one was sent. Wrong clocks excuse only the groups of a partitioned tree.
 * 4. Once the archive has caught up after the faults, the latest state has all earlier writes, whatever the clocks say.
 * 5. An offered time is refused only if a clock was wrong, or a fault has deleted a file.
 * 6. The operator must name one history only if a clock was wrong, an ensemble has several, or the tree is empty.
 */
export class RestoredStates implements Checker {
  readonly name = 'restored-states'
  readonly reads: Checker['reads'] = [
    'ensembleStarted',
    'clockStepped',
    'invoked',
    'replied',
    'restored',
    'restoreRefused',
  ]
  readonly #ensembles: EnsembleChronicle[] = []

  observe(observation: Observation, atUs: number): string | undefined {
    if (observation.type === 'ensembleStarted') {
      const { startMs, marks: inherited } = observation
      this.#ensembles.push({ startMs, inherited, writeByMark: new Map(), behindMs: 0, aheadMs: 0 })
    }
    if (observation.type === 'restoreRefused') return this.#refused(observation)
    if (observation.type === 'restored') {
      const problem = this.#restored(observation)
      return problem && `${observation.command} gives a state that ${problem}`
    }
    this.#record(observation, atUs)
    return undefined
  }

  #record(observation: Observation, atUs: number): void {
    const current = this.#ensembles.at(-1)!
    if (observation.type === 'clockStepped') {
      current.behindMs = Math.max(current.behindMs, -observation.errorMs)
      current.aheadMs = Math.max(current.aheadMs, observation.errorMs)
    }
    if (observation.type !== 'invoked' && observation.type !== 'replied') return
    const { operation } = observation
    if (operation?.type !== 'create' || !isMark(operation.path)) return
    const nowMs = current.startMs + atUs / usPerMs
    if (observation.type === 'invoked')
      current.writeByMark.set(operation.path, { sentMs: nowMs, acknowledgedMs: Infinity })
    else if (observation.err === ErrorCode.Ok)
      current.writeByMark.get(operation.path)!.acknowledgedMs = nowMs
  }

  #refused(refusal: RestoreRefused): string | undefined {
    const { ensemble, command, toTimeMs, isDamaged, code, message, ensembles } = refusal
    if (code === 'BACKUP_AMBIGUOUS' && ensembles.length > 1) {
      const hasBegunAnew = new Set(ensembles).size < ensembles.length
      const isEmpty = message.includes('is empty')
      if (hasBegunAnew || isEmpty || this.#ensembles.some(hasWrongClock)) return undefined
    }
    if (code === 'BACKUP_LOG_GAP' && isDamaged) return undefined
    const isTimeUnclear = toTimeMs !== undefined && hasWrongClock(this.#ensembles[ensemble]!)
    if (code === 'BACKUP_POINT_UNREACHABLE' && isTimeUnclear) return undefined
    return `${command} is refused with ${code}: ${message}`
  }

  #restored(restored: Restored): string | undefined {
    const { marks } = restored
    const ensemble = this.#ensembles[restored.ensemble]!
    const { inherited, writeByMark } = ensemble
    for (const mark of inherited) if (!marks.has(mark)) return `lacks the inherited ${mark}`
    for (const mark of marks)
      if (!inherited.has(mark) && !writeByMark.has(mark)) return `has ${mark} of another ensemble`
    const writes = [...writeByMark].map(([mark, write]) => ({ mark, ...write }))
    const included = writes.findLast(({ mark }) => marks.has(mark))
    const [missing] = writes
      .filter(({ mark, acknowledgedMs }) => !marks.has(mark) && acknowledgedMs < Infinity)
      .toSorted((a, b) => a.acknowledgedMs - b.acknowledgedMs)
    const { toTimeMs, offeredMs, calmSinceMs = -Infinity } = restored
    // A timestamp is rounded down to a millisecond.
    if (included !== undefined && included.sentMs >= (toTimeMs ?? Infinity) + 1 + ensemble.behindMs)
      return `has ${included.mark}, which was sent at ${included.sentMs}`
    if (missing === undefined) return undefined
    const dueMs = Math.max((toTimeMs ?? offeredMs) - ensemble.aheadMs, calmSinceMs)
    if (missing.acknowledgedMs <= dueMs)
      return `lacks ${missing.mark}, which was acknowledged at ${missing.acknowledgedMs}, before ${dueMs}`
    const mayBeTorn = restored.state === undefined && hasWrongClock(ensemble)
    if (included === undefined || included.sentMs <= missing.acknowledgedMs || mayBeTorn)
      return undefined
    return `never existed: it has ${included.mark}, but lacks ${missing.mark}, which was acknowledged before that was sent`
  }
}

function hasWrongClock({ behindMs, aheadMs }: EnsembleChronicle): boolean {
  return behindMs > 0 || aheadMs > 0
}
