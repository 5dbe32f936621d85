/**
 * Carries one unit's move from whatever its record shows to its end.
 *
 * 1. It copies only in an attempt that it has begun itself, so no other controller sends commands with that attempt.
 * 2. It thaws the source only after the root group has logged a later attempt, so the frozen attempt can no longer commit.
 * 3. It commits only if source and target have the same digest, and every owner of an ephemeral is open and attached to the target.
 * 4. It freezes the source only while the target is at least as durable.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { moveObstacle } from '../../health/ensemble-health.ts'
import type { Attempt, CallName, Calls, SessionKey } from '../../model/commands.ts'
import { type GroupId, type Move, rootGroup, type StatZxid } from '../../model/records.ts'
import { ownersPerCommandMax } from '../../rules/commands/arguments.ts'
import { type RetryOptions, StepFailed } from '../caller.ts'
import { type ControlParts, defaultRetry } from '../control-parts.ts'
import type { MoveStep } from '../steps.ts'
import { PageStream } from './page-stream.ts'

/** Clients wait while the unit is frozen, so a silent group ends the attempt sooner. */
const whileFrozen = { timeoutMs: 2_000 }
const failuresMax = 12
const backoffMsMax = 1_000
const durabilityPollMs = 100

export class Mover {
  readonly #parts: ControlParts
  readonly #unit: string
  /** Set between two attempts if the target's copy is still good. */
  #kept: { readonly stream: PageStream; readonly closing: readonly SessionKey[] } | undefined
  #failureCount = 0
  #lastFailure = ''
  #mustAbort = false
  #frozenAtMs: number | undefined
  #pauseMs: number | undefined
  #nodeCount: number | undefined
  /** What the source reported in the last attempt that froze it. */
  #lastChange: { readonly attempt: number; readonly at: StatZxid | undefined } | undefined

  constructor(parts: ControlParts, unit: string) {
    this.#parts = parts
    this.#unit = unit
  }

  /** Resolves to false if a step that cannot be given up has failed. Another run continues any move that is still recorded. */
  async run(): Promise<boolean> {
    for (;;) {
      const move = this.#parts.placement.units.get(this.#unit)?.move
      if (move === undefined) return true
      try {
        if (move.phase === 'copying') await this.#attemptOrAbort(move)
        else {
          await (move.phase === 'committed' ? this.#complete(move) : this.#rollBack(move))
          return true
        }
      } catch (error) {
        if (!(error instanceof StepFailed)) throw error
        this.#lastFailure = error.message
        if (move.phase !== 'copying') return false
        if (this.#mustAbort) return error.refusal === 'stale'
        this.#failureCount++
        const isFinal =
          error.refusal === 'invalid' ||
          (error.refusal === 'unavailable' && this.#frozenAtMs === undefined)
        this.#mustAbort = isFinal || this.#failureCount >= failuresMax
      }
    }
  }

  get lastFailure(): string {
    return this.#lastFailure
  }

  async #attemptOrAbort(move: Move): Promise<void> {
    const unit = this.#unit
    const kept = this.#kept
    this.#kept = undefined
    const recorded = { unit, attempt: move.attempt }
    if (this.#mustAbort) {
      kept?.stream.close()
      await this.#step('abort', rootGroup, 'abortMove', recorded)
      return
    }
    const { attempt } = await this.#step('renew', rootGroup, 'renewMove', recorded)
    const own = { unit, attempt }
    this.#frozenAtMs = undefined
    if (move.mayBeFrozen === true) await this.#step('thaw', move.from, 'thaw', own)
    // A sealed copy blocks the close of its ephemerals' owners, so it is unsealed before the wait for them.
    if (kept !== undefined) await this.#unseal(move, own, kept.stream)
    if (this.#failureCount > 0) await this.#backOff(kept?.closing ?? [])
    const stream = kept?.stream ?? (await this.#stage(move, own))
    try {
      await this.#catchUp(move, stream)
      await this.#switchOver(move, own, stream)
    } catch (error) {
      if (!this.#keeps(stream)) stream.close()
      throw error
    }
  }

  /** Copies until the target is nearly current, at a moment when it is durable enough. */
  async #catchUp(move: Move, stream: PageStream): Promise<void> {
    const { caller, environment } = this.#parts
    await stream.catchUp()
    const untilMs = environment.clock.nowMs + defaultRetry.timeoutMs
    for (;;) {
      const obstacle = moveObstacle(this.#parts, move)
      if (obstacle === undefined) return
      if (environment.clock.nowMs >= untilMs) throw new StepFailed('unavailable', obstacle)
      await caller.sleep(durabilityPollMs)
      await stream.catchUp()
    }
  }

  #keeps(stream: PageStream): boolean {
    return this.#kept?.stream === stream
  }

  /** Waits for the sessions that made the last attempt fail, or else for a growing time. */
  async #backOff(closing: readonly SessionKey[]): Promise<void> {
    const { caller, placement, environment } = this.#parts
    if (closing.length === 0)
      return caller.sleep(Math.min(backoffMsMax, 5 * 2 ** this.#failureCount))
    const untilMs = environment.clock.nowMs + 2 * backoffMsMax
    const awaited = new Set(closing)
    const isClosing = (): boolean =>
      [...placement.closingSessions].some((id) => awaited.has(formatSessionId(id)))
    while (isClosing() && environment.clock.nowMs < untilMs) await caller.sleep(20)
  }

  async #unseal(move: Move, own: Attempt, stream: PageStream): Promise<void> {
    await this.#step('unseal', move.to, 'unseal', { ...own, previous: stream.attempt })
    stream.continueIn(own)
  }

  async #stage(move: Move, own: Attempt): Promise<PageStream> {
    while (!(await this.#step('stage', move.to, 'stage', own)).isStaged) continue
    return new PageStream(this.#parts, move, own)
  }

  /** From the freeze to the commit. */
  async #switchOver({ from, to }: Move, own: Attempt, stream: PageStream): Promise<void> {
    const { caller, environment, observer } = this.#parts
    assertInvariant(stream.attempt === own.attempt, 'a mover copies only in its own attempt')
    assertInvariant(this.#frozenAtMs === undefined, 'an attempt freezes its unit once')
    this.#frozenAtMs = environment.clock.nowMs
    const { frozenAt } = await this.#step('freeze', from, 'freeze', own, whileFrozen)
    observer?.('drain', own.unit)
    await stream.drain(frozenAt, whileFrozen)
    await this.#step('seal', to, 'seal', { ...own, pageCount: stream.pageCount }, whileFrozen)
    observer?.('compare', own.unit)
    const [{ value: original }, { value: copy }] = await Promise.all([
      caller.callOrThrow(from, 'unitDigest', own, whileFrozen),
      caller.callOrThrow(to, 'unitDigest', own, whileFrozen),
    ])
    // The end of a session can delete ephemerals from the copy before it deletes them from the source.
    if (original.digest !== copy.digest || original.nodeCount !== copy.nodeCount)
      throw new StepFailed('stale', 'The copy differs from the original.')
    this.#nodeCount = original.nodeCount
    this.#lastChange = { attempt: own.attempt, at: original.changedAt }
    for (let at = 0; at < original.owners.length; at += ownersPerCommandMax) {
      const args = { ...own, sessions: original.owners.slice(at, at + ownersPerCommandMax) }
      const { closing } = await this.#step('attachOwners', rootGroup, 'attachOwners', args)
      if (closing.length === 0) continue
      this.#kept = { stream, closing }
      throw new StepFailed('closed', `Session ${closing[0]} owns an ephemeral node and is closing.`)
    }
    await this.#step('commit', rootGroup, 'commitMove', own)
  }

  async #complete({ from, to, attempt, reason }: Move): Promise<void> {
    const { environment } = this.#parts
    const unit = this.#unit
    const own = { unit, attempt }
    const { releasedAt } = await this.#step('release', from, 'release', { ...own, to })
    const changedAt = this.#lastChange?.attempt === attempt ? this.#lastChange.at : undefined
    if (releasedAt !== undefined)
      await this.#step('activate', to, 'activate', { ...own, from, releasedAt, changedAt })
    if (this.#frozenAtMs !== undefined)
      this.#pauseMs ??= Math.round(environment.clock.nowMs - this.#frozenAtMs)
    while (!(await this.#step('purge', from, 'purge', own)).isDone) continue
    await this.#step('finish', rootGroup, 'finishMove', own)
    const pauseMs = this.#pauseMs
    const pause = pauseMs === undefined ? '' : ` Its writes were paused for ${pauseMs} ms.`
    environment.report({
      level: 'info',
      code: 'UNIT_MOVED',
      message: `Moved ${JSON.stringify(unit)} from group ${from} to group ${to}. ${sentence(reason)}${pause}`,
      fields: { unit, from, to, reason, pauseMs, nodeCount: this.#nodeCount },
    })
  }

  async #rollBack({ from, to, attempt, mayBeFrozen }: Move): Promise<void> {
    const { caller, environment, observer } = this.#parts
    const unit = this.#unit
    const own = { unit, attempt }
    if (mayBeFrozen === true) await this.#step('thaw', from, 'thaw', own)
    observer?.('discard', unit)
    // What an unavailable target keeps is swept later.
    let purged
    do purged = await caller.call(to, 'purge', own, whileFrozen)
    while (purged.ok && !purged.value.isDone)
    await this.#step('finish', rootGroup, 'finishMove', own)
    const isDeleted = from === rootGroup && this.#parts.placement.aclOf(unit) === undefined
    environment.report({
      level: this.#mustAbort && !isDeleted ? 'warn' : 'info',
      code: 'UNIT_MOVE_ABORTED',
      message: `${JSON.stringify(unit)} was not moved from group ${from} to group ${to}. ${this.#mustAbort ? this.#lastFailure : 'The move was cancelled.'}`,
      fields: { unit, from, to },
    })
  }

  async #step<Name extends CallName>(
    step: MoveStep,
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    retry: RetryOptions = defaultRetry,
  ): Promise<Calls[Name]['result']> {
    this.#parts.observer?.(step, this.#unit)
    return (await this.#parts.caller.callOrThrow(group, name, args, retry)).value
  }
}

/** A reason may come from an operator, or contain a path. */
function sentence(reason: string): string {
  return reason.replaceAll(/\p{Cc}/gu, ' ').replace(/(?<!\.)$/, '.')
}
