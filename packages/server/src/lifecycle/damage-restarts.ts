/** Decides whether a server that has met damage restarts in its process. A start repairs damage from a checkpoint or from the peers. */
import { LogError } from '@quorate/log/log-error'
import { mayBeDamage } from '@quorate/log/recovery/stored/open-store'
import { isDamage } from '@quorate/replica/persistence/damage/verdict'
import { isDiskFull } from '../disk/disk-full.ts'
import type { ServerError } from './server-error.ts'

const restartCountMax = 3
const windowMs = 3_600_000

/** A failed log write does not count: after a failed fsync, the page cache may show records that the disk lacks. */
export function hasMetDamage(error: ServerError): boolean {
  const { code, cause } = error
  if (!(cause instanceof Error) || isDiskFull(error)) return false
  if (code === 'STORAGE_FAILED') return mayBeDamage(cause)
  return code === 'LOG_WRITE_FAILED' && cause instanceof LogError && isDamage(cause, true)
}

export class DamageRestarts {
  #timesMs: number[] = []

  /** Counts a restart if it returns true. */
  admit(error: ServerError, nowMs: number): boolean {
    this.#timesMs = this.#timesMs.filter((timeMs) => nowMs - timeMs < windowMs)
    if (!hasMetDamage(error) || this.#timesMs.length >= restartCountMax) return false
    this.#timesMs.push(nowMs)
    return true
  }
}
