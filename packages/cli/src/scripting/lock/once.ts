/** `quorate lock --every` and `--once`: claims a firing before the lock is requested, and records how its command has ended. */
import { RecipeError } from '@quorate/recipes'
import {
  type Attempt,
  type AttemptEnd,
  FiringClaims,
  keyLengthMax,
  retriesMax,
  type Wanted,
} from '@quorate/recipes/firing/firing-claims'
import { bytesClient } from '@quorate/recipes/foundation/bytes-client'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { ScriptError, type ScriptErrorCode } from '../script-error.ts'

/** After a lost lock, the servers may be unreachable, and the exit should not wait for them. */
const recordMsMax = 5_000

const scriptCodesByRecipeCode: Readonly<Record<string, ScriptErrorCode>> = {
  FiringFailed: 'FIRING_FAILED',
  FiringInFuture: 'FIRING_IN_FUTURE',
  FiringKeyRepeated: 'FIRING_KEY_REPEATED',
  FiringTooOld: 'FIRING_TOO_OLD',
}

export interface Schedule {
  readonly wanted: Wanted
  /** If it is given, even as 0, a firing that has failed for good is an error. */
  readonly retries: number | undefined
}

/** @throws Error that says what is wrong */
export function firingKey(text: string): string {
  if (text !== '' && text.length <= keyLengthMax) return text
  throw new Error(
    `Invalid --once: expected 1 to ${keyLengthMax} characters, such as the date, but found ${text.length}`,
  )
}

/** @throws Error that says what is wrong */
export function retryCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= retriesMax) return Number(text)
  throw new Error(`Invalid --retries "${text}": expected a whole number from 0 to ${retriesMax}`)
}

export class OnceClaim {
  readonly #claims: FiringClaims
  readonly #schedule: Schedule
  readonly #messages: Messages

  constructor(zk: Client, job: { path: string; id: string } & Schedule, messages: Messages) {
    const { path, id, retries = 0 } = job
    this.#claims = new FiringClaims(bytesClient(zk), path, { id, retries })
    this.#schedule = job
    this.#messages = messages
  }

  /**
   * @param after the failed attempt to repeat
   * @returns undefined unless this process has won the firing
   * @throws ScriptError; ZooKeeperError
   */
  async take(after?: Attempt): Promise<Attempt | undefined> {
    const { wanted, retries } = this.#schedule
    try {
      using limit = this.#claims.limit('claim')
      const { attempt, warning } = await this.#claims.claim(after ? { after } : wanted, limit)
      if (warning === undefined || after !== undefined) return attempt
      if (warning.code !== 'FiringFailed') this.#messages.warn(textOf(warning))
      else if (retries !== undefined) throw warning
      else this.#messages.warn(`${textOf(warning)} To allow more attempts, pass --retries.`)
      return attempt
    } catch (cause) {
      if (!(cause instanceof RecipeError)) throw cause
      throw new ScriptError(scriptCodesByRecipeCode[cause.code]!, textOf(cause), { cause })
    }
  }

  /** The pause before the attempt after this failed one, or undefined if there is none. */
  retryPauseMs(attempt: Attempt): number | undefined {
    return this.#claims.retryPauseMs(attempt)
  }

  /** A failure is only a warning, because the exit code belongs to the command. */
  async record(attempt: Attempt, end: AttemptEnd): Promise<void> {
    try {
      using limit = this.#claims.limit('finish', { deadlineMs: recordMsMax })
      await this.#claims.finish(attempt, end, limit)
    } catch (error) {
      this.#messages.warn(`Cannot record the outcome "${end.outcome}": ${(error as Error).message}`)
    }
  }
}

function textOf({ code, message }: RecipeError): string {
  return message.replace(`${code}: `, '')
}
