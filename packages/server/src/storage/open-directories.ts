/** The first steps of a start: resolves the directories, locks them, and warns if data seems to be missing. */
import type { ServerConfig } from '@quorate/config/server-config'
import { absolutePath } from '@quorate/config/storage/paths'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { Releasable } from './data-lock.ts'
import type { Machine } from '../machine.ts'
import type { LogSink } from '../logging/server-log.ts'

/** @throws ServerError DATA_DIRECTORY_IN_USE, DATA_DIRECTORY_UNUSABLE, DATA_DIRECTORY_MISPLACED, RECOVERY_FAILED */
export function openDirectories(config: ServerConfig, machine: Machine, log: LogSink): Releasable {
  machine.checkDataPlace(config)
  const lock = machine.lock(config)
  if (lock.isEnforced === false) {
    log.write({
      level: 'warn',
      code: 'DATA_LOCK_NOT_ENFORCED',
      message: `File locks are not available for dataDir (${config.dataDir}) or dataLogDir. A second server would not be refused, and would corrupt the data. Use a file system with locks, or ensure that only one server uses these directories.`,
    })
  }
  // Another implementation of the machine may have codes of its own.
  for (const line of machine.missingDataWarnings(config)) log.write(line)
  return lock
}

/** Call this with the directories locked, before anything changes their files. It never rejects. */
export async function inheritFiles(
  config: ServerConfig,
  machine: Machine,
  log: LogSink,
): Promise<void> {
  const line = await machine.keepInheritedFiles(config)
  if (line !== undefined) log.write(line)
}

/** The configuration with its relative paths fixed to the current working directory, which the host program may change later. */
export function withAbsolutePaths(config: ServerConfig): ServerConfig {
  const { dataDir, dataLogDir, ensemble } = config
  return {
    ...config,
    dataDir: absolutePath(dataDir),
    dataLogDir: absolutePath(dataLogDir),
    ensemble: ensemble && {
      ...ensemble,
      membershipFiles: { ...workingDirectory(), ...ensemble.membershipFiles },
    },
  }
}

function workingDirectory(): { readonly workingDirectory?: string } {
  // The directory was removed. A configuration with absolute paths does not need it.
  return ifReadable(() => ({ workingDirectory: process.cwd() })) ?? {}
}
