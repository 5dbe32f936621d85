/**
 * Claims the attempts at a job's firings, and records how they end. The recipe and `quorate lock` both run jobs with it.
 *
 * 1. An attempt starts only after its process has seen its own claim in the record.
 * 2. A claim belongs to no session, so it outlasts a short job, an expiry and a crash.
 * 3. A firing is claimed again only after its last attempt has recorded that it has failed and stopped.
 */
import type { CallOptions } from '@quorate/client/core'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { Limit } from '../foundation/limit.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { randomUuid } from '../foundation/uuid.ts'
import type { Decision, Problem, Situation } from './claim-decision.ts'
import { FiringNode } from './firing-node.ts'
import {
  type ClaimedFiring,
  entryVersion,
  type Firing,
  type FiringOutcome,
  type FiringRecord,
  firingsOf,
  withReplaced,
} from './firing-record.ts'
import { withFiring } from './forgetting.ts'
import { decideByKey } from './key-rule.ts'
import { decideByPeriod } from './period-rule.ts'

/** Keeps the node small. */
export const keyLengthMax = 128
/** Keeps a job that cannot succeed from running for days. */
export const retriesMax = 100
/** Ten years. */
export const everyMsMax: number = 3_650 * 86_400_000

const firstRetryPauseMs = 1_000
const retryPauseMsMax = 60_000

/** One attempt that this process has claimed. */
export interface Attempt {
  readonly key: string
  /** Counts from 1. */
  readonly number: number
  readonly claim: string
}

/** A firing by its key, the one that is due, or the next attempt after one that has failed. */
export type Wanted =
  | { readonly key: string }
  | { readonly everyMs: number }
  | { readonly after: Attempt }

export interface ClaimResult {
  /** Undefined unless this call has won. */
  readonly attempt?: Attempt | undefined
  /** The key of the firing that the call has won or found taken. */
  readonly key?: string | undefined
  readonly warning?: RecipeError | undefined
}

export interface AttemptEnd {
  readonly outcome: FiringOutcome
  readonly durationMs?: number | undefined
  readonly reason?: string | undefined
  readonly mayBeRunning?: boolean | undefined
}

interface Step {
  readonly record?: FiringRecord | undefined
  readonly firing?: ClaimedFiring | undefined
  readonly problem?: Problem | undefined
}

export class FiringClaims {
  readonly #zk: BytesClient
  readonly #path: string
  readonly #node: FiringNode
  readonly #id: string
  readonly #retries: number

  constructor(zk: BytesClient, path: string, options: { id: string; retries: number }) {
    this.#zk = zk
    this.#path = path
    this.#node = new FiringNode(zk, path)
    this.#id = options.id
    this.#retries = options.retries
  }

  /** The default deadline is the session timeout, so that the firings of a long outage do not all run after it. */
  limit(op: string, options: CallOptions = {}): Limit {
    const limit = Limit.ofCall(this.#zk.world, options, { op, path: this.#path })
    if (options.deadlineMs === undefined) limit.timeOutAfter(this.#zk.timeout)
    return limit
  }

  /** @throws RecipeError FiringTooOld, FiringKeyRepeated or FiringInFuture; ZooKeeperError */
  async claim(wanted: Wanted, limit: Limit): Promise<ClaimResult> {
    const claim = randomUuid(this.#zk.world.random)
    let warned: Problem | undefined
    const { firing, problem = warned } = await this.#node.updateInTime((situation): Step => {
      const own = situation.record.firings.find((it) => it.claim === claim)
      if (own !== undefined) return { firing: own }
      const step = this.#step(situation, decide(situation, wanted), claim)
      warned = step.problem
      return step
    }, limit)
    if (problem?.isError) throw this.#errorOf(problem)
    const isWon = firing?.claim === claim
    const told = problem ?? (isWon ? undefined : failureOf(firing))
    return {
      attempt: isWon ? { key: firing.key, number: firing.attempts!, claim } : undefined,
      key: firing?.key,
      warning: told && this.#errorOf(told),
    }
  }

  /** The pause before the attempt after this failed one, or undefined if there is none. */
  retryPauseMs({ number }: Attempt): number | undefined {
    if (number > this.#retries) return undefined
    return Math.min(firstRetryPauseMs * 2 ** (number - 1), retryPauseMsMax)
  }

  /**
   * It does nothing if the attempt is no longer remembered, or is no longer the firing's last.
   * @param attempt without `claim`, the firing's last attempt
   */
  finish(attempt: { key: string; claim?: string }, end: AttemptEnd, limit: Limit): Promise<void> {
    let { claim } = attempt
    return this.#node.update((record) => {
      const firing = record.firings.find((it) => it.key === attempt.key)
      claim ??= firing?.claim
      if (firing === undefined || firing.claim !== claim) return undefined
      const ended = endedAs(firing, end)
      return firing.outcome === ended.outcome ? undefined : withReplaced(record, firing, ended)
    }, limit)
  }

  /** Newest first. */
  async recent(limit: Limit): Promise<Firing[]> {
    await limit.resultOf(this.#zk.sync(this.#path, limit.call))
    const found = await limit.resultOf(this.#node.read(limit))
    return found === undefined ? [] : firingsOf(found.record)
  }

  #step({ record, version, nowMs }: Situation, decision: Decision, claim: string): Step {
    const { corrected, free, taken, problem } = decision
    const base = corrected ?? record
    const start = {
      id: this.#id,
      outcome: 'unfinished',
      claim,
      v: entryVersion,
      startedAtMs: nowMs,
      writtenAs: version + 1,
    } as const
    if (free !== undefined) {
      const firing = { ...free, ...start, attempts: 1 }
      return { record: withFiring(base, firing, nowMs), firing, problem }
    }
    if (taken === undefined || problem?.isError || !this.#mayRetry(taken))
      return { record: corrected, firing: taken, problem }
    const firing = { ...withoutEnd(taken), ...start, attempts: (taken.attempts ?? 1) + 1 }
    return { record: withReplaced(base, taken, firing), firing }
  }

  #mayRetry({ outcome, mayBeRunning, attempts = 1 }: ClaimedFiring): boolean {
    return outcome === 'failed' && !mayBeRunning && attempts <= this.#retries
  }

  #errorOf({ code, text }: Problem): RecipeError {
    return new RecipeError(code, { path: this.#path, message: `The job ${this.#path} ${text}` })
  }
}

function decide(situation: Situation, wanted: Wanted): Decision {
  if ('key' in wanted) return decideByKey(situation, wanted.key)
  if ('everyMs' in wanted) return decideByPeriod(situation, wanted.everyMs)
  const { firings } = situation.record
  const taken = firings.find((it) => it.key === wanted.after.key)
  // A later firing by period has done the same work.
  const isReplaced = taken?.everyMs !== undefined && taken !== firings.at(-1)
  return taken === undefined || isReplaced ? {} : { taken }
}

function failureOf(firing: ClaimedFiring | undefined): Problem | undefined {
  if (firing?.outcome !== 'failed') return undefined
  const { key, id, reason, attempts = 1 } = firing
  const count = attempts === 1 ? '' : ` after ${attempts} attempts`
  const why = reason === undefined ? '' : ` (${reason})`
  const text = `does not run the firing ${JSON.stringify(key)} again. It has failed on ${JSON.stringify(id)}${count}${why}.`
  return { code: 'FiringFailed', text }
}

function withoutEnd(firing: ClaimedFiring): ClaimedFiring {
  const { durationMs: _duration, reason: _reason, mayBeRunning: _running, ...rest } = firing
  return rest
}

function endedAs(firing: ClaimedFiring, end: AttemptEnd): ClaimedFiring {
  // A retry that did not start must not hide the failure before it.
  if (end.outcome === 'skipped' && (firing.attempts ?? 1) > 1)
    return { ...withoutEnd(firing), outcome: 'failed', reason: 'retry skipped' }
  const { outcome, durationMs, reason, mayBeRunning } = end
  return {
    ...withoutEnd(firing),
    outcome,
    ...(durationMs !== undefined && { durationMs: Math.round(durationMs) }),
    ...(reason !== undefined && { reason }),
    ...(mayBeRunning && { mayBeRunning }),
  }
}
