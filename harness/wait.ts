/** Polls for a condition, with a deadline. */
import { setTimeout as delay } from 'node:timers/promises'

const firstPauseMs = 2
const pauseMsMax = 100

export interface Wait {
  /** Completes the sentence "waited N ms for …". */
  readonly what: string
  readonly timeoutMs: number
  /** Adds details to the message of a timeout. */
  readonly explain?: () => string
}

/**
 * Calls `probe` until it returns something other than undefined. The probe throws to end the wait early.
 * @throws Error after the timeout
 */
export async function eventually<R>(
  wait: Wait,
  probe: () => Promise<R | undefined> | R | undefined,
): Promise<R> {
  const deadline = performance.now() + wait.timeoutMs
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(pauseMs * 1.5, pauseMsMax)) {
    const result = await probe()
    if (result !== undefined) return result
    if (performance.now() > deadline) {
      const detail = wait.explain === undefined ? '' : `\n${wait.explain()}`
      throw new Error(`waited ${wait.timeoutMs} ms for ${wait.what}${detail}`)
    }
    await delay(pauseMs)
  }
}

/**
 * Waits until `condition` holds. By default, the message of a timeout quotes the condition's source.
 * @throws Error after the timeout, 60 s by default
 */
export async function until(
  condition: () => Promise<boolean> | boolean,
  wait: Partial<Wait> = {},
): Promise<void> {
  await eventually({ what: condition.toString(), timeoutMs: 60_000, ...wait }, async () =>
    (await condition()) ? true : undefined,
  )
}
