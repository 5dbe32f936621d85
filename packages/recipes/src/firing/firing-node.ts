/**
 * Reads and changes the node that remembers a job's firings.
 *
 * 1. Every write is conditional on the version that it was derived from.
 * 2. After a failed attempt, the node is read again, and the change is decided again. A `sync` precedes that read, so it shows whether a
 *    write whose reply was lost has been applied.
 */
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
import { type FiringRecord, formatRecord, parseRecord } from './firing-record.ts'

interface VersionedRecord {
  readonly record: FiringRecord
  readonly version: number
}

export class FiringNode {
  readonly #zk: BytesClient
  readonly #path: string

  constructor(zk: BytesClient, path: string) {
    this.#zk = zk
    this.#path = path
  }

  /** @returns undefined if the node does not exist */
  async read(limit: Limit): Promise<VersionedRecord | undefined> {
    const found = await unless(this.#zk.getWithStat(this.#path, limit.call), 'NoNode')
    if (found === undefined) return undefined
    const { value, stat } = found
    const text = value === null ? '' : utf8Decode(value, 0, value.length)
    return { record: parseRecord(text, this.#path), version: stat.version }
  }

  /**
   * @param change returns undefined to leave the record as it is. It must recognise its own earlier result.
   * @returns the record after the change
   * @throws ZooKeeperError, with `applied: 'unknown'` if a write may have been applied; the error of `change`
   */
  async update(
    change: (record: FiringRecord) => FiringRecord | undefined,
    limit: Limit,
  ): Promise<FiringRecord> {
    const zk = this.#zk
    let isInDoubt = false
    for (let attempt = 1; ; attempt++) {
      try {
        if (attempt > 1) await zk.sync(this.#path, limit.call)
        const found = await this.read(limit)
        if (found === undefined) {
          await ensureNode(zk, this.#path, limit)
          continue
        }
        const changed = change(found.record)
        if (changed === undefined) return found.record
        const bytes = utf8Encode(formatRecord(changed))
        await zk.set(this.#path, bytes, { version: found.version, ...limit.call })
        return changed
      } catch (error) {
        const isConflict = codeOf(error) === 'BadVersion'
        const mayPass = isConflict || isTransient(error) || isInNextSession(zk, error)
        if (limit.isOver || !mayPass) throw limit.errorOfWrite(error, isInDoubt)
        isInDoubt ||= mayHaveBeenApplied(error)
        const pause = isConflict
          ? pauseAfterConflict(zk, attempt, limit)
          : limit.pause(pauseMs(zk, attempt))
        // If the limit ends the pause, the next attempt reports it.
        await pause.catch(() => {})
      }
    }
  }
}
