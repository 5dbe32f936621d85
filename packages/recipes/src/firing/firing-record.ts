/**
 * The value of the node that remembers a job's firings. It is JSON:
 *
 *     { "version": 1, "forgottenUpTo"?: key, "firings": [{ "key", "id", "outcome", "claim" }, …] }
 *
 * 1. Every key that was ever claimed is in `firings`, or is at most `forgottenUpTo`. So no key is claimed twice.
 * 2. `firings` is in the order of the claims. It has several keys, because a process with a slow clock claims an earlier key later.
 * 3. The lowest key is forgotten first. A single key from the far future therefore blocks no other.
 */
import { ZooKeeperError } from '@quorate/client/core'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'

const outcomes = ['unfinished', 'succeeded', 'failed', 'skipped'] as const

/**
 * How a firing has ended.
 *
 * - `unfinished`: the job is still running, or its process ended before it could record the outcome.
 * - `succeeded`, `failed`: the job has returned or thrown.
 * - `skipped`: the job did not start, because it could not get the lock that prevents an overlap.
 */
export type FiringOutcome = (typeof outcomes)[number]

/** One claimed firing of a job. */
export interface Firing {
  /** The name of the firing. A `Date` is stored in ISO 8601 form. */
  readonly key: string
  /** The `id` option of the process that claimed it, by default `HOST:PID`. */
  readonly id: string
  readonly outcome: FiringOutcome
  /** When its latest attempt was claimed, by the servers' clock. Absent if release 0.9.0 claimed it. */
  readonly startedAt?: Date
  /** How long its latest attempt took. Absent while it is `unfinished`. */
  readonly durationMs?: number
  /** How often it was started. Absent if release 0.9.0 claimed it. */
  readonly attempts?: number
  /** Why it has failed, such as `exit code 3` or `timed out`. It is never an error's message, which may hold secrets. */
  readonly reason?: string
}

export interface ClaimedFiring extends Omit<Firing, 'startedAt'> {
  readonly startedAtMs?: number
  /** A random text by which a process recognises its own claim after a lost reply. */
  readonly claim: string
}

export interface FiringRecord {
  readonly forgottenUpTo?: string | undefined
  readonly firings: readonly ClaimedFiring[]
}

const formatVersion = 1

/** A job that fires every second tolerates clocks that differ by this many seconds. The node stays at about 6 KB. */
export const firingsMax = 50

/** Enough for nanoseconds since 1970. */
const digitsMax = 20

/** Compares as text, but runs of digits as numbers, so that `9` precedes `10`. */
function rankOf(key: string): string {
  return key.replaceAll(/\d+/g, (digits) => digits.padStart(digitsMax, '0'))
}

export function mayBeForgotten({ forgottenUpTo }: FiringRecord, key: string): boolean {
  return forgottenUpTo !== undefined && rankOf(key) <= rankOf(forgottenUpTo)
}

/** @param firing must be neither in the record nor forgotten */
export function withFiring(record: FiringRecord, firing: ClaimedFiring): FiringRecord {
  const { firings, forgottenUpTo } = record
  if (firings.length < firingsMax) return { forgottenUpTo, firings: [...firings, firing] }
  const lowest = firings.reduce((a, b) => (rankOf(b.key) < rankOf(a.key) ? b : a))
  return {
    forgottenUpTo: mayBeForgotten(record, lowest.key) ? forgottenUpTo : lowest.key,
    firings: [...firings.filter((it) => it !== lowest), firing],
  }
}

export function formatRecord({ forgottenUpTo, firings }: FiringRecord): string {
  return JSON.stringify({ version: formatVersion, forgottenUpTo, firings })
}

/**
 * An empty node has no firings, so an administrator can create it with an ACL.
 * @throws ZooKeeperError InvalidValue. To overwrite such a value could run a firing twice.
 */
export function parseRecord(text: string, path: string): FiringRecord {
  if (text === '') return { firings: [] }
  const json = parseJson(text)
  if (isRecord(json)) return json
  const message = `${path} does not hold the firings of a job in format ${formatVersion}. Upgrade this client if a later release wrote it, or give the job another path.`
  throw new ZooKeeperError('InvalidValue', { path, message })
}

/**
 * The firings in the value of a node, newest first.
 * @throws ZooKeeperError InvalidValue
 */
export function parseFirings(text: string, path: string): Firing[] {
  return firingsOf(parseRecord(text, path))
}

/** Newest first. */
export function firingsOf({ firings }: FiringRecord): Firing[] {
  return firings.map(firingOf).toReversed()
}

function firingOf(firing: ClaimedFiring): Firing {
  const { key, id, outcome, startedAtMs, durationMs, attempts, reason } = firing
  return {
    key,
    id,
    outcome,
    ...(startedAtMs !== undefined && { startedAt: dateOf(startedAtMs) }),
    ...(durationMs !== undefined && { durationMs }),
    ...(attempts !== undefined && { attempts }),
    ...(reason !== undefined && { reason }),
  }
}

function dateOf(timeMs: number): Date {
  // oxlint-disable-next-line no-restricted-globals -- This converts a time, and reads no clock.
  return new Date(timeMs)
}

function isRecord(json: unknown): json is FiringRecord {
  if (!isJsonObject(json)) return false
  const { version, forgottenUpTo = '', firings } = json
  return (
    version === formatVersion &&
    typeof forgottenUpTo === 'string' &&
    Array.isArray(firings) &&
    firings.every(isFiring)
  )
}

function isFiring(json: unknown): boolean {
  if (!isJsonObject(json)) return false
  const { key, id, claim, outcome } = json
  return [key, id, claim].every((it) => typeof it === 'string') && isOutcome(outcome)
}

export function isOutcome(value: unknown): value is FiringOutcome {
  return outcomes.includes(value as FiringOutcome)
}
