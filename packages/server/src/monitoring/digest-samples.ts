import { lowHalf } from '@quorate/protocol/jute/bytes'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { LedgerObserver } from '@quorate/replica/composition/server-driver'
import { Recent } from './recent.ts'
import type { TxnTracer } from '../core/tracer.ts'

/** Apache ZooKeeper records the tree's digest every `interval` zxids, and keeps `entriesMax` of them. */
const interval = 128
const entriesMax = 1_024
/** A transaction ends with its digest: int version, long digest of the tree after it. */
const digestLength = 8

export type Digest = readonly [zxid: Zxid, digest: bigint]

/** The tree's digest at every 128th zxid. The word `hash` prints them so that replicas can be compared. */
export class DigestSamples {
  #entries = new Recent<Digest>(entriesMax)

  /** `bytes[start, end)` is a transaction that ends with a digest. */
  record(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (lowHalf(zxid) % interval !== 0 || end - start < digestLength) return
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
    this.add([zxid, view.getBigInt64(end - digestLength)])
  }

  /** A load can return to an earlier zxid. The entries from there on are then dropped. */
  add(digest: Digest): void {
    if (digest[0] <= (this.#entries.last?.[0] ?? -1))
      for (const entry of this.take()) if (entry[0] < digest[0]) this.#entries.add(entry)
    this.#entries.add(digest)
  }

  entries(): readonly Digest[] {
    return this.#entries.list()
  }

  /** Returns the entries, and forgets them. */
  take(): readonly Digest[] {
    const entries = this.entries()
    this.#entries = new Recent(entriesMax)
    return entries
  }
}

export interface ObservedLedgerOptions {
  /** Undefined if transactions have no digest. */
  readonly digests: DigestSamples | undefined
  /** Undefined on a standalone server, which also records no digests while it replays its log. */
  readonly ensemble: { appended(lengthBytes: number): void } | undefined
  /** Undefined unless tracing is on. */
  readonly timer?: TxnTracer | undefined
}

/** Feeds the proposal sizes and tree digests that the four-letter words report, and the traces. */
export class ObservedLedger implements LedgerObserver {
  readonly ignoresReplay = true
  readonly #options: ObservedLedgerOptions

  constructor(options: ObservedLedgerOptions) {
    this.#options = options
  }

  appended(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.#options.ensemble?.appended(end - start)
    this.#options.timer?.appended(zxid, bytes, start)
  }

  applying(zxid: Zxid): void {
    this.#options.timer?.applying(zxid)
  }

  applied(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.#options.digests?.record(zxid, bytes, start, end)
    this.#options.timer?.applied(zxid)
  }

  replaying(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (this.#options.ensemble !== undefined) this.applied(zxid, bytes, start, end)
  }

  syncing(): void {
    this.#options.timer?.syncing()
  }

  synced(zxid: Zxid): void {
    this.#options.timer?.synced(zxid)
  }

  tailTruncated(): void {
    this.loaded()
  }

  loaded(): void {
    this.#options.timer?.clear()
  }
}
