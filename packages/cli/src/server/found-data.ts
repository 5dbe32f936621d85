/** Describes what the data directories contain, so that an operator notices a wrong path before the server starts empty. Only reads. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { toolDisk } from '@quorate/data-tools/files/tool-disk'
import {
  type DataFile,
  listLogs,
  listSnapshots,
  partitionGuardName,
  versionDirectory,
} from '@quorate/log/disk/data-directories'
import { printableText } from '@quorate/log/tools/printable-text'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { ConfigNotice } from '@quorate/config/problems/config-problem'
import type { Directories } from '@quorate/server/storage/log-marker'
import { realPathOf } from './service-directories.ts'

/** The `Data` section of `quorate server --check`. */
export function dataSection({ dataDir, dataLogDir }: Directories): string {
  const rows = [
    `dataDir is ${realPathOf(dataDir)} (${contentOf(dataDir, 'snapshot')})`,
    `dataLogDir is ${realPathOf(dataLogDir)} (${contentOf(dataLogDir, 'log')})`,
  ]
  return `Data\n${rows.map((row) => `  ${printableText(row)}\n`).join('')}`
}

function contentOf(directory: string, kind: 'snapshot' | 'log'): string {
  try {
    // This fails for a directory that is missing or inaccessible.
    readdirSync(directory)
    const newest = newestIn(directory, kind)
    if (newest === undefined) return `no ${kind} in it`
    const time = statSync(newest.path).mtime.toISOString().replace(/\.\d+/, '')
    return `newest ${kind}: ${newest.name}, modified ${time}`
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ENOENT' ? 'does not exist' : `cannot be read: ${code}`
  }
}

function newestIn(directory: string, kind: 'snapshot' | 'log'): DataFile | undefined {
  const files = versionDirectory(directory)
  if (kind === 'snapshot') return listSnapshots(toolDisk, files)[0]
  return listLogs(toolDisk, files).findLast(({ name }) => name !== partitionGuardName)
}

/** A service has another working directory than the shell or the ZooKeeper service that last used a relative path. */
export function relativePathWarnings({
  dataDir,
  dataLogDir,
}: Directories): readonly ConfigNotice[] {
  // A server without data writes snapshot.0. Recovery reports a directory that cannot be read.
  const isEmpty = ifReadable(
    () => !newestIn(dataDir, 'snapshot')?.zxid && newestIn(dataLogDir, 'log') === undefined,
  )
  const directories = { dataDir, ...(dataLogDir !== dataDir && { dataLogDir }) }
  return Object.entries(directories)
    .filter(
      ([, path]) => !isAbsolute(path) && (isEmpty === true || !existsSync(versionDirectory(path))),
    )
    .map(([key, path]) => ({
      level: 'warn',
      code: 'CONFIG_PATH_AMBIGUOUS',
      message: printableText(
        `${key}=${path} is relative to the service's working directory, so it means ${realPathOf(path)}, which has no data. If this server has had data, write the absolute path of that data.`,
      ),
    }))
}
