/**
 * Reads and changes the node that remembers a job's firings, and reads the servers' clock.
 *
 * 1. Every write of the record is conditional on the version that it was derived from.
 * 2. After a failed attempt, the node is read again, and the change is decided again. A `sync` or a write precedes that read, so it shows
 *    whether a write whose reply was lost has been applied.
 * 3. Each attempt reads the clock again. The time is the mtime of an empty write to a second node, sent together with the read.
 */
import type { Stat } from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { BytesClient } from '../foundation/bytes-client.ts'
import { ensureNode } from '../foundation/container.ts'
import type { Limit } from '../foundation/limit.ts'
import {
  codeOf,
  isInNextSession,
  isTransient,
  mayHaveBeenApplied,
  unless,
} from '../foundation/outcome.ts'
import { pauseAfterConflict, pauseMs } from '../counter/conditional-write.ts'
import type { Situation } from './claim-decision.ts'
import { type FiringRecord, formatRecord, parseRecord, withExactTimes } from './firing-record.ts'

interface StoredRecord {
  readonly record: FiringRecord
  readonly stat: Stat
}

/** Writes a record that may hold a claim or an outcome. */
type Write = (record: FiringRecord, version: number) => Promise<unknown>

/** The children of a job's path. */
export const recordName = 'firings'
export const clockName = 'firings-clock'

const noBytes = new Uint8Array(0)

export class FiringNode {
  readonly #zk: BytesClient
  readonly #path: string
  readonly #clockPath: string

  constructor(zk: BytesClient, jobPath: string) {
    this.#zk = zk
    this.#path = childPath(jobPath, recordName)
    this.#clockPath = childPath(jobPath, clockName)
  }

  /** @returns undefined if the node does not exist */
  async read(limit: Limit): Promise<StoredRecord | undefined> {
    const found = await unless(this.#zk.getWithStat(this.#path, limit.call), 'NoNode')
    if (found === undefined) return undefined
    const { value, stat } = found
    const text = value === null ? '' : utf8Decode(value, 0, value.length)
    return { record: parseRecord(text, this.#path), stat }
  }

  /**
   * Changes the record, if there is one.
   * @param change returns undefined to leave the record as it is. It must recognise its own earlier result.
   * @throws ZooKeeperError, with `applied: 'unknown'` if a write may have been applied
   */
  update(change: (record: FiringRecord) => FiringRecord | undefined, limit: Limit): Promise<void> {
    return this.#persist(limit, async (write, attempt) => {
      if (attempt > 1) await this.#zk.sync(this.#path, limit.call)
      const found = await this.read(limit)
      if (found === undefined) return
      const changed = change(withExactTimes(found.record, found.stat))
      if (changed !== undefined) await write(changed, found.stat.version)
    })
  }

  /**
   * Like {@link update}, for a change that depends on the time. It creates the nodes.
   * @returns the last result of `decide`, whose `record` has been written
   */
  updateInTime<T extends { readonly record?: FiringRecord | undefined }>(
    decide: (situation: Situation) => T,
    limit: Limit,
  ): Promise<T> {
    return this.#persist(limit, async (write) => {
      const situation = await this.#situation(limit)
      const result = decide(situation)
      if (result.record !== undefined) await write(result.record, situation.version)
      return result
    })
  }

  async #situation(limit: Limit): Promise<Situation> {
    const zk = this.#zk
    for (;;) {
      const [asked, tick, found] = await Promise.all([
        unless(zk.exists(this.#clockPath, limit.call), 'NoAuth'),
        zk.set(this.#clockPath, noBytes, limit.call).catch(clockProblemOf),
        this.read(limit),
      ])
      if (found === undefined) {
        await ensureNode(zk, this.#path, limit)
        continue
      }
      const { stat } = found
      const record = withExactTimes(found.record, stat)
      const known = { record, writtenAtMs: stat.mtime, askedAtMs: asked?.mtime }
      // After a pause between the two requests, the record may have the later reading of the clock.
      if (typeof tick === 'object')
        return {
          ...known,
          version: stat.version,
          nowMs: (stat.mzxid > tick.mzxid ? stat : tick).mtime,
        }
      if (tick === 'missing' && (await this.#createClock(limit))) continue
      // An administrator may allow no more than writes of the record. Such a write gives the time too.
      const { version, mtime } = await this.#set(record, stat.version, limit)
      return { ...known, askedAtMs: stat.mtime, version, nowMs: mtime }
    }
  }

  /** @returns false if that is not allowed */
  async #createClock(limit: Limit): Promise<boolean> {
    const problem = await ensureNode(this.#zk, this.#clockPath, limit).catch(clockProblemOf)
    return problem === undefined
  }

  #set(record: FiringRecord, version: number, limit: Limit): Promise<Stat> {
    const bytes = utf8Encode(formatRecord(record))
    return this.#zk.set(this.#path, bytes, { version, ...limit.call })
  }

  /** Repeats `step` after conflicts and passing errors. Only a lost reply to its `write` leaves the outcome in doubt. */
  async #persist<T>(limit: Limit, step: (write: Write, attempt: number) => Promise<T>): Promise<T> {
    const zk = this.#zk
    let isInDoubt = false
    const write: Write = (record, version) =>
      this.#set(record, version, limit).catch((error: unknown) => {
        isInDoubt ||= mayHaveBeenApplied(error)
        throw error
      })
    for (let attempt = 1; ; attempt++) {
      try {
        return await step(write, attempt)
      } catch (error) {
        const isConflict = codeOf(error) === 'BadVersion'
        const mayPass = isConflict || isTransient(error) || isInNextSession(zk, error)
        if (limit.isOver || !mayPass)
          throw isInDoubt ? limit.errorOfWrite(error, true) : limit.errorOf(error)
        const pause = isConflict
          ? pauseAfterConflict(zk, attempt, limit)
          : limit.pause(pauseMs(zk, attempt))
        // If the limit ends the pause, the next attempt reports it.
        await pause.catch(() => {})
      }
    }
  }
}

/** @throws any other error */
function clockProblemOf(error: unknown): 'missing' | 'denied' {
  const code = codeOf(error)
  if (code === 'NoNode') return 'missing'
  if (code === 'NoAuth' || code === 'QuotaExceeded') return 'denied'
  throw error
}
