/**
 * Verifies the log files that a recovery would read, up to a durable transaction. Unlike a recovery, it need not tell a torn write from
 * damage: the last load has truncated torn records, and the scan ends before the writes in flight.
 */
import type { DataFile } from '@quorate/log/disk/data-directories'
import { indexAt } from '@quorate/log/directory/inventory'
import { isLogGap } from '@quorate/log/directory/log-continuity'
import {
  endMarker,
  frameStartLength,
  isLogHeader,
  logHeaderLength,
  txnZxid,
} from '@quorate/log/txn-log/log-format'
import { adler32 } from '@quorate/protocol/platform/adler32'
import { txnHeaderLength } from '@quorate/protocol/txn/txn-records'
import { formatZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import type { CheckPacer } from './check-pacer.ts'
import { piecesOf, PieceWindow } from './file-pieces.ts'
import { type Finding, reasonOf } from './finding.ts'

export interface LogRange {
  readonly directory: string
  /** Oldest first, and listed when `upTo` was durable already. */
  readonly logs: readonly DataFile[]
  readonly after: Zxid
  readonly upTo: Zxid
  /** Transactions that the log must not skip. */
  readonly expectedZxids: readonly Zxid[]
}

const recordHeadLength = frameStartLength + txnHeaderLength

export async function scanLog(range: LogRange, pacer: CheckPacer): Promise<Finding | undefined> {
  const first = indexAt(range.logs, range.after + 1)
  const scan = new LogScan(range, pacer)
  const finding = await scan.from(first)
  // Where Apache ZooKeeper has logged records twice, a file with an earlier name can hold newer ones.
  if (finding === undefined || !scan.hasRepeats || first === 0) return finding
  return (await new LogScan(range, pacer).from(0)) && finding
}

class LogScan {
  hasRepeats = false
  readonly #range: LogRange
  readonly #pacer: CheckPacer
  /** The ledger is complete up to here. */
  #reached: Zxid
  #previous: Zxid = 0
  #hasGap = false

  constructor(range: LogRange, pacer: CheckPacer) {
    this.#range = range
    this.#pacer = pacer
    this.#reached = range.after
  }

  async from(index: number): Promise<Finding | undefined> {
    const { logs, upTo, directory } = this.#range
    let file = directory
    for (const { path, zxid } of logs.slice(index)) {
      if (zxid > upTo || this.#hasGap) break
      const pieces = piecesOf(path, this.#pacer)
      const reason = await this.#scanFile(new PieceWindow(pieces))
        .catch(reasonOf)
        .finally(() => pieces.return())
      if (reason !== undefined) return { file: path, reason }
      if (zxid <= this.#reached + 1) file = path
    }
    if (this.#reached >= upTo) return undefined
    return { file, reason: `transactions are missing after zxid 0x${formatZxid(this.#reached)}` }
  }

  /** @returns what is wrong with the file's bytes */
  async #scanFile(window: PieceWindow): Promise<string | undefined> {
    if (!(await window.fill(logHeaderLength)) || !isLogHeader(window.bytes, 0))
      return 'the header is damaged'
    window.position = logHeaderLength
    const before = this.#reached
    let offset = logHeaderLength
    const damaged = (): string => `the record at byte ${offset} is damaged`
    while (window.available >= recordHeadLength || (await window.fill(recordHeadLength))) {
      const { bytes, position } = window
      const length = bytes.readInt32BE(position + 8)
      if (length < txnHeaderLength || bytes.readInt32BE(position) !== 0) break
      const zxid = txnZxid(bytes, position + frameStartLength, bytes.length)
      window.position += frameStartLength
      // The record is summed piece by piece, because a damaged length must not claim memory.
      let checksum = 1
      for (let left = length; left > 0;) {
        const end = window.position + Math.min(left, window.available)
        checksum = adler32(checksum, window.bytes, window.position, end)
        left -= end - window.position
        window.position = end
        if (window.available === 0 && !(await window.fill(1))) return damaged()
      }
      const isEnded = window.bytes[window.position++] === endMarker
      if (!isEnded || checksum !== bytes.readUInt32BE(position + 4)) return damaged()
      offset += frameStartLength + length + 1
      this.#take(zxid, this.#reached === before)
      if (this.#hasGap || zxid >= this.#range.upTo) return undefined
    }
    return (await isPadding(window)) ? undefined : damaged()
  }

  #take(zxid: Zxid, isFirstOfFile: boolean): void {
    this.hasRepeats ||= zxid <= this.#previous
    this.#previous = zxid
    this.#hasGap = isLogGap(this.#reached, zxid, isFirstOfFile, this.#range.expectedZxids)
    if (!this.#hasGap) this.#reached = Math.max(this.#reached, zxid)
  }
}

async function isPadding(window: PieceWindow): Promise<boolean> {
  while (await window.fill(1)) {
    if (!window.bytes.subarray(window.position).equals(Buffer.alloc(window.available))) return false
    window.position = window.bytes.length
  }
  return true
}
