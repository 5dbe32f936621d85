/**
 * The value of the node that remembers a job's firings. It is JSON:
 *
 *     { "version": 1, "forgottenUpTo"?: key, "firings": [{ "key", "id", "outcome", "claim", "v"?: 2, … }, …] }
 *
 * Release 0.9.0 shares the node. It requires `version` 1 and the four outcomes, and keeps unknown fields only inside an entry. So every
 * later field is in an entry, and `v` is the version of that entry.
 *
 * `firings` is in the order of the claims. It has several keys, because a process with a slow clock claims an earlier key later.
 */
import { ZooKeeperError } from '@quorate/client/core'
import { isJsonObject, parseJson } from '@quorate/protocol/platform/json'
import { dateOf } from './key-time.ts'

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
  /** The name of the firing. A `Date` is stored in ISO 8601 form. A firing by period gets a unique name. */
  readonly key: string
  /** The `id` option of the process that claimed it, by default `HOST:PID`. */
  readonly id: string
  readonly outcome: FiringOutcome
  /** When its latest attempt was claimed, by the servers' clock. Absent or estimated if release 0.9.0 claimed it. */
  readonly startedAt?: Date
  /** How long its latest attempt took. Absent while it is `unfinished`. */
  readonly durationMs?: number
  /** How often it was started. Absent if release 0.9.0 claimed it. */
  readonly attempts?: number
  /** Why it has failed, such as `exit code 3` or `timed out`. It is never an error's message, which may hold secrets. */
  readonly reason?: string
}

export interface ClaimedFiring extends Omit<Firing, 'startedAt'> {
  readonly v?: typeof entryVersion
  readonly startedAtMs?: number
  /** The node's version after the claim. While the node has that version, its mtime is the exact time of the claim. */
  readonly writtenAs?: number | undefined
  /** The period, if the firing was claimed by one. */
  readonly everyMs?: number
  /** With `everyMs`: when the next firing is due. */
  readonly dueMs?: number
  /** The attempt has failed, but could not be stopped. */
  readonly mayBeRunning?: boolean
  /** A random text by which a process recognises its own claim after a lost reply. */
  readonly claim: string
}

export interface FiringRecord {
  readonly forgottenUpTo?: string | undefined
  readonly firings: readonly ClaimedFiring[]
}

const formatVersion = 1
export const entryVersion = 2

/** A job that fires every second tolerates clocks that differ by this many seconds. The node stays at about 10 KB. */
export const firingsMax = 50

/** Enough for nanoseconds since 1970. */
const digitsMax = 20

/** Compares as text, but runs of digits as numbers, so that `9` precedes `10`. */
export function rankOf(key: string): string {
  return key.replaceAll(/\d+/g, (digits) => digits.padStart(digitsMax, '0'))
}

export function mayBeForgotten({ forgottenUpTo }: FiringRecord, key: string): boolean {
  return forgottenUpTo !== undefined && rankOf(key) <= rankOf(forgottenUpTo)
}

export function withReplaced(
  record: FiringRecord,
  old: ClaimedFiring,
  firing: ClaimedFiring,
): FiringRecord {
  return { ...record, firings: record.firings.map((it) => (it === old ? firing : it)) }
}

/**
 * Takes the time of the latest claim from the node's Stat. The claimant wrote the time that it had read before, and may have been paused
 * in between. Release 0.9.0 writes no time, and then the mtime is an upper bound.
 */
export function withExactTimes(
  record: FiringRecord,
  { version, mtime }: { readonly version: number; readonly mtime: number },
): FiringRecord {
  const last = record.firings.at(-1)
  const firings = record.firings.map((firing): ClaimedFiring => {
    if (firing === last && firing.startedAtMs === undefined)
      return { ...firing, v: entryVersion, startedAtMs: mtime }
    if (firing.writtenAs === undefined) return firing
    const { writtenAs, ...rest } = firing
    if (writtenAs !== version) return rest
    const { everyMs, dueMs, attempts } = firing
    if (everyMs === undefined || attempts !== 1) return { ...rest, startedAtMs: mtime }
    return { ...rest, startedAtMs: mtime, dueMs: Math.max(dueMs ?? 0, mtime + everyMs) }
  })
  return { ...record, firings }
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
  const { key, id, claim, outcome, v = entryVersion, reason = '' } = json
  return (
    v === entryVersion &&
    [key, id, claim, reason].every((it) => typeof it === 'string') &&
    numberFields.every((name) => json[name] === undefined || isInRange(json[name])) &&
    isOutcome(outcome)
  )
}

const numberFields = ['startedAtMs', 'durationMs', 'attempts', 'writtenAs', 'everyMs', 'dueMs']

/** The limit of a `Date`. */
const timeMsMax = 8.64e15

function isInRange(value: unknown): boolean {
  return typeof value === 'number' && Math.abs(value) <= timeMsMax
}

export function isOutcome(value: unknown): value is FiringOutcome {
  return outcomes.includes(value as FiringOutcome)
}
