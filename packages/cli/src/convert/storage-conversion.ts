/**
 * Changes the storage mode of stopped servers, with the same migration as a server's start. Each server is converted on its own, and the
 * data of all its groups before its configuration. A server that starts after an interruption therefore migrates to the mode that it is
 * configured for.
 */
import { resolve } from 'node:path'
import {
  isStoredDirectory,
  listSnapshots,
  migrateToMemory,
  type PausedLoad,
  pendingReceivedState,
  recoverStored,
  type StoredRecoveryOptions,
  versionDirectory,
} from '@quorate/log'
import {
  blockingConfigurationDisk,
  checkDirectoryEngine,
  checkStorage,
  DataLock,
  lockDirectories,
  nativeDecompressor,
  nativePlatform,
  readDataEngine,
  type ServerConfig,
  setZooCfgKey,
  treeStoresOf,
  zooCfgValue,
} from '@quorate/server'
import { checkRecoveryFinished, GroupDirectories } from '@quorate/server/internal'
import { editConfigFile } from '../offline/config-edit.ts'
import { configOf } from '../offline/data-directory.ts'
import type { EnsembleFolder } from '../ensemble/ensemble-folder.ts'
import { editOwnZooCfg, planOf } from '../ensemble/ensemble-plan.ts'
import { acceptsConnection } from '../recover/lost-servers.ts'
import { startProgress } from '../terminal/progress.ts'
import { toolDisk } from '../offline/tool-disk.ts'
import type { StorageRequest } from './convert-arguments.ts'
import { ConvertError } from './convert-error.ts'
import { configFilesIn, locking, openFolder } from './server-selection.ts'

const modeKey = 'quorate.storage'

interface Server {
  /** Undefined if the data directory was named. */
  readonly configFile: string | undefined
  /** The configuration, resolved as if the storage mode were `rocksdb`, so that it includes RocksDB's memory budget. */
  readonly config: ServerConfig
}

/** @throws ConvertError, or the error of a disk */
export async function convertStorage(
  request: StorageRequest,
  say: (line: string) => void,
): Promise<void> {
  const folder = openFolder(request.paths)
  try {
    const names = folder === undefined ? request.paths : configFilesIn(folder, [])
    const servers = names.map((name) => readServer(name, request))
    for (const server of servers) await checkStopped(server)
    for (const server of servers) {
      const { dataDir } = server.config
      if (request.isDryRun) {
        for (const replica of replicasOf(server.config))
          say(
            `${replica.dataDir} would be converted from ${modeOf(replica) ?? 'an empty directory'} to ${request.storage}.`,
          )
        continue
      }
      if (replicasOf(server.config).some(modeOf)) await migrateLocked(server, request)
      const setting = `${modeKey}=${request.storage}`
      if (server.configFile === undefined) {
        say(
          `${dataDir} is converted. Start its server with --set ${setting}, or it may convert the data back.`,
        )
        continue
      }
      configure(server.configFile, request, folder)
      say(`${dataDir} and ${server.configFile} now use ${setting}.`)
    }
    if (request.isDryRun) return say('Dry run: nothing was changed.')
    if (folder === undefined) return
    const { members, consensus = 'zab', tls, partitions } = folder.readPlan()!
    folder.writePlan(planOf(members, consensus, tls, request.storage, partitions))
  } finally {
    folder?.close()
  }
}

function readServer(name: string, { storage }: StorageRequest): Server {
  try {
    const flags = [{ name: modeKey, value: 'rocksdb', origin: '--storage' }]
    const found = configOf(name, flags)
    const config = {
      ...found,
      dataDir: resolve(found.dataDir),
      dataLogDir: resolve(found.dataLogDir),
    }
    checkRecoveryFinished(toolDisk, config.dataDir)
    const { configFile } = config
    // Without a zoo.cfg, there is no configured engine to compare, but an unfinished conversion or restore is still refused.
    if (configFile === undefined) readDataEngine(toolDisk, config)
    else checkDirectoryEngine(toolDisk, config)
    if (storage === 'rocksdb' || replicasOf(config).map(modeOf).includes('rocksdb'))
      checkStorage(toolDisk, config)
    return { configFile, config }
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
function modeOf({ dataDir }: ServerConfig): StorageRequest['storage'] | undefined {
  if (isStoredDirectory(toolDisk, dataDir)) return 'rocksdb'
  const directory = versionDirectory(dataDir)
  const newest = listSnapshots(toolDisk, directory)[0] ?? pendingReceivedState(toolDisk, directory)
  return newest && 'memory'
}

/** Apache ZooKeeper takes no lock, so a running one shows only by its client port. */
async function checkStopped({ config, configFile }: Server): Promise<void> {
  for (const directory of [config.dataDir, config.dataLogDir])
    locking(config.ensemble?.serverId, () => DataLock.checkFree(directory))
  const { clientAddress = '0.0.0.0', clientPort: port } = config
  const host = clientAddress === '0.0.0.0' ? '127.0.0.1' : clientAddress
  if (configFile === undefined || port === 0 || !(await acceptsConnection(host, port))) return
  throw new ConvertError(
    'CONVERT_SERVER_RUNS',
    `The server in ${config.dataDir} seems to be running: its client port ${host}:${port} accepts connections. Stop it first.`,
  )
}

async function migrateLocked({ config }: Server, request: StorageRequest): Promise<void> {
  const lock = locking(config.ensemble?.serverId, () => lockDirectories(config))
  try {
    for (const replica of replicasOf(config).filter(modeOf)) await migrate(replica, request)
  } finally {
    lock.release()
  }
}

async function migrate(config: ServerConfig, { storage }: StorageRequest): Promise<void> {
  const progress = startProgress(`Converting ${config.dataDir}`)
  const pauseLoad = (load: PausedLoad): void => {
    progress.update({
      done: load.progress.doneBytes,
      total: load.progress.totalBytes,
      unit: 'bytes',
    })
    setImmediate(() => load.resume())
  }
  let stores: ReturnType<typeof treeStoresOf>
  try {
    stores = treeStoresOf(
      { ...config, storage: { ...config.storage!, mode: storage } },
      {},
      toolDisk,
    )
    if (stores === undefined) return
    const options: StoredRecoveryOptions = {
      disk: toolDisk,
      dataDirectory: config.dataDir,
      logDirectory: config.dataLogDir,
      store: stores.options,
      platform: nativePlatform,
      decompressor: nativeDecompressor,
      treeOptions: { platform: nativePlatform, extendedTypesEnabled: config.extendedTypesEnabled },
      pauseLoad,
    }
    const snapshotOptions = {
      writesDigest: config.digestEnabled,
      writesLastZxid: config.snapshotsHaveLastZxid,
    }
    const error = await new Promise<Error | undefined>((done) => {
      if (storage === 'memory') migrateToMemory({ ...options, snapshotOptions }, done)
      else recoverStored(options, done)
    })
    if (error !== undefined) throw error
  } finally {
    progress.end()
    await stores?.files.close()
  }
}

function configure(
  configFile: string,
  { storage }: StorageRequest,
  folder: EnsembleFolder | undefined,
): void {
  const value = storage === 'memory' ? undefined : storage
  const edit = (text: string): string =>
    (zooCfgValue(text, modeKey) ?? 'memory') === storage
      ? text
      : setZooCfgKey(text, { name: modeKey, value })
  try {
    editConfigFile(blockingConfigurationDisk, configFile, (text) =>
      folder === undefined ? edit(text) : editOwnZooCfg(text, edit),
    )
  } catch (cause) {
    throw new ConvertError(
      'CONVERT_WRITE_FAILED',
      `The data is converted, but ${configFile} cannot be updated: ${(cause as Error).message}. Set ${modeKey}=${storage} yourself, or the next start converts the data back.`,
      { cause },
    )
  }
}
