/** What the rules for keys and for periods read, and what they decide. */
import type { RecipeErrorCode } from '../foundation/recipe-error.ts'
import type { ClaimedFiring, FiringRecord } from './firing-record.ts'
import { dayMs, hourMs, minuteMs } from './key-time.ts'

/** All times are those of the servers' clock. */
export interface Situation {
  /** Its last firing has a time. */
  readonly record: FiringRecord
  /** The version and the mtime of the record's node. */
  readonly version: number
  readonly writtenAtMs: number
  readonly nowMs: number
  /** When any process last tried to claim a firing, if that is known. */
  readonly askedAtMs: number | undefined
}

export interface Problem {
  readonly code: RecipeErrorCode
  /** Completes the sentence "The job PATH …". */
  readonly text: string
  /** Otherwise it is a warning. */
  readonly isError?: boolean
}

export interface Decision {
  /** The record, if it must be corrected whether or not a firing is claimed. */
  readonly corrected?: FiringRecord | undefined
  /** The firing to claim. */
  readonly free?: Pick<ClaimedFiring, 'key' | 'everyMs' | 'dueMs'>
  /** The firing that the call asks for, if it was claimed before. */
  readonly taken?: ClaimedFiring
  readonly problem?: Problem | undefined
}

/** A duration for a message, such as `23 hours`. */
export function roughly(durationMs: number): string {
  if (durationMs >= 2 * dayMs) return `${Math.round(durationMs / dayMs)} days`
  if (durationMs >= 2 * hourMs) return `${Math.round(durationMs / hourMs)} hours`
  if (durationMs >= 2 * minuteMs) return `${Math.round(durationMs / minuteMs)} minutes`
  return `${Math.ceil(durationMs / 1_000)} s`
}
