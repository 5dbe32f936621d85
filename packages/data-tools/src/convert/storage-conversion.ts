/**
 * Changes the storage mode of stopped servers, with the same migration as a server's start. Each server is converted on its own, and the
 * data of all its groups before its configuration. A server that starts after an interruption therefore migrates to the mode that it is
 * configured for.
 */
import { listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { isStoredDirectory } from '@quorate/log/recovery/checkpoint-marker'
import type { PausedLoad } from '@quorate/log/recovery/sliced-load'
import { migrateToMemory } from '@quorate/log/recovery/stored/migrate-to-memory'
import {
  recoverStored,
  type StoredRecoveryOptions,
} from '@quorate/log/recovery/stored/stored-recovery'
import { pendingReceivedState } from '@quorate/log/transfer/received-state'
import { replyOf } from '@quorate/log/disk/background'
import { neededLogZxidIn } from '@quorate/replica/change-journal/stopped-journal'
import type { StorageMode } from '@quorate/config/keys/storage-keys'
import type { ServerConfig } from '@quorate/config/server-config'
import { nativeDecompressor } from '@quorate/server/platform/native-gzip'
import { readDataEngine } from '@quorate/server/storage/data-engine'
import { checkDirectoryEngine } from '@quorate/server/storage/engine-check'
import { checkStorage, treeStoresOf } from '@quorate/server/storage/tree-stores'
import { GroupDirectories } from '@quorate/server/storage/group-directories'
import { linkInheritedFiles } from '@quorate/server/storage/inherited-files'
import { checkRecoveryFinished } from '@quorate/server/storage/partition-check'
import { examineStopped } from '@quorate/server/storage/stopped-verdict'
import { editConfigFile, withSetting } from '../commit/config-edit.ts'
import { showLoad, toolDisk } from '../files/tool-disk.ts'
import type { Progress, Reporter } from '../reporting.ts'
import {
  type Launcher,
  type ServerList,
  type StoppedServer,
  withStoppedServers,
} from '../servers/stopped-servers.ts'
import { configOf, flagsOf } from '../servers/stored-config.ts'
import { ConvertError, refusal } from './convert-error.ts'

const modeKey = 'quorate.storage'

/** A change of the storage mode. */
export interface StorageRequest {
  readonly storage: StorageMode
  readonly isDryRun: boolean
}

/** @throws ConvertError, or the error of a disk */
export function convertStorage(
  open: () => ServerList,
  { storage, isDryRun }: StorageRequest,
  { say, startProgress }: Reporter,
): Promise<void> {
  const read = (names: readonly string[]) => names.map((name) => readServer(name, storage))
  const search = { open, read, refuse: refusal }
  return withStoppedServers(search, async ({ servers, launcher, lock }) => {
    if (isDryRun) {
      for (const replica of servers.flatMap(replicasOf))
        say(
          `${replica.dataDir} would be converted from ${modeOf(replica) ?? 'an empty directory'} to ${storage}.`,
        )
      return say('Dry run: nothing was changed.')
    }
    for (const server of servers) {
      if (replicasOf(server).some(modeOf)) {
        const held = lock(server)
        const inherited = await linkInheritedFiles(server)
        if (inherited !== undefined) say(inherited.message)
        for (const replica of replicasOf(server).filter(modeOf))
          await migrate(replica, storage, startProgress(`Converting ${replica.dataDir}`))
        held.release()
      }
      say(configure(server, storage, launcher))
    }
    launcher?.remember({ storage })
  })
}

/** Resolves the configuration as if the storage mode were `rocksdb`, so that it includes RocksDB's memory budget. */
function readServer(name: string, storage: StorageMode): ServerConfig & StoppedServer {
  try {
    const config = configOf(name, flagsOf({ [modeKey]: 'rocksdb' }, '--storage'))
    const { configFile, clientAddress: host = '0.0.0.0', clientPort: port } = config
    checkRecoveryFinished(toolDisk, config.dataDir)
    // Without a zoo.cfg, there is no configured engine to compare, but an unfinished conversion or restore is still refused.
    if (configFile === undefined) readDataEngine(toolDisk, config)
    else checkDirectoryEngine(toolDisk, config)
    for (const replica of replicasOf(config)) examineStopped(toolDisk, replica)
    if (storage === 'rocksdb' || replicasOf(config).map(modeOf).includes('rocksdb'))
      checkStorage(toolDisk, config)
    const addresses = configFile === undefined || port === 0 ? [] : [{ host, port }]
    return { ...config, ports: { kind: 'client', addresses } }
  } catch (cause) {
    throw new ConvertError('CONVERT_SERVER_UNUSABLE', (cause as Error).message, { cause })
  }
}

/** The server's configuration, and one with the directories of each of its data groups. */
function replicasOf(config: ServerConfig): readonly ServerConfig[] {
  const groups = new GroupDirectories(toolDisk, config)
  const withDirectories = (group: number): ServerConfig => ({ ...config, ...groups.of(group) })
  return [config, ...groups.stored().map(withDirectories)]
}

/** Undefined if the replica has no data. */
function modeOf({ dataDir }: ServerConfig): StorageMode | undefined {
  if (isStoredDirectory(toolDisk, dataDir)) return 'rocksdb'
  const directory = versionDirectory(dataDir)
  const newest = listSnapshots(toolDisk, directory)[0] ?? pendingReceivedState(toolDisk, directory)
  return newest && 'memory'
}

async function migrate(
  config: ServerConfig,
  storage: StorageMode,
  progress: Progress,
): Promise<void> {
  const pauseLoad = (load: PausedLoad): void => {
    showLoad(progress, load.progress)
    setImmediate(() => load.resume())
  }
  let stores: ReturnType<typeof treeStoresOf>
  try {
    stores = treeStoresOf(
      { ...config, storage: { ...config.storage, mode: storage } },
      {},
      toolDisk,
    )
    if (stores === undefined) return
    const replica = { disk: toolDisk, dataDirectory: config.dataDir }
    const options: StoredRecoveryOptions = {
      ...replica,
      logDirectory: config.dataLogDir,
      store: stores.options,
      decompressor: nativeDecompressor,
      treeOptions: { extendedTypesEnabled: config.extendedTypesEnabled },
      pauseLoad,
      expectedZxids: examineStopped(toolDisk, config),
      keptZxid: (zxid) => neededLogZxidIn(replica, zxid),
    }
    const snapshotOptions = {
      writesDigest: config.digestEnabled,
      writesLastZxid: config.snapshotsHaveLastZxid,
    }
    await replyOf((done) => {
      if (storage === 'memory') migrateToMemory({ ...options, snapshotOptions }, done)
      else recoverStored(options, done)
    })
  } finally {
    progress.end()
    await stores?.files.close()
  }
}

/** @returns what the operator must know about the server's configuration */
function configure(
  { dataDir, configFile }: ServerConfig,
  storage: StorageMode,
  launcher?: Launcher,
): string {
  const setting = `${modeKey}=${storage}`
  if (configFile === undefined)
    return `${dataDir} is converted. Start its server with --set ${setting}, or it may convert the data back.`
  try {
    editConfigFile(configFile, (text) => withSetting(text, modeKey, storage), launcher)
    return `${dataDir} and ${configFile} now use ${setting}.`
  } catch (cause) {
    throw new ConvertError(
      'CONVERT_WRITE_FAILED',
      `The data is converted, but ${configFile} cannot be updated: ${(cause as Error).message}. Set ${setting} yourself, or the next start converts the data back.`,
      { cause },
    )
  }
}
