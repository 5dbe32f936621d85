/** Shows the checkers where the ledger of one process begins, and counts its reads from disk. */
import type { ChangeJournal } from '@quorate/replica/change-journal/change-journal'
import type { Host } from '../host.ts'
import type { World } from '../world.ts'
import { isRetentionBounded, type StreamSettings } from './stream-settings.ts'

export interface RetentionParts {
  readonly world: World
  readonly host: Host
  readonly streams: StreamSettings
}

export class RetentionReporter {
  readonly #parts: RetentionParts
  #beginZxid: number | undefined
  #readChunkCount: number | undefined

  constructor(parts: RetentionParts) {
    this.#parts = parts
  }

  /** Call it only while the server serves. At other times its ledger may be changing or uncommitted. */
  review(journal: ChangeJournal | undefined): void {
    const { world, host, streams } = this.#parts
    const beginZxid = journal?.begin.zxid
    if (beginZxid === undefined || beginZxid === this.#beginZxid) return
    if (beginZxid === 0 && this.#beginZxid !== undefined) world.reported('STREAM gaps filled')
    this.#beginZxid = beginZxid
    host.note('retains the changes after %', beginZxid)
    const isBounded = isRetentionBounded(streams)
    world.observe({ type: 'retained', server: host.name, beginZxid, isBounded })
  }

  /** Leaves out the reads of the recovery. */
  countReads(journal: ChangeJournal | undefined): void {
    const count = journal?.status().readChunkCount ?? 0
    const added = count - (this.#readChunkCount ?? count)
    this.#readChunkCount = count
    if (added > 0) this.#parts.world.reported('STREAM chunks read from disk', added)
  }
}
