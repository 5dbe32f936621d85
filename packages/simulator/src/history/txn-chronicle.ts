/**
 * Every transaction that any server ever logged, as a tree in which each transaction's parent is its predecessor in the log. The path from
 * the root to the last committed transaction is the history that all servers agree on. Other branches hold proposals that are not committed
 * and may be discarded.
 *
 * 1. Each zxid has one entry, because each epoch has one leader. Only a standalone server may reuse an uncommitted zxid, after a crash.
 * 2. A committed transaction stays committed, and never follows an uncommitted one.
 */
import { encode } from '@quorate/protocol/jute/codec'
import { type Txn, txn as txnCodec } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'

export interface ChronicleEntry {
  readonly zxid: Zxid
  /** Undefined for the root. */
  readonly txn: Txn | undefined
  /** Undefined until a server applies it. */
  bytes: Uint8Array | undefined
  readonly parent: ChronicleEntry | undefined
  /** The number of committed transactions up to and including this one, or −1 while it is not committed. */
  position: number
}

export interface CommittedTxn {
  readonly zxid: Zxid
  readonly txn: Txn
  readonly bytes: Uint8Array
}

/** Zxids count from 1 in every epoch. */
const epochFactor = 0x1_0000_0000

export class TxnChronicle {
  readonly root: ChronicleEntry = {
    zxid: 0,
    txn: undefined,
    bytes: undefined,
    parent: undefined,
    position: 0,
  }
  readonly #entryByZxid = new Map<Zxid, ChronicleEntry>([[0, this.root]])
  readonly #committed: CommittedTxn[] = []
  #last: ChronicleEntry = this.root

  /** In commit order. The list is append-only. */
  get committed(): readonly CommittedTxn[] {
    return this.#committed
  }

  get lastCommitted(): ChronicleEntry {
    return this.#last
  }

  entryOf(zxid: Zxid): ChronicleEntry | undefined {
    return this.#entryByZxid.get(zxid)
  }

  /** Whether `zxid` is a committed transaction, or 0. */
  isCommitted(zxid: Zxid): boolean {
    return (this.entryOf(zxid)?.position ?? -1) >= 0
  }

  /** Adds a transaction after `parent`, replacing any uncommitted transaction with the same zxid. */
  add(parent: ChronicleEntry, txn: Txn, bytes: Uint8Array | undefined): ChronicleEntry {
    const { zxid } = txn.header
    const entry: ChronicleEntry = { zxid, txn, bytes, parent, position: -1 }
    this.#entryByZxid.set(zxid, entry)
    return entry
  }

  /**
   * Commits the entry and all its predecessors.
   * @returns a description of the violation, if this conflicts with the committed history
   */
  commit(entry: ChronicleEntry): string | undefined {
    const added: ChronicleEntry[] = []
    let at = entry
    while (at.position < 0 && at.parent !== undefined) {
      added.push(at)
      at = at.parent
    }
    if (added.length === 0) return undefined
    if (at !== this.#last) {
      const lost = this.#committed[at.position]
      return `${formatZxid(entry.zxid)} follows ${formatZxid(at.zxid)}, without the committed ${formatZxid(lost?.zxid ?? 0)}`
    }
    for (const next of added.toReversed()) {
      if (next.txn === undefined) continue
      next.position = this.#committed.length + 1
      this.#committed.push({
        zxid: next.zxid,
        txn: next.txn,
        bytes: next.bytes ?? encode(txnCodec, next.txn),
      })
    }
    this.#last = entry
    return undefined
  }

  /** Whether `before` is `of` itself or one of its ancestors. */
  isPrefix(before: ChronicleEntry, of: ChronicleEntry): boolean {
    if (before.position >= 0 && of.position >= 0) return before.position <= of.position
    let at: ChronicleEntry | undefined = of
    while (at !== undefined && at !== before && at.zxid > before.zxid) at = at.parent
    return at === before
  }

  /** The last transaction that is in both histories. */
  lastCommon(one: ChronicleEntry, other: ChronicleEntry): ChronicleEntry {
    let a: ChronicleEntry = one
    let b: ChronicleEntry = other
    while (a !== b) {
      if (a.zxid >= b.zxid && a.parent !== undefined) a = a.parent
      else if (b.parent !== undefined) b = b.parent
      else return this.root
    }
    return a
  }
}

/** Iterates over the committed transactions, returning each once. */
export class CommittedCursor {
  readonly #chronicle: TxnChronicle
  #position = 0

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  /** The next committed transaction, or undefined if there is none yet. */
  next(): CommittedTxn | undefined {
    const txn = this.#chronicle.committed[this.#position]
    if (txn !== undefined) this.#position++
    return txn
  }
}

export function lastCommittedIn(entry: ChronicleEntry): ChronicleEntry {
  let at = entry
  while (at.position < 0 && at.parent !== undefined) at = at.parent
  return at
}

export function epochOf(zxid: Zxid): number {
  return Math.floor(zxid / epochFactor)
}

/** Whether the zxid has counter 0, which stands for an epoch that has no transactions yet. */
export function isEpochStart(zxid: Zxid): boolean {
  return zxid % epochFactor === 0
}

export function isSuccessor(zxid: Zxid, before: Zxid): boolean {
  if (zxid === before + 1) return true
  return epochOf(zxid) > epochOf(before) && zxid % epochFactor === 1
}

/** Formats a zxid as the logs do, as epoch and counter: `2:17`. In epoch 0, only the counter is shown. */
export function formatZxid(zxid: Zxid): string {
  const epoch = epochOf(zxid)
  return epoch === 0 ? String(zxid) : `${epoch}:${zxid % epochFactor}`
}
