import { setTimeout as delay } from 'node:timers/promises'

/** @returns false, at once, if the signal is aborted */
export function pause(delayMs: number, signal: AbortSignal): Promise<boolean> {
  return delay(delayMs, true, { signal }).catch(() => false)
}
