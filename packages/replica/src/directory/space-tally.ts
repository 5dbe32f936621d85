/** Measures and adds up the disk space of a server's replicas, which share its volumes and may run on different threads. */
import { bytesOf, type Inventory, ofKind, type StoredFile } from '@quorate/log/directory/inventory'
import { isForUndo } from '@quorate/log/directory/undo-files'
import type { ServerReplica } from '../composition/server-replica.ts'

export interface SpaceUsage {
  readonly replicaCount: number
  /** The replica's files on each volume. With a single volume, all count as data. */
  readonly logBytes: number
  readonly dataBytes: number
  /** The logs that began after the newest snapshot or checkpoint. */
  readonly recentLogBytes: number
  /** The part of `dataBytes` that cannot be freed: one snapshot, or a compacted store. */
  readonly baseBytes: number
  /** The expected size of the next snapshot, or of a copy of the store. */
  readonly copyBytes: number
  /** What has been written of unfinished snapshots. */
  readonly unfinishedBytes: number
  readonly historyBytes: number
  /** The parts of `dataBytes` and `logBytes` that only an undo needs. */
  readonly dataUndoBytes: number
  readonly logUndoBytes: number
  /** The parts that a shortage could take. */
  readonly dataSurplusBytes: number
  readonly logSurplusBytes: number
  /** The growth of the log since the first measurement. */
  readonly loggedBytes: number
}

export const noUsage: SpaceUsage = {
  replicaCount: 0,
  logBytes: 0,
  dataBytes: 0,
  recentLogBytes: 0,
  baseBytes: 0,
  copyBytes: 0,
  unfinishedBytes: 0,
  historyBytes: 0,
  dataUndoBytes: 0,
  logUndoBytes: 0,
  dataSurplusBytes: 0,
  logSurplusBytes: 0,
  loggedBytes: 0,
}

const names = Object.keys(noUsage) as (keyof SpaceUsage)[]
const threadCountAt = names.length
const copyLackAt = names.length + 1
const rootUnsavedAt = names.length + 2

export class SpaceTally {
  readonly sums: BigInt64Array
  #own = noUsage

  /** @param sums those of another replica of the same server */
  constructor(sums?: BigInt64Array) {
    this.sums = sums ?? new BigInt64Array(new SharedArrayBuffer(8 * (rootUnsavedAt + 1)))
  }

  /** One shared element, which counts the threads that search the kept files. */
  get threadCount(): BigInt64Array {
    return this.sums.subarray(threadCountAt, threadCountAt + 1)
  }

  /** Whether the root group's data would not survive a restart. Its replica sets this, and those of the data groups read it. */
  get isRootUnsaved(): boolean {
    return Atomics.load(this.sums, rootUnsavedAt) !== 0n
  }

  set isRootUnsaved(isUnsaved: boolean) {
    Atomics.store(this.sums, rootUnsavedAt, BigInt(isUnsaved))
  }

  /** A replica has stopped because its leader's data did not fit, and its own files have freed this much too little. */
  addCopyLack(bytes: number): void {
    Atomics.add(this.sums, copyLackAt, BigInt(Math.ceil(bytes)))
  }

  /** Returns and resets the sum of {@link addCopyLack}. Call it when all replicas have stopped, so that their files may be removed. */
  takeCopyLack(): number {
    return Number(Atomics.exchange(this.sums, copyLackAt, 0n))
  }

  /** Until this replica's next measurement, the others would count a removed file both as free space and as a file. */
  deduct({ volume, bytes }: Pick<StoredFile, 'volume' | 'bytes'>): void {
    const name = `${volume}Bytes` as const
    this.publish({ ...this.#own, [name]: Math.max(this.#own[name] - bytes, 0) })
  }

  withdraw(): void {
    this.publish(noUsage)
  }

  /** Replaces this replica's entry. @returns the total of all replicas */
  publish(own: SpaceUsage): SpaceUsage {
    const total = { ...noUsage }
    for (const [index, name] of names.entries()) {
      const growth = BigInt(Math.round(own[name]) - Math.round(this.#own[name]))
      total[name] = Number(Atomics.add(this.sums, index, growth) + growth)
    }
    this.#own = own
    return total
  }
}

/** The lengths, the ACL reference and the Stat of a node in a snapshot. */
const bytesPerNode = 76

/** The size of an uncompressed snapshot, at least. */
export function treeBytesOf({ tree: { znodes } }: ServerReplica): number {
  return znodes.contentBytes + bytesPerNode * znodes.count
}

interface MeteredReplica {
  readonly replica: ServerReplica
  readonly isStored: boolean
  readonly compressesSnapshots: boolean
}

export class UsageMeter {
  readonly #parts: MeteredReplica
  /** The newest snapshot, and the size of the tree when it was first seen. */
  #newest = { path: '', treeBytes: 0 }
  #lastLog = { zxid: Infinity, bytes: 0 }
  #lastZxid = Infinity
  #loggedBytes = 0

  constructor(parts: MeteredReplica) {
    this.#parts = parts
  }

  measure(files: Inventory, surplus: Inventory): SpaceUsage {
    const { replica, isStored, compressesSnapshots } = this.#parts
    const logs = ofKind(files, 'log')
    const forUndo = files.filter(isForUndo)
    const newest = ofKind(files, 'snapshot').at(-1) ?? { path: '', zxid: 0, bytes: 0 }
    const storeBytes = replica.storeStatus()?.diskBytes ?? 0
    // A damaged replica has no tree, but the server's other replicas must leave room for its repair.
    const lostBytes = replica.damage && newest.bytes + bytesOf(ofKind(files, 'database'))
    const treeBytes = lostBytes ?? treeBytesOf(replica)
    if (this.#newest.path !== newest.path) this.#newest = { path: newest.path, treeBytes }
    const snapshotBytes = compressesSnapshots
      ? Math.min(treeBytes, newest.bytes + Math.max(treeBytes - this.#newest.treeBytes, 0))
      : treeBytes
    const written = logs.filter(({ zxid }) => zxid >= this.#lastLog.zxid)
    // Small records fill preallocated space, so the file may not show them.
    const bytesMin = replica.lastZxid > this.#lastZxid ? 1 : 0
    this.#loggedBytes += Math.max(bytesOf(written) - this.#lastLog.bytes, bytesMin)
    this.#lastZxid = replica.lastZxid
    this.#lastLog = logs.at(-1) ?? { zxid: 0, bytes: 0 }
    return {
      replicaCount: 1,
      logBytes: bytesOf(files, 'log'),
      dataBytes: bytesOf(files, 'data'),
      recentLogBytes: bytesOf(logs.filter(({ zxid }) => zxid > newest.zxid)),
      baseBytes: isStored ? Math.min(storeBytes, treeBytes) : Math.max(newest.bytes, snapshotBytes),
      copyBytes: isStored ? Math.max(storeBytes, treeBytes) : snapshotBytes,
      unfinishedBytes: bytesOf(ofKind(files, 'unfinished', 'unfinishedExport')),
      historyBytes: replica.changeJournal?.status().diskBytes ?? 0,
      dataUndoBytes: bytesOf(forUndo, 'data'),
      logUndoBytes: bytesOf(forUndo, 'log'),
      dataSurplusBytes: bytesOf(surplus, 'data'),
      logSurplusBytes: bytesOf(surplus, 'log'),
      loggedBytes: this.#loggedBytes,
    }
  }
}
