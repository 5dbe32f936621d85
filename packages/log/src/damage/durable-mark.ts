/**
 * The file `durableMark`, in the version-2 folder of dataDir, says how much this server is known to have stored. The other files cannot
 * show that their own end is missing. It holds two copies of one line, each padded with spaces to whole sectors: the Adler-32 of a JSON
 * object in hexadecimal, and that object. The first intact copy counts.
 *
 *     5c1e2b7a {"version":1,"engine":"zab","epoch":2,"currentEpoch":2,"durable":8589934601,"committed":8589934600,"epochEnds":[],"peers":[2],
 *               "chosenEpoch":0,"runs":[[8589934593,0,1767225600000]]}
 *
 * 1. Every value is a lower bound, so an older mark is only weaker evidence. An unreadable one counts as absent.
 * 2. Apache ZooKeeper and earlier releases leave the file unchanged. They never remove committed transactions, and they truncate others
 *    only for a new leader. So `durable` is evidence only while the epoch on disk is still `epoch`.
 */
import { adler32 } from '@quorate/protocol/platform/adler32'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { counterOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Disk } from '../disk/disk.ts'
import { readHead } from '../disk/read-file.ts'
import { sectorBytes } from '../txn-log/log-format.ts'

export const durableMarkName = 'durableMark'

/** What an engine has stored besides the log. */
export interface MarkedEpochs {
  /** `none` on a standalone server, and until Raft or Paxos has stored its state. */
  readonly engine: string
  /** Zab's acceptedEpoch, Raft's term or the promised Paxos ballot. */
  readonly epoch: number
  /** 0 unless the engine is Zab. */
  readonly currentEpoch: number
}

export interface DurableMark extends MarkedEpochs {
  /** The log was fsynced up to this transaction. */
  readonly durable: Zxid
  /** A committed transaction, at most `durable`. */
  readonly committed: Zxid
  /** The last transactions of the most recent epochs. */
  readonly epochEnds: readonly Zxid[]
  /** The Zab peers that are known to have had data. */
  readonly peers: readonly number[]
  /** See `Lineage`. Releases before 0.10.0 ignore the two, and drop them when they write the file. */
  readonly chosenEpoch?: number
  /** The committed runs. */
  readonly runs?: readonly (readonly [firstZxid: Zxid, previousZxid: Zxid, timeMs: number])[]
}

const fileBytesMax = 8_192
/** A shorter copy would leave the end of a longer one behind. The values that change often are all in the first sector. */
const copyBytesMin = 2 * sectorBytes

export function formatDurableMark(mark: DurableMark): Uint8Array {
  const json = JSON.stringify({ version: 1, ...mark })
  const line = `${checksumOf(json)} ${json}`
  const length = Math.max(copyBytesMin, Math.ceil((line.length + 1) / sectorBytes) * sectorBytes)
  return utf8Encode(`${line.padEnd(length - 1)}\n`.repeat(2))
}

/** @param directory the version-2 folder of dataDir */
export function readDurableMark(disk: Disk, directory: string): DurableMark | undefined {
  try {
    const head = readHead(disk, `${directory}/${durableMarkName}`, fileBytesMax)
    const copies = String.fromCharCode(...head).matchAll(/([0-9a-f]{1,8}) (\{[^{}]*\})/g)
    const json = [...copies].find(([, checksum, text]) => checksum === checksumOf(text!))?.[2]
    if (json === undefined) return undefined
    const { version, ...mark } = JSON.parse(json) as DurableMark & { readonly version: number }
    return version === 1 ? mark : undefined
  } catch {
    return undefined
  }
}

/** The transactions that the ledger must contain, in ascending order. @param found the epochs that are on disk now */
export function expectedZxidsOf(mark: DurableMark | undefined, found: MarkedEpochs): Zxid[] {
  if (mark === undefined) return []
  const isCurrent = mark.engine === found.engine && mark.epoch === found.epoch
  const last = isCurrent ? mark.durable : mark.committed
  return [...mark.epochEnds, mark.committed, last]
    .filter((zxid) => zxid <= last && (counterOf(zxid) !== 0 || zxid === last) && zxid > 0)
    .toSorted((a, b) => a - b)
}

function checksumOf(text: string): string {
  const bytes = utf8Encode(text)
  return (adler32(1, bytes, 0, bytes.length) >>> 0).toString(16)
}
