/**
 * Whose line an error names. Errors are made where an answer or an alarm is handled, which is nobody's code; of use is the function that
 * awaits the call. The engine knows it while it runs the continuation of its promise, so the stack is taken there, and of failures alone.
 */
import type { Clock } from '../world.ts'

/** What V8 has and others may not. */
const v8 = Error as {
  captureStackTrace?: (error: object, above: (error: unknown) => never) => void
  readonly stackTraceLimit?: number
}

/** A stack costs more than all else of a failure. Where thousands fail at once, the others have none, so that they fail in time. */
const stacksAtOnce = 100
const atOnceMs = 10

export class CallerStacks {
  readonly #clock: Clock
  #sinceMs = 0
  #count = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The promise, whose failure has the stack of those who await it. */
  of<T>(promise: Promise<T>): Promise<T> {
    return promise.then(undefined, this.#rethrow)
  }

  readonly #rethrow = (error: unknown): never => {
    if (error instanceof Error && this.#isAffordable()) v8.captureStackTrace?.(error, this.#rethrow)
    throw error
  }

  #isAffordable(): boolean {
    const nowMs = this.#clock.nowMs()
    if (nowMs - this.#sinceMs >= atOnceMs) {
      this.#sinceMs = nowMs
      this.#count = 0
    }
    return ++this.#count <= stacksAtOnce
  }
}

/** Makes an error whose stack is taken later. */
export function withoutStack<E extends Error>(make: () => E): E {
  const limit = v8.stackTraceLimit
  // Reflect does not throw where somebody has frozen Error.
  Reflect.set(v8, 'stackTraceLimit', 0)
  try {
    return make()
  } finally {
    Reflect.set(v8, 'stackTraceLimit', limit)
  }
}
