/** Adds up the disk space of a server's replicas, which share its volumes and may run on different threads. */

export interface SpaceUsage {
  readonly replicaCount: number
  /** The replica's files in dataLogDir and in dataDir, including those that were set aside. */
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
  readonly keptDataBytes: number
  readonly keptLogBytes: number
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
  keptDataBytes: 0,
  keptLogBytes: 0,
}

const names = Object.keys(noUsage) as (keyof SpaceUsage)[]

export class SpaceLedger {
  readonly sums: BigInt64Array
  #own = noUsage

  /** @param sums those of another replica of the same server */
  constructor(sums?: BigInt64Array) {
    this.sums = sums ?? new BigInt64Array(new SharedArrayBuffer(8 * (names.length + 1)))
  }

  /** One shared element, which counts the threads that search the kept files. */
  get threadCount(): BigInt64Array {
    return this.sums.subarray(names.length)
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
