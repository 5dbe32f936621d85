/** Decides from the configuration and the data directory whether a server needs a key-value store, and with which budget. */
import type { ServerConfig } from '@quorate/config/server-config'
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import type { Disk } from '@quorate/log/disk/disk'
import { isStoredDirectory } from '@quorate/log/recovery/checkpoint-marker'
import { readRepairNote } from '@quorate/log/damage/repair-note'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { StoreOptions } from '@quorate/replica/persistence/stored/store-options'
import type { StoreDirectory } from '@quorate/tree/stored/ports/store-directory'
import { descriptorSharesOf } from '../network/descriptor-shares.ts'
import { loadBinding } from './rocksdb/binding.ts'
import { memorySharesOf } from './rocksdb/memory-shares.ts'
import { RocksDirectory, type RocksDirectoryOptions } from './rocksdb/rocks-directory.ts'
import { StoreFiles } from './rocksdb/store-files.ts'

/** The stores in one data directory, for one run of a server. */
export interface MachineStores {
  readonly directory: StoreDirectory
  /** @throws ServerError STORAGE_UNAVAILABLE if no store can be opened on this machine */
  checkAvailable(): void
  /** Whether anything is stored, including what an interrupted migration has left. */
  hasFiles(): boolean
  /** The disk space of all stores and checkpoints. */
  measureDiskBytes(): Promise<number>
  /** Frees the space of overwritten and deleted values in the open store. */
  compact(): Promise<void>
  /** Whether the files of the open store have been deleted. */
  isDeleted(): Promise<boolean>
  /** Closes what is still open, and resolves when the directory no longer changes. */
  close(): Promise<void>
}

export type OpenStores = (dataDir: string, budgetBytes: number) => MachineStores

export interface TreeStores {
  /** For the replica. */
  readonly options: StoreOptions
  readonly files: MachineStores
}

function openRocksStores(
  options: Required<Omit<RocksDirectoryOptions, 'isReadOnly'>>,
): MachineStores {
  const directory = new RocksDirectory(options)
  return {
    directory,
    checkAvailable: () => void loadBinding(),
    hasFiles: () => directory.hasFiles(),
    measureDiskBytes: () => new StoreFiles(options.dataDir).measureBytes(),
    compact: () => directory.compact(),
    isDeleted: () => directory.isDeleted(),
    close: async () => {
      directory.close()
      await directory.whenIdle()
    },
  }
}

export function isStoredMode(config: Pick<ServerConfig, 'storage'>): boolean {
  return config.storage.mode === 'rocksdb'
}

/**
 * Changes no file. Returns undefined if the tree is kept in memory and there is nothing to convert.
 * @throws ServerError STORAGE_UNAVAILABLE
 */
export function treeStoresOf(
  config: ServerConfig,
  machine: { readonly openStores?: OpenStores },
  disk: Disk,
  superseded?: RocksDirectoryOptions['superseded'],
): TreeStores | undefined {
  const budgetBytes = config.storage.cacheBytes
  const { dataDir } = config
  const files =
    machine.openStores?.(dataDir, budgetBytes) ??
    openRocksStores({
      dataDir,
      budgetBytes,
      superseded,
      openFilesMax: descriptorSharesOf(config).storeFilesMax,
      repairNumber: () => readRepairNote(disk, versionDirectory(dataDir))?.number,
      isUnmarked: lacksSnapshots(disk, dataDir),
    })
  const migratesToMemory = !isStoredMode(config)
  if (!migratesToMemory || hasMarkers(disk, config.dataDir)) files.checkAvailable()
  else if (!files.hasFiles()) return undefined
  const cacheBytes = memorySharesOf(budgetBytes).treeBytes
  return { options: { directory: files.directory, cacheBytes, migratesToMemory }, files }
}

/** For `quorate server --check`. @throws ServerError STORAGE_UNAVAILABLE */
export function checkStorage(disk: Disk, config: ServerConfig): void {
  treeStoresOf(config, {}, disk)
}

/** An interrupted installation of a leader's state may have removed the snapshot files on purpose. */
function lacksSnapshots(disk: Disk, dataDir: string): boolean {
  const directory = versionDirectory(dataDir)
  const findFile = () => listSnapshots(disk, directory)[0] ?? pendingReceivedState(disk, directory)
  return ifReadable(findFile) === undefined
}

function hasMarkers(disk: Disk, dataDir: string): boolean {
  // Recovery reports a directory that cannot be read.
  return ifReadable(() => isStoredDirectory(disk, dataDir)) ?? false
}
