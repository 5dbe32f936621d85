/** The servers that the command line names: their configurations, and the checks that they are stopped. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { JoinError } from '@quorate/cluster'
import {
  blockingConfigurationDisk,
  ConfigError,
  type ConsensusName,
  DataLock,
  FileMembershipStore,
  lockDirectories,
  type Releasable,
  ServerError,
  setZooCfgKey,
  zooCfgValue,
} from '@quorate/server'
import { editConfigFile, withClusterId } from '../offline/config-edit.ts'
import { configOf, DirectoryError } from '../offline/data-directory.ts'
import { EnsembleError } from '../ensemble/ensemble-error.ts'
import { EnsembleFolder, planName } from '../ensemble/ensemble-folder.ts'
import { editOwnZooCfg, planOf } from '../ensemble/ensemble-plan.ts'
import { acceptsConnection } from '../recover/lost-servers.ts'
import { readOnlyDisk } from '../recover/survivor.ts'
import type { EngineSettings } from './conversion.ts'
import { contradiction } from './conversion-plan.ts'
import { ConvertError } from './convert-error.ts'
import type { ConfiguredServer } from './local-server.ts'

interface SelectedServer extends ConfiguredServer {
  readonly createsDataDir: boolean
}

export class ServerSelection {
  /** Set if the directory of a `quorate ensemble` was named. It is locked until {@link release}. */
  readonly folder: EnsembleFolder | undefined
  /** The zoo.cfg or the data directory of each server. */
  readonly #names: readonly string[]
  readonly #to: ConsensusName
  readonly #locks: Releasable[] = []
  #servers: readonly SelectedServer[]

  /**
   * @param to the engine that the configurations must be valid for
   * @param without members of an ensemble directory to skip
   * @throws ConvertError
   */
  constructor(paths: readonly string[], to: ConsensusName, without: readonly number[]) {
    this.#to = to
    this.folder = openFolder(paths)
    try {
      this.#names = this.folder === undefined ? paths : configFilesIn(this.folder, without)
      this.#servers = this.#read()
      for (const { dataDir, dataLogDir, serverId } of this.#servers)
        for (const directory of [dataDir, dataLogDir])
          locking(serverId, () => DataLock.checkFree(directory))
    } catch (error) {
      this.release()
      throw error
    }
  }

  get servers(): readonly ConfiguredServer[] {
    return this.#servers
  }

  /** Apache ZooKeeper takes no lock, so a running one shows only by its election port. */
  async checkPortsClosed(): Promise<void> {
    for (const { serverId, committed } of this.#servers) {
      for (const { host, port } of committed.memberById.get(serverId)!.electionAddresses) {
        if (!(await acceptsConnection(host === '0.0.0.0' ? '127.0.0.1' : host, port))) continue
        throw new ConvertError(
          'CONVERT_SERVER_RUNS',
          `Server ${serverId} seems to be running: its election port ${host}:${port} accepts connections. Stop the whole ensemble first.`,
        )
      }
    }
  }

  lock(): void {
    for (const server of this.#servers)
      this.#locks.push(locking(server.serverId, () => lockDirectories(server)))
    // A server may have run, and been reconfigured, since the files were read.
    this.#servers = this.#read()
  }

  release(): void {
    for (const lock of this.#locks.splice(0)) lock.release()
    this.folder?.close()
  }

  configure({ consensus, clusterId }: EngineSettings): void {
    const name = 'quorate.consensus'
    const edit = (text: string): string => {
      const isSet = (zooCfgValue(text, name) ?? 'zab') === consensus
      const value = consensus === 'zab' ? undefined : consensus
      return withClusterId(isSet ? text : setZooCfgKey(text, { name, value }), clusterId)
    }
    const { folder } = this
    for (const path of this.#servers.flatMap(({ configFile }) => configFile ?? [])) {
      try {
        editConfigFile(blockingConfigurationDisk, path, (text) =>
          folder === undefined ? edit(text) : editOwnZooCfg(text, edit),
        )
      } catch (cause) {
        throw new ConvertError(
          'CONVERT_WRITE_FAILED',
          `Cannot update ${path}: ${(cause as Error).message}. Make it writable, or set ${name}=${consensus} and remove any quorate.clusterId yourself. Then run the same command again.`,
          { cause },
        )
      }
    }
    if (folder === undefined) return
    const { members, tls, storage, partitions } = folder.readPlan()!
    folder.writePlan(planOf(members, consensus, tls, storage, partitions))
  }

  #read(): readonly SelectedServer[] {
    const servers = this.#names.map((name) => readServer(name, this.#to))
    for (const [at, { serverId }] of servers.entries()) {
      const first = servers.findIndex((other) => other.serverId === serverId)
      if (first === at) continue
      throw contradiction(
        `${this.#names[first]} and ${this.#names[at]} are both server ${serverId}. List each member once.`,
      )
    }
    return servers
  }
}

/** The directory of a `quorate ensemble`, if one is named. @throws ConvertError */
export function openFolder(paths: readonly string[]): EnsembleFolder | undefined {
  const path = paths.find((each) => existsSync(join(each, planName)))
  if (path === undefined) return undefined
  if (paths.length > 1)
    throw contradiction(
      `${path} is a directory of "quorate ensemble", and stands for all its servers. Name nothing else.`,
    )
  return translatingFolderErrors(() => EnsembleFolder.open(path))
}

export function configFilesIn(
  folder: EnsembleFolder,
  without: readonly number[],
): readonly string[] {
  if (folder.formerPath !== undefined)
    throw contradiction(
      `${folder.path} was moved or copied, and its servers still use the data in ${folder.formerPath}. Start and stop it once with "quorate ensemble" first.`,
    )
  const { members } = translatingFolderErrors(() => folder.withoutRemoved(folder.readPlan()!))
  return members
    .filter(({ id }) => !without.includes(id))
    .map((member) => folder.filesOf(member).configuration)
}

function translatingFolderErrors<T>(work: () => T): T {
  try {
    return work()
  } catch (cause) {
    if (!(cause instanceof EnsembleError)) throw cause
    if (cause.code !== 'ENSEMBLE_FOLDER_IN_USE')
      throw new ConvertError('CONVERT_SERVER_UNUSABLE', cause.message, { cause })
    const message = 'The ensemble in this directory is running. Stop "quorate ensemble" first.'
    throw new ConvertError('CONVERT_SERVER_RUNS', message, { cause })
  }
}

function readServer(name: string, to: ConsensusName): SelectedServer {
  try {
    const flags = [{ name: 'quorate.consensus', value: to, origin: '--to' }]
    const config = configOf(name, flags)
    if (config.ensemble === undefined)
      throw new ConvertError(
        'CONVERT_UNSUPPORTED',
        `${name} describes a standalone server, which has no consensus engine. To make it an ensemble of one, add its server line and standaloneEnabled=false.`,
      )
    const { serverId, membershipFiles } = config.ensemble
    const { committed, lastSeen } = FileMembershipStore.open(
      membershipFiles,
      () => {},
      readOnlyDisk,
    )
    return {
      serverId,
      configFile: config.configFile,
      dataDir: resolve(config.dataDir),
      dataLogDir: resolve(config.dataLogDir),
      createsDataDir: config.createsDataDir,
      committed,
      lastSeen,
      isReconfigEnabled: config.ensemble?.zab.reconfigEnabled ?? config.reconfigEnabled,
    }
  } catch (cause) {
    if (cause instanceof DirectoryError) throw contradiction(cause.message)
    if (!(cause instanceof ConfigError || cause instanceof JoinError)) throw cause
    const code =
      cause.code === 'CONFIG_UNSUPPORTED' ? 'CONVERT_UNSUPPORTED' : 'CONVERT_SERVER_UNUSABLE'
    throw new ConvertError(code, cause.message, { cause })
  }
}

/** @param serverId undefined for a standalone server */
export function locking<T>(serverId: number | undefined, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    if (!(cause instanceof ServerError) || cause.code !== 'DATA_DIRECTORY_IN_USE')
      throw new ConvertError('CONVERT_SERVER_UNUSABLE', (cause as Error).message, { cause })
    const message =
      serverId === undefined
        ? 'The server is running, or another tool is using its data. Stop it first.'
        : `Server ${serverId} is running, or another tool is using its data. Stop the whole ensemble first.`
    throw new ConvertError('CONVERT_SERVER_RUNS', message, { cause })
  }
}
