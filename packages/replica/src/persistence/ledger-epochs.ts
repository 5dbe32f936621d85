/**
 * The currentEpoch and acceptedEpoch of one member.
 *
 * 1. A value in memory changes only after its file is durable (ZOOKEEPER-2307).
 * 2. At most one write is in flight. A new role's write waits for any write that the previous role left in flight.
 *
 * Compatibility: the server starts even if its log or snapshot is from a later epoch than currentEpoch. A synchronisation that is
 * interrupted before NEWLEADER leaves this state, and all of that data came from the leader of that epoch. The server votes with the
 * currentEpoch that it has. Apache ZooKeeper uses currentEpoch.tmp, or refuses to start (ZOOKEEPER-1653, 4269). Quorate ignores the tmp
 * file, because its epoch was never acknowledged and the file may be torn.
 */
import type { Disk } from '@quorate/log/disk/disk'
import { type EpochName, readEpoch } from '@quorate/log/disk/epoch-files'
import { LogError } from '@quorate/log/log-error'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { SpareFiles } from './spare-files.ts'

const names: readonly EpochName[] = ['acceptedEpoch', 'currentEpoch']

interface EpochWrite {
  readonly name: EpochName
  readonly value: number
  readonly done: () => void
}

export class LedgerEpochs {
  currentEpoch = 0
  acceptedEpoch = 0
  readonly #disk: Disk
  readonly #directory: string
  readonly #spares: SpareFiles
  readonly #failed: (error: Error) => void
  readonly #waiting: EpochWrite[] = []
  #isCurrentWritten = false
  #isAcceptedWritten = false
  #isWriting = false
  #isOver = false

  /** @param directory the version-2 folder of dataDir */
  constructor(disk: Disk, directory: string, spares: SpareFiles, failed: (error: Error) => void) {
    this.#spares = spares
    this.#disk = disk
    this.#directory = directory
    this.#failed = failed
  }

  /**
   * Reads the files. A missing epoch is derived from the last zxid, as Apache ZooKeeper does for the data of a standalone server. The
   * derived value is not written yet.
   * @throws LogError EPOCH_FILE_BAD, EPOCH_ORDER
   */
  read(lastZxid: Zxid): void {
    const epoch = epochOf(lastZxid)
    const current = readEpoch(this.#disk, this.#directory, 'currentEpoch')
    const accepted = readEpoch(this.#disk, this.#directory, 'acceptedEpoch')
    this.currentEpoch = current ?? epoch
    if (accepted !== undefined && accepted < this.currentEpoch) {
      throw new LogError(
        'EPOCH_ORDER',
        `acceptedEpoch is ${accepted}, but currentEpoch is ${this.currentEpoch}; it must not be lower`,
        { file: `${this.#directory}/acceptedEpoch` },
      )
    }
    // An epoch that already has transactions must never be promised again.
    this.acceptedEpoch = Math.max(accepted ?? this.currentEpoch, epoch)
    this.#isCurrentWritten = current === this.currentEpoch
    this.#isAcceptedWritten = accepted === this.acceptedEpoch
  }

  /** Writes the epochs that {@link read} derived. acceptedEpoch goes first, so that a crash in between leaves consistent files. */
  writeDerived(done: () => void): void {
    const writeCurrent = (): void => {
      if (this.#isCurrentWritten) done()
      else this.write('currentEpoch', this.currentEpoch, done)
    }
    if (this.#isAcceptedWritten) writeCurrent()
    else this.write('acceptedEpoch', this.acceptedEpoch, writeCurrent)
  }

  write(name: EpochName, value: number, done: () => void): void {
    this.#waiting.push({ name, value, done })
    this.#writeNext()
  }

  /** Stops all further writes and callbacks. */
  stop(): void {
    this.#isOver = true
  }

  #writeNext(): void {
    if (this.#isWriting || this.#isOver) return
    const next = this.#waiting.shift()
    if (next === undefined) return
    this.#isWriting = true
    this.#spares.schedule([])
    this.#spares.replace(next.name, `${next.value}`, (error) => {
      if (this.#isOver) return
      if (error !== undefined) return this.#failed(error)
      assertInvariant(this.#isWriting, 'each write of an epoch completes once', next.name)
      this.#isWriting = false
      this[next.name] = next.value
      if (next.name === 'currentEpoch' && next.value > 0)
        this.#spares.schedule(names.map((name) => [`${name}.next`, `${this.acceptedEpoch + 1}`]))
      next.done()
      this.#writeNext()
    })
  }
}
