/**
 * The file in which Raft and Paxos keep their hard state. Apache ZooKeeper ignores it.
 *
 * 1. The state in memory changes only after the new file is durable.
 * 2. At most one write is in flight.
 */
import {
  formatHardState,
  type HardState,
  hardStateFileName,
  parseHardState,
} from '@quorate/consensus'
import { type Disk, type Done, writeFileAtomically } from '@quorate/log'
import { readHead } from '@quorate/log/internal'
import { assertInvariant } from '@quorate/protocol'

/** Longer than any valid file. */
const fileBytesMax = 512

export class HardStateFile {
  readonly #disk: Disk
  readonly #directory: string
  #state: HardState | undefined
  #isWriting = false

  /** @param directory the version-2 folder of dataDir */
  constructor(disk: Disk, directory: string) {
    this.#disk = disk
    this.#directory = directory
  }

  /** Undefined if there is no file. */
  get state(): HardState | undefined {
    return this.#state
  }

  /** @throws EngineError HARD_STATE_BAD */
  read(): void {
    if (!this.#disk.list(this.#directory).includes(hardStateFileName)) return
    const bytes = readHead(this.#disk, this.#path, fileBytesMax)
    this.#state = parseHardState(String.fromCharCode(...bytes))
  }

  write(state: HardState, done: Done): void {
    assertInvariant(!this.#isWriting, 'at most one write of the hard state is in flight')
    this.#isWriting = true
    const bytes = Uint8Array.from(formatHardState(state), (letter) => letter.charCodeAt(0))
    writeFileAtomically(this.#disk, this.#path, bytes, (error) => {
      this.#isWriting = false
      if (error === undefined) this.#state = state
      done(error)
    })
  }

  get #path(): string {
    return `${this.#directory}/${hardStateFileName}`
  }
}
