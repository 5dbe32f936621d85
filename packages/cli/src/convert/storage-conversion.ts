/**
 * Changes the storage mode of stopped servers, with the same migration as a server's start. Each server is converted on its own, and its
 * data before its configuration. A server that starts after an interruption therefore migrates to the mode that it is configured for.
 */
import { resolve } from 'node:path'
import {
  isPartitioned,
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
  readConfigFile,
  resolveConfig,
  type ServerConfig,
  setZooCfgKey,
  treeStoresOf,
  zooCfgValue,
} from '@quorate/server'
import { editConfigFile } from '../offline/config-edit.ts'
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
  readonly configFile: string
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
    const configFiles = folder === undefined ? request.paths : configFilesIn(folder, [])
    const servers = configFiles.map((configFile) => readServer(configFile, request))
    for (const server of servers) await checkStopped(server)
    for (const server of servers) {
      const { dataDir } = server.config
      if (request.isDryRun) {
        say(
          `${dataDir} would be converted from ${modeOf(server.config) ?? 'an empty directory'} to ${request.storage}.`,
        )
        continue
      }
      if (modeOf(server.config) !== undefined) await migrateLocked(server, request)
      configure(server, request, folder)
      say(`${dataDir} and ${server.configFile} now use ${modeKey}=${request.storage}.`)
    }
    if (request.isDryRun) return say('Dry run: nothing was changed.')
    if (folder === undefined) return
    const { members, consensus = 'zab', tls } = folder.readPlan()!
    folder.writePlan(planOf(members, consensus, tls, request.storage))
  } finally {
    folder?.close()
  }
}

function readServer(configFile: string, { storage }: StorageRequest): Server {
  try {
    const flags = [{ name: modeKey, value: 'rocksdb', origin: '--storage' }]
    const found = resolveConfig({ file: readConfigFile(configFile), flags }).config
    const config = {
      ...found,
      dataDir: resolve(found.dataDir),
      dataLogDir: resolve(found.dataLogDir),
    }
    if (isPartitioned(toolDisk, config.dataDir))
      throw new Error(
        `The data in ${config.dataDir} is partitioned. Set ${modeKey}=${storage} and restart the server, which then converts each group.`,
      )
    checkDirectoryEngine(toolDisk, config)
    if (storage === 'rocksdb' || modeOf(config) === 'rocksdb') checkStorage(toolDisk, config)
    return { configFile, config }
  } catch (cause) {
    throw new ConvertError('CONVERT_SERVER_UNUSABLE', (cause as Error).message, { cause })
  }
}

/** Undefined if the server has no data. */
function modeOf({ dataDir }: ServerConfig): StorageRequest['storage'] | undefined {
  if (isStoredDirectory(toolDisk, dataDir)) return 'rocksdb'
  const directory = versionDirectory(dataDir)
  const newest = listSnapshots(toolDisk, directory)[0] ?? pendingReceivedState(toolDisk, directory)
  return newest && 'memory'
}

/** Apache ZooKeeper takes no lock, so a running one shows only by its client port. */
async function checkStopped({ config }: Server): Promise<void> {
  for (const directory of [config.dataDir, config.dataLogDir])
    locking(config.ensemble?.serverId, () => DataLock.checkFree(directory))
  const { clientAddress = '0.0.0.0', clientPort: port } = config
  const host = clientAddress === '0.0.0.0' ? '127.0.0.1' : clientAddress
  if (port === 0 || !(await acceptsConnection(host, port))) return
  throw new ConvertError(
    'CONVERT_SERVER_RUNS',
    `The server in ${config.dataDir} seems to be running: its client port ${host}:${port} accepts connections. Stop it first.`,
  )
}

async function migrateLocked({ config }: Server, { storage }: StorageRequest): Promise<void> {
  const lock = locking(config.ensemble?.serverId, () => lockDirectories(config))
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
    lock.release()
  }
}

function configure(
  { configFile }: Server,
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
