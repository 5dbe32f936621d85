/**
 * What a server says about its ledger, so that a peer can tell whether the two continue each other (ADR 95). Zxids alone cannot show that,
 * because servers that have lost their data use them again.
 *
 *     lineage = long lastZxid · long committedZxid · boolean hasCommits · int chosenEpoch · vector<run>
 *     run     = long firstZxid · long previousZxid · long timeMs
 *
 * It follows the capabilities in a notification, in LEADERINFO, and in the hello of Raft and Paxos.
 */
import { boolean, type Codec, int, long, record, vector, zxid } from '../jute/codec.ts'
import { JuteError } from '../jute/jute-error.ts'
import { JuteReader } from '../jute/jute-reader.ts'
import type { Zxid } from '../txn/zxid.ts'

/** The transactions that one leader wrote in its epoch, or a standalone server between a start and a stop. */
export interface LedgerRun {
  readonly firstZxid: Zxid
  /** The zxid before the run: 0 if the ledger begins with it, and −1 if it is unknown. */
  readonly previousZxid: Zxid
  /** The time of its first transaction that has one, which identifies the run. 0 if it is unknown. */
  readonly timeMs: number
}

export interface Lineage {
  readonly lastZxid: Zxid
  /** A transaction that is known to be committed, or 0. */
  readonly committedZxid: Zxid
  /** Whether any transaction is known to be committed. The files of Apache ZooKeeper show that, but not which one. */
  readonly hasCommits: boolean
  /** An operator has chosen this ledger over any whose commits end before this epoch. 0 if none has. */
  readonly chosenEpoch: number
  /** The oldest and the newest of the known runs, in ascending order. */
  readonly runs: readonly LedgerRun[]
}

/** The most runs in a lineage. With these, it fits into the first packet of a connection and into the file `durableMark`. */
export const runCountMax = 12
/** So many of them are the oldest that are known, which tell ledgers of different origins apart however long they grow. */
export const oldestRunCount = 2

export const lineageCodec: Codec<Lineage> = record({
  lastZxid: zxid,
  committedZxid: zxid,
  hasCommits: boolean,
  chosenEpoch: int,
  runs: vector(record({ firstZxid: zxid, previousZxid: zxid, timeMs: long })),
})

/** @returns undefined if `bytes[start, end)` holds no lineage, as in the messages of Apache ZooKeeper and earlier releases */
export function readLineage(bytes: Uint8Array, start: number, end: number): Lineage | undefined {
  if (start >= end) return undefined
  try {
    const lineage = lineageCodec.decode(new JuteReader(bytes, start, end))
    return lineage.runs.length <= runCountMax ? lineage : undefined
  } catch (error) {
    if (error instanceof JuteError) return undefined
    throw error
  }
}
