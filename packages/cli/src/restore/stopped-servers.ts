/** Finds the servers that the command line names, and locks their directories. */
import { mkdirSync } from 'node:fs'
import { DataLock, lockDirectories, type Releasable } from '@quorate/server'
import { DataToolError, reasonOf } from '../backup/data-tool-error.ts'
import { configFilesIn, openFolder } from '../convert/server-selection.ts'
import { acceptsConnection } from '../recover/lost-servers.ts'
import { toolDisk } from '../offline/tool-disk.ts'
import type { RestoreArguments } from './restore-arguments.ts'
import { configuredTargets, outputTargets } from './restore-targets.ts'
import { RestoredServer } from './restored-server.ts'

/** Every method throws DataToolError RESTORE_SERVER_RUNS or RESTORE_SERVER_UNUSABLE. */
export class StoppedServers {
  list: readonly RestoredServer[] = []
  readonly #options: RestoreArguments
  readonly #locks: Pick<Releasable, 'release'>[] = []

  constructor(options: RestoreArguments) {
    this.#options = options
  }

  /** Reads the configurations, and checks that no server is running. */
  async find(): Promise<void> {
    const { servers, output } = this.#options
    const targets = translating(() => {
      if (output !== undefined) return outputTargets(servers[0]!, output)
      const folder = openFolder(servers)
      if (folder === undefined) return configuredTargets(servers)
      this.#locks.push({ release: () => folder.close() })
      return configuredTargets(configFilesIn(folder, []))
    })
    this.list = targets.map((target) => new RestoredServer(toolDisk, target))
    for (const { dataDir, dataLogDir, member } of targets) {
      translating(() => [dataDir, dataLogDir].forEach((directory) => DataLock.checkFree(directory)))
      // Apache ZooKeeper takes no lock, so a running one shows only by its election port.
      for (const { host, port } of output === undefined ? (member?.electionAddresses ?? []) : [])
        if (await acceptsConnection(host === '0.0.0.0' ? '127.0.0.1' : host, port))
          throw running(`The election port ${host}:${port} accepts connections`)
    }
  }

  /** Creates the directories that are missing, accessible only to this user. */
  lock(): void {
    for (const { target } of this.list)
      translating(() => {
        for (const directory of [target.dataDir, target.dataLogDir])
          mkdirSync(directory, { recursive: true, mode: 0o700 })
        this.#locks.push(lockDirectories({ ...target, createsDataDir: true }))
      })
  }

  release(): void {
    for (const lock of this.#locks.splice(0)) lock.release()
  }
}

function translating<T>(work: () => T): T {
  try {
    return work()
  } catch (cause) {
    const { code } = cause as { readonly code?: string }
    if (code === 'DATA_DIRECTORY_IN_USE' || code === 'CONVERT_SERVER_RUNS')
      throw running('A data directory is locked by a running server or another tool', cause)
    const hint =
      code === 'MYID_MISSING'
        ? '. Or name the server as ID=ZOO.CFG, and the restore writes the file'
        : ''
    throw new DataToolError('RESTORE_SERVER_UNUSABLE', `${reasonOf(cause)}${hint}.`, cause)
  }
}

function running(sign: string, cause?: unknown): DataToolError {
  return new DataToolError('RESTORE_SERVER_RUNS', `${sign}. Stop the whole ensemble first.`, cause)
}
