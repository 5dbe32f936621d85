/** Reads a member's log as `openLedgerLog` does, in the disk's background. A log that cannot be opened ends at once. */
import type { OlderLog, ProposalReader } from '@quorate/consensus/engine/engine-ports'
import type { Disk, Reply } from '@quorate/log/disk/disk'
import { FetchedDisk, whenRead } from '@quorate/log/disk/fetched-disk'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type LedgerLogOptions,
  type LedgerLogReader,
  type LedgerRange,
  ledgerSizes,
  openLedgerLog,
} from './ledger-log-reader.ts'

interface Survey {
  readonly after: Zxid
  readonly durableZxid: () => Zxid
  readonly storeBytes: () => number | undefined
}

/** See `LogStore.surveyAfter`. */
export function surveyLedgerLog(
  options: LedgerLogOptions,
  { after, durableZxid, storeBytes }: Survey,
  done: Reply<OlderLog>,
): void {
  const range = { after, upTo: durableZxid() }
  const survey = (disk: Disk): OlderLog => {
    const sizes = ledgerSizes({ ...options, disk }, after)
    const isReadable = openLedgerLog({ ...options, disk }, range) !== undefined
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
  readonly #options: LedgerLogOptions
  readonly #range: LedgerRange
  #reader: LedgerLogReader | undefined
  /** Undefined until the record after the current one has been looked for. */
  #hasNext: boolean | undefined
  #isClosed = false

  constructor(options: LedgerLogOptions, range: LedgerRange) {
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
      const reader = this.#reader ?? openLedgerLog(this.#options, this.#range)
      if (!this.#view.hasMissed) this.#reader = reader
    } catch {
      // The learner gets a snapshot instead.
    }
    return this.zxid < this.#range.upTo && this.#reader?.peek() !== undefined
  }
}
