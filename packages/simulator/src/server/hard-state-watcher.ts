/** Reports the hard state of a Raft or Paxos server to the checkers whenever a new record has become durable. */
import { EngineError } from '@quorate/consensus/engine/engine-error'
import {
  type HardState,
  hardStateFileName,
  parseHardState,
} from '@quorate/consensus/engine/hard-state'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import type { SimulatedDisk } from '../disk/simulated-disk.ts'
import type { World } from '../world.ts'
import { stateDirectory } from '../disk/file-damage.ts'

export class HardStateWatcher {
  readonly #server: string
  readonly #disk: SimulatedDisk
  readonly #world: World
  readonly #nameOf: (serverId: number) => string
  #text: string | undefined
  #state: HardState | undefined

  constructor(
    server: string,
    disk: SimulatedDisk,
    world: World,
    nameOf: (serverId: number) => string,
  ) {
    this.#nameOf = nameOf
    this.#server = server
    this.#disk = disk
    this.#world = world
  }

  /** The last record that was durable. */
  get state(): HardState | undefined {
    return this.#state
  }

  /** The record that the next start would read, which may not be durable yet. */
  get writtenState(): HardState | undefined {
    const bytes = this.#disk.contents(`${stateDirectory}/${hardStateFileName}`)
    return bytes && parseIntact(utf8Decode(bytes))
  }

  /** The disk is lost or damaged. */
  forget(): void {
    this.#text = undefined
    this.#state = undefined
  }

  /** The file is replaced by a rename, so a record is durable once its directory has been fsynced. */
  directorySynced(directory: string, isRepairing: boolean): void {
    if (directory !== stateDirectory) return
    const bytes = this.#disk.contents(`${directory}/${hardStateFileName}`)
    const text = bytes && utf8Decode(bytes)
    if (text === undefined || text === this.#text) return
    this.#text = text
    const state = parseIntact(text)
    this.#state = state
    if (state === undefined) return
    const candidate = this.#nameOf(state.votedFor)
    this.#world.observe({
      type: 'hardStateOnDisk',
      server: this.#server,
      state,
      candidate,
      isRepairing,
    })
  }
}

/** Returns undefined for a damaged record, which the server itself must report. */
function parseIntact(text: string): HardState | undefined {
  try {
    return parseHardState(text)
  } catch (error) {
    if (error instanceof EngineError) return undefined
    throw error
  }
}
