/**
 * The machine of a test server, with its disks in memory. It outlives the server, and a restarted server finds the data that a real
 * disk would have kept.
 */
import { connect, type NetConnectOpts, type Socket } from 'node:net'
import type { Clock } from '@quorate/client'
import { realTimeWorld } from '@quorate/client/node/node-world'
import type { Disk } from '@quorate/log/disk/disk'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import type { Machine } from '@quorate/server/machine'
import type { ConfigurationDisk } from '@quorate/server/membership-store/configuration-disk'
import type { Releasable } from '@quorate/server/storage/data-lock'
import type { DirectoryTree } from '@quorate/server/storage/group-directories'
import type { MachineStores } from '@quorate/server/storage/tree-stores'
import { DiskFaults, DiskMount, FaultyDisk } from './faulty-disk.ts'
import { FaultyStores } from './faulty-stores.ts'

/** Dials a member of the ensemble. */
type Connect = Machine['connect']

export class MemoryMachine implements Machine {
  readonly faults: DiskFaults = new DiskFaults()
  /** A repaired disk always takes writes, so the server need not slow down its checks. */
  readonly isFreeSpaceExact = true
  readonly connect: Connect
  #disk = new MemoryDisk()
  readonly #storesByDataDir = new Map<string, FaultyStores>()
  readonly #configurationFiles = new Map<string, Uint8Array>()
  readonly #clock: Pick<Clock, 'wakeAfter'>
  #mount: DiskMount

  readonly #secretByPath = new Map<string, string>()

  readonly secretDisk: NonNullable<Machine['secretDisk']> = {
    read: (path) => this.#secretByPath.get(path),
    save: (path, text) => Promise.resolve(void this.#secretByPath.set(path, text)),
  }

  readonly configurationDisk: ConfigurationDisk = {
    read: (path) => this.#configurationFiles.get(path),
    replace: (path, bytes, done) => {
      this.#configurationFiles.set(path, bytes.slice())
      done()
    },
    remove: (path, done) => {
      this.#configurationFiles.delete(path)
      done()
    },
  }

  constructor(
    options: {
      /** The clock that times the delays of a slow disk. Default: real time. */
      readonly clock?: Pick<Clock, 'wakeAfter'>
      readonly connect?: Connect
    } = {},
  ) {
    this.#clock = options.clock ?? realTimeWorld.clock
    this.#mount = new DiskMount(this.#clock)
    this.connect =
      options.connect ?? ((_serverId: number, to: NetConnectOpts): Socket => connect(to))
  }

  /** No lock is needed, because no other process can reach this disk. */
  lock(): Releasable {
    return { release() {} }
  }

  // Only its own server writes to this disk, so it has no misplaced, lost or inherited files.
  readonly missingDataWarnings: Machine['missingDataWarnings'] = () => []
  readonly checkDataPlace: Machine['checkDataPlace'] = () => {}
  readonly findLostFiles: Machine['findLostFiles'] = () => undefined
  readonly keepInheritedFiles: Machine['keepInheritedFiles'] = () => Promise.resolve(undefined)

  /** The disk has no quota, so {@link freeBytes} alone decides. */
  canWrite(): Promise<boolean> {
    return Promise.resolve(true)
  }

  openDisk(): Disk {
    return new FaultyDisk(this.#disk, this.faults, this.#mount)
  }

  readonly openStores = (dataDir = ''): MachineStores => {
    const stores = this.#storesByDataDir.get(dataDir) ?? new FaultyStores(this.faults)
    this.#storesByDataDir.set(dataDir, stores)
    return stores.open(this.#mount)
  }

  readonly directoryTree: DirectoryTree = memoryDirectoryTree(
    () => this.#disk,
    (directory) => this.#storesByDataDir.delete(directory),
  )

  freeBytes(): Promise<number> {
    return Promise.resolve(this.faults.failure === undefined ? Infinity : 0)
  }

  /** Removes the disk's faults, and completes the delayed operations. */
  repair(): void {
    this.faults.repair()
    this.#mount.cancelDelays()
  }

  /** Simulates a power failure: data that was not fsynced is lost, and the running server writes nothing more. */
  crash(): void {
    this.#mount.end()
    this.#mount = new DiskMount(this.#clock)
    this.#disk.crash()
    for (const stores of this.#storesByDataDir.values()) stores.crash()
  }

  /** Replaces the data disk with an empty one. The configuration files remain. No server may be running. */
  wipe(): void {
    this.#disk = new MemoryDisk()
    this.#storesByDataDir.clear()
  }
}

/**
 * The directories of data groups on a MemoryDisk, which knows only the paths of files.
 * @param removed is called for each removed directory, whose store is kept elsewhere
 */
function memoryDirectoryTree(
  disk: () => MemoryDisk,
  removed: (directory: string) => void,
): DirectoryTree {
  return {
    list(directory) {
      const paths = disk().pathsBelow(directory)
      return [...new Set(paths.map((path) => path.slice(directory.length + 1).split('/')[0]!))]
    },
    remove(directory) {
      for (const path of disk().pathsBelow(directory)) {
        disk().remove(path)
        disk().syncDirectory(path.slice(0, path.lastIndexOf('/')))
      }
      removed(directory)
      return Promise.resolve()
    },
  }
}
