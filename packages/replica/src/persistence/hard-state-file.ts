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
} from '@quorate/consensus/engine/hard-state'
import type { Disk, Done } from '@quorate/log/disk/disk'
import { readHead } from '@quorate/log/disk/read-file'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Spare, SpareFiles } from './spare-files.ts'

/** Longer than any valid file. */
const fileBytesMax = 512

export class HardStateFile {
  readonly #disk: Disk
  readonly #directory: string
  readonly #spares: SpareFiles
  #state: HardState | undefined
  #isWriting = false

  /** @param directory the version-2 folder of dataDir */
  constructor(disk: Disk, directory: string, spares: SpareFiles) {
    this.#spares = spares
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
    const bytes = readHead(this.#disk, `${this.#directory}/${hardStateFileName}`, fileBytesMax)
    this.#state = parseHardState(String.fromCharCode(...bytes))
  }

  write(state: HardState, done: Done): void {
    assertInvariant(!this.#isWriting, 'at most one write of the hard state is in flight')
    this.#isWriting = true
    if (state.epoch !== this.#state?.epoch) this.#spares.schedule([])
    this.#spares.replace(hardStateFileName, formatHardState(state), (error) => {
      this.#isWriting = false
      if (error === undefined) this.#state = state
      done(error)
    })
  }

  prepareVote(vote: HardState, done?: () => void): void {
    if (done === undefined) return this.#spares.schedule(sparesOf(vote, 'next'))
    for (const [index, spare] of sparesOf(vote, 'peer').entries())
      this.#spares.prepare(spare, index === 0 ? done : () => {})
  }

  isPrepared(state: HardState): boolean {
    return this.#spares.find(hardStateFileName, formatHardState(state)) !== undefined
  }
}

/** A Paxos acceptor goes on to accept the ballot that it has promised. */
function sparesOf(vote: HardState, kind: string): Spare[] {
  const states = vote.engine === 'paxos' ? [vote, { ...vote, acceptedEpoch: vote.epoch }] : [vote]
  return states.map((it, index) => [`${hardStateFileName}.${kind}${index}`, formatHardState(it)])
}
