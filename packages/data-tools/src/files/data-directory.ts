/** A server that the command line names by its data directory, as `DATADIR` or `DATADIR:LOGDIR`, instead of by a zoo.cfg. */
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { parseIdentity, type ServerIdentity } from '@quorate/cluster/join/identity'
import { listLogs, listSnapshots, versionDirectory } from '@quorate/log/disk/data-directories'
import { readSmallFile } from '@quorate/server/storage/data-engine'
import { type Directories, logMarkerPath, readLogMarker } from '@quorate/server/storage/log-marker'
import { identityFileName } from '@quorate/config/membership/membership-files'
import { CodedError } from '../reporting.ts'
import { toolDisk } from './tool-disk.ts'

/** Each command reports it under a code of its own. */
export class DirectoryError extends CodedError<'DATA_DIRECTORY_UNUSABLE'> {
  constructor(message: string) {
    super('DATA_DIRECTORY_UNUSABLE', message)
  }
}

/** Whether the name is `DATADIR` or `DATADIR:LOGDIR` with an existing `DATADIR`. */
export function namesDirectory(name: string): boolean {
  return existsSync(partsOf(name)[0]) && statSync(partsOf(name)[0]).isDirectory()
}

/** Makes the paths in the name of a server absolute. */
export function absoluteName(name: string): string {
  return partsOf(name)
    .map((part) => resolve(part))
    .join(':')
}

function partsOf(name: string): readonly [string, ...string[]] {
  const [, dataDir, dataLogDir] = /^([^:]+):([^:]+)$/.exec(name) ?? []
  return dataDir === undefined || existsSync(name) ? [name] : [dataDir, dataLogDir!]
}

/**
 * Finds the log directory, unless it is named. A copy of a data directory still refers to the logs of the original, so for `write` it
 * must be certain that they belong to this one.
 * @throws DirectoryError, only for `write`
 */
export function dataDirectoryOf(name: string, use: 'read' | 'write'): Directories {
  const [dataDir, named] = partsOf(name).map((part) => resolve(part)) as [string, string?]
  if (named !== undefined) return { dataDir, dataLogDir: named }
  const { dataLogDir, isCertain } = findLogDirectory(dataDir)
  if (isCertain || use === 'read') return { dataDir, dataLogDir }
  const isElsewhere = dataLogDir !== dataDir
  throw new DirectoryError(
    `${dataDir} has no transaction log${isElsewhere ? `, and its server last kept it in ${dataLogDir}` : ''}. Name the log directory too, as in ${dataDir}:${isElsewhere ? dataLogDir : 'LOGDIR'}.`,
  )
}

function findLogDirectory(dataDir: string): { dataLogDir: string; isCertain: boolean } {
  const own = { dataLogDir: dataDir, isCertain: true }
  if (listLogs(toolDisk, versionDirectory(dataDir)).length > 0) return own
  const marker = readLogMarker(dataDir)
  if (marker === undefined)
    return { ...own, isCertain: listSnapshots(toolDisk, versionDirectory(dataDir)).length === 0 }
  const { dataLogDir, newestLogZxid } = marker
  if (marker.dataDir !== undefined) return { dataLogDir, isCertain: marker.dataDir === dataDir }
  // The marker is from 0.4.0 or earlier, or its server had only one directory.
  const isSeparate = existsSync(dataLogDir)
    ? !existsSync(logMarkerPath(dataLogDir))
    : newestLogZxid !== undefined
  return isSeparate ? { dataLogDir, isCertain: false } : own
}

/** Undefined unless the server was started with `--bootstrap` or `--join`. @throws JoinError JOIN_IDENTITY_BAD */
export function identityIn(dataDir: string): ServerIdentity | undefined {
  const text = readSmallFile(toolDisk, dataDir, identityFileName)
  return text === undefined ? undefined : parseIdentity(text, join(dataDir, identityFileName))
}

/** @throws DirectoryError if the directory is not a data directory, or does not say which ensemble it belongs to */
export function checkSelfContained({ dataDir }: Directories): void {
  const has = (name: string): boolean => existsSync(join(dataDir, name))
  if (basename(dataDir) === 'version-2')
    throw new DirectoryError(`${dataDir} is inside a data directory. Name ${dirname(dataDir)}.`)
  if (has(identityFileName)) return
  if (has('zoo.cfg'))
    throw new DirectoryError(`${dataDir} is a directory with a zoo.cfg. Name that file.`)
  if (has('myid'))
    throw new DirectoryError(
      `${dataDir} has a myid file, so its ensemble is listed in the server lines of a zoo.cfg. Name that file.`,
    )
}
