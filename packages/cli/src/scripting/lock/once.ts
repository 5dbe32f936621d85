/** `quorate lock --once`: claims a firing before the lock is requested, and records how its command has ended. */
import {
  type FiringOutcome,
  type OncePerFiring,
  oncePerFiring,
  RecipeError,
} from '@quorate/recipes'
import { keyLengthMax as firingKeyLengthMax } from '@quorate/recipes/firing/once-per-firing'
import type { Client } from '../../connection/tool-session.ts'
import type { Messages } from '../../terminal/messages.ts'
import { ScriptError } from '../script-error.ts'

/** After a lost lock, the servers may be unreachable, and the exit should not wait for them. */
const recordMsMax = 5_000

/** @throws Error that says what is wrong */
export function firingKey(text: string): string {
  if (text !== '' && text.length <= firingKeyLengthMax) return text
  throw new Error(
    `Invalid --once: expected 1 to ${firingKeyLengthMax} characters, such as the date, but found ${text.length}`,
  )
}

export class OnceClaim {
  readonly #firings: OncePerFiring<'bytes'>
  readonly #key: string
  readonly #messages: Messages

  constructor(zk: Client, names: Record<'path' | 'id' | 'key', string>, messages: Messages) {
    this.#firings = oncePerFiring(zk, names.path, { id: names.id })
    this.#key = names.key
    this.#messages = messages
  }

  /** @returns whether this process has won the firing @throws ScriptError; ZooKeeperError */
  async take(): Promise<boolean> {
    try {
      return await this.#firings.claim(this.#key)
    } catch (cause) {
      if (!(cause instanceof RecipeError)) throw cause
      throw new ScriptError('FIRING_TOO_OLD', cause.message.replace(`${cause.code}: `, ''), {
        cause,
      })
    }
  }

  /** A failure is only a warning, because the exit code belongs to the command. */
  async record(outcome: FiringOutcome): Promise<void> {
    try {
      await this.#firings.finish(this.#key, outcome, { deadlineMs: recordMsMax })
    } catch (error) {
      this.#messages.warn(`Cannot record the outcome "${outcome}": ${(error as Error).message}`)
    }
  }
}
