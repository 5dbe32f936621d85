/** Records what the four-letter words show of the history. */
import type { Zxid } from '@quorate/protocol'
import type { HistoryObserver } from '@quorate/replica'
import type { DigestHistory } from './digest-history.ts'

export interface ObservedHistoryParts {
  /** Undefined if transactions have no digest. */
  readonly digests: DigestHistory | undefined
  /** Undefined on a standalone server, which also lists no digests from before its start. */
  readonly ensemble: { appended(lengthBytes: number): void } | undefined
}

export class ObservedHistory implements HistoryObserver {
  readonly ignoresReplay: boolean
  readonly #parts: ObservedHistoryParts

  constructor(parts: ObservedHistoryParts) {
    this.#parts = parts
    this.ignoresReplay = parts.ensemble === undefined
  }

  appended(_zxid: Zxid, _bytes: Uint8Array, start: number, end: number): void {
    this.#parts.ensemble?.appended(end - start)
  }

  applied(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    this.#parts.digests?.record(zxid, bytes, start, end)
  }

  synced(): void {}

  loaded(): void {}
}
