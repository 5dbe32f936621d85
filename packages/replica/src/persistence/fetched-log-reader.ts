/** Reads a member's log as `openHistoryLog` does, in the disk's background. A log that cannot be opened ends at once. */
import type { OlderLog, ProposalReader } from '@quorate/consensus/engine/engine-ports'
import type { Disk, Reply } from '@quorate/log/disk/disk'
import { FetchedDisk, whenRead } from '@quorate/log/disk/fetched-disk'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type HistoryLogOptions,
  type HistoryLogReader,
  type HistoryRange,
  historySizes,
  openHistoryLog,
} from './history-log-reader.ts'

interface Survey {
  readonly after: Zxid
  readonly durableZxid: () => Zxid
  readonly storeBytes: () => number | undefined
}

/** See `LogStore.surveyAfter`. */
export function surveyHistoryLog(
  options: HistoryLogOptions,
  { after, durableZxid, storeBytes }: Survey,
  done: Reply<OlderLog>,
): void {
  const range = { after, upTo: durableZxid() }
  const survey = (disk: Disk): OlderLog => {
    const sizes = historySizes({ ...options, disk }, after)
    const isReadable = openHistoryLog({ ...options, disk }, range) !== undefined
    return {
      sizesAfter: () => ({ ...sizes, snapshotBytes: storeBytes() ?? sizes.snapshotBytes }),
      readAfter: () =>
        isReadable ? new FetchedLogReader(options, { after, upTo: durableZxid() }) : undefined,
    }
  }
  whenRead(options.disk, survey, done)
}

export class FetchedLogReader implements ProposalReader {
  zxid: Zxid
  bytes: Uint8Array = new Uint8Array(0)
  start = 0
  end = 0
  readonly #view: FetchedDisk
  readonly #options: HistoryLogOptions
  readonly #range: HistoryRange
  #reader: HistoryLogReader | undefined
  /** Undefined until the record after the current one has been looked for. */
  #hasNext: boolean | undefined
  #isClosed = false

  constructor(options: HistoryLogOptions, range: HistoryRange) {
    this.#view = new FetchedDisk(options.disk)
    this.#options = { ...options, disk: this.#view }
    this.#range = range
    this.zxid = range.after
  }

  waitsForDisk(ready: () => void): boolean {
    const view = this.#view
    if (this.#hasNext !== undefined) return false
    if (view.hasMissed) return true
    const hasNext = view.attempt(this.#lookAhead)
    if (hasNext !== 'missed') {
      this.#hasNext = hasNext
      return false
    }
    view.forgetUnused()
    view.fetch(() => {
      if (!this.#isClosed) ready()
    })
    return true
  }

  next(): boolean {
    const reader = this.#reader!
    assertInvariant(this.#hasNext !== undefined, 'a record is fetched before it is read', this.zxid)
    if (!this.#hasNext || !reader.next()) return false
    this.#hasNext = undefined
    assertInvariant(reader.zxid > this.zxid, 'the log is read in order', reader.zxid, this.zxid)
    this.zxid = reader.zxid
    this.bytes = reader.bytes
    this.start = reader.start
    this.end = reader.end
    return true
  }

  close(): void {
    this.#isClosed = true
    this.#reader?.close()
  }

  readonly #lookAhead = (): boolean => {
    try {
      const reader = this.#reader ?? openHistoryLog(this.#options, this.#range)
      if (!this.#view.hasMissed) this.#reader = reader
    } catch {
      // The learner gets a snapshot instead.
    }
    return this.zxid < this.#range.upTo && this.#reader?.peek() !== undefined
  }
}
