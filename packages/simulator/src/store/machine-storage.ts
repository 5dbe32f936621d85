/** The storage mode of one machine: its store, and the settings that its operator chooses at each start. */
import { isStoredDirectory } from '@quorate/log/recovery/checkpoint-marker'
import type { DiskStorage } from '@quorate/replica/composition/disk-storage'
import type { Tree } from '@quorate/tree/tree'
import { dataDirectory, type SimulatedDisk } from '../disk/simulated-disk.ts'
import { type TreeView, viewTree } from '../history/tree-view.ts'
import type { Host } from '../host.ts'
import type { Prng } from '../prng.ts'
import type { World } from '../world.ts'
import { SimulatedStore } from './simulated-store.ts'
import { drawStoreSettings, type StoreSettings } from './storage-choice.ts'

const switchChance = 0.35

export class MachineStorage {
  readonly #world: World
  readonly #host: Host
  readonly #disk: SimulatedDisk
  readonly #random: Prng
  #store: SimulatedStore
  #settings: StoreSettings
  #isStored: boolean
  #usesStore = false

  constructor(world: World, host: Host, disk: SimulatedDisk) {
    this.#world = world
    this.#host = host
    this.#disk = disk
    this.#random = world.random.fork(`store of ${host.name}`)
    this.#settings = drawStoreSettings(this.#random)
    this.#store = this.#newStore()
    this.#isStored =
      world.storage === 'mixed' ? this.#random.chance(0.5) : world.storage === 'stored'
  }

  get store(): SimulatedStore {
    return this.#store
  }

  get isStored(): boolean {
    return this.#isStored
  }

  /** Whether the latest process was given the store, to use it or to migrate from it. */
  get usesStore(): boolean {
    return this.#usesStore
  }

  /** Chooses the `store` option for a process that starts, as the real server derives it from its configuration and its files. */
  configure(): DiskStorage['store'] {
    const { storage = 'memory' } = this.#world
    if (storage === 'memory') return undefined
    if (storage === 'mixed' && this.#random.chance(switchChance)) this.#isStored = !this.#isStored
    const directory = this.#store
    const settings = (this.#settings = drawStoreSettings(this.#random))
    const mode = this.#isStored ? JSON.stringify(settings) : 'memory'
    this.#host.note('starts with the storage %', mode)
    this.#usesStore =
      this.#isStored || directory.hasStore() || isStoredDirectory(this.#disk, dataDirectory)
    if (!this.#usesStore) return undefined
    const { cacheBytes, flushTxnCount } = settings
    return { directory, cacheBytes, flushTxnCount, migratesToMemory: !this.#isStored }
  }

  /** The disk is replaced by an empty one. */
  wipe(): void {
    this.#store = this.#newStore()
  }

  view(tree: Tree): TreeView {
    return this.#store.inspect(() => viewTree(tree))
  }

  #newStore(): SimulatedStore {
    const world = this.#world
    const host = this.#host
    const disk = this.#disk
    return new SimulatedStore({
      world,
      host,
      disk,
      random: this.#random,
      settings: () => this.#settings,
    })
  }
}
