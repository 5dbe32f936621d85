/**
 * Bounds the memory of watches.
 *
 * 1. Long paths have a limit of their own. A path need not exist to be watched and can be as long as a request, so a few thousand watches
 *    could otherwise take gigabytes.
 * 2. While the server's memory is full, the watches grow by a small reserve at most. Clients can therefore still renew the watches that
 *    have fired, and restore theirs after a reconnect.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import type { WatchKind, WatchTable } from '@quorate/tree/watches/watch-table'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { ReplicaReport } from '../driver-port.ts'
import type { MemoryPressure } from '../memory/memory-pressure.ts'
import { isExempt } from '../memory/new-load.ts'
import type { ReplicaOptions } from '../replica-options.ts'

const bytesMaxDefault = 256 * 1_048_576
/** A generous estimate of a watch's memory. The table's real size changes in steps, and does not fall with each watch that fires. */
const watchBytes = 512

export interface WatchBudgetHost {
  watchRefused(): void
  report(report: ReplicaReport): void
  drop(connection: ClientConnection, code: LogCode, reason: string): void
}

export class WatchBudget {
  readonly #watches: WatchTable
  readonly #bytesMax: number
  readonly #host: WatchBudgetHost
  /** The connections for which a refused watch has been logged, so that each is logged only once. */
  readonly #reported = new WeakSet<ClientConnection>()
  readonly #memory: MemoryPressure | undefined
  /** The most that the watches may take during one period of full memory. */
  #ceiling = { fullCount: -1, bytes: 0 }

  constructor(watches: WatchTable, options: ReplicaOptions, host: WatchBudgetHost) {
    this.#watches = watches
    this.#bytesMax = options.longWatchPathBytesMax ?? bytesMaxDefault
    this.#host = host
    this.#memory = options.memory
  }

  /**
   * Sets a watch on the path `bytes[start, end)` if it fits, and returns whether it did.
   *
   * Compatibility: at the limit quorate.longWatchPathBytes, a request for a watch on another path of more than 1,024 bytes fails with
   * SystemError. Apache ZooKeeper has no limit.
   */
  add(
    kind: WatchKind,
    bytes: Uint8Array,
    start: number,
    end: number,
    connection: ClientConnection,
  ): boolean {
    const watches = this.#watches
    const addedBytes = watches.addedLongPathBytes(kind, bytes, start, end)
    if (addedBytes > 0 && watches.longPathBytes + addedBytes > this.#bytesMax) {
      this.#refuse(connection, end - start)
      return false
    }
    if (
      this.#memory?.isFull === true &&
      !this.#fitsReserve(this.#memory) &&
      !isExempt(connection)
    ) {
      this.#memory.refused()
      return false
    }
    if (kind === 'data') watches.addData(bytes, start, end, connection)
    else if (kind === 'child') watches.addChild(bytes, start, end, connection)
    else if (kind === 'persistent') watches.addPersistent(bytes, start, end, connection)
    else watches.addPersistentRecursive(bytes, start, end, connection)
    return true
  }

  /** Disconnects a client whose setWatches exceeds the limit. It would ignore an error reply and wait for events that never come. */
  disconnect(connection: ClientConnection): void {
    const limit = this.#memory?.isFull === true ? 'the memory budget' : 'quorate.longWatchPathBytes'
    const reason = `The watches of a reconnecting client do not fit in ${limit}`
    this.#host.drop(connection, 'WATCH_LIMIT_REACHED', reason)
  }

  #fitsReserve({ fullCount, watchReserveBytes }: MemoryPressure): boolean {
    const bytes = this.#watches.watchCount * watchBytes + this.#watches.longPathBytes
    if (this.#ceiling.fullCount !== fullCount)
      this.#ceiling = { fullCount, bytes: bytes + watchReserveBytes }
    return bytes < this.#ceiling.bytes
  }

  #refuse(connection: ClientConnection, pathBytes: number): void {
    this.#host.watchRefused()
    if (this.#reported.has(connection)) return
    this.#reported.add(connection)
    this.#host.report({
      level: 'warn',
      code: 'WATCH_LIMIT_REACHED',
      message:
        `Refused a watch on a path of ${pathBytes} bytes: watches on long paths have reached their limit of ${this.#bytesMax} bytes. ` +
        'Use shorter paths or raise quorate.longWatchPathBytes.',
      fields: connection.logFields,
    })
  }
}
