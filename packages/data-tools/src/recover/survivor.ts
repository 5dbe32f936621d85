/** A surviving server, as read from its configuration and data directory. Nothing is written. */
import { readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { listLogs, versionDirectory } from '@quorate/log/disk/data-directories'
import { parseMyId } from '@quorate/config/ensemble/my-id'
import type { ServerConfig } from '@quorate/config/server-config'
import { decodeConfigText } from '@quorate/config/sources/config-text'
import { membershipFileName } from '@quorate/config/membership/membership-files'
import type { Directories } from '@quorate/server/storage/log-marker'
import { dataDirectoryOf, identityIn, namesDirectory } from '../files/data-directory.ts'
import { toolDisk } from '../files/tool-disk.ts'
import { type LedgerSurvey, surveyLedger } from '../history/ledger-survey.ts'
import {
  configIn,
  configOf,
  flagsOf,
  readMembership,
  type StoredMembership,
} from '../servers/stored-config.ts'
import { type CommitRecord, commitRecords } from './commit-record.ts'
import { RecoverError } from './recover-error.ts'

/** A survivor as it was named on the command line: `ZOO.CFG`, `ZOO.CFG:DATADIR[:LOGDIR]` or `DATADIR[:LOGDIR]`. */
export interface SurvivorName {
  readonly text: string
  /** Undefined for a bare data directory. */
  readonly configFile: string | undefined
  /** If undefined, zoo.cfg gives the directory. */
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
}

export interface Survivor extends Directories {
  readonly name: SurvivorName
  readonly serverId: number
  /** Set for the server's replica of a data group. The directories and the configuration are then the group's. */
  readonly group?: number
  /** Undefined if only the data directory was given, and it does not hold the membership. */
  readonly configuration: SurvivorConfiguration | undefined
  readonly ledger: LedgerSurvey
  /** The records of earlier recoveries, newest first. Those after which the server followed a leader are obsolete and omitted. */
  readonly commits: readonly CommitRecord[]
}

export interface SurvivorConfiguration extends StoredMembership {
  /** The absolute path of zoo.cfg or, without one, of the membership file. */
  readonly path: string
}

/** A survivor's directories and configuration, before its ledger is read. */
export type LocatedSurvivor = Omit<Survivor, 'ledger' | 'commits'>

/** @throws RecoverError */
export function locateSurvivor(name: SurvivorName): LocatedSurvivor {
  return translating(name, () => {
    const { text, configFile } = name
    if (configFile !== undefined && !namesDirectory(text)) return configuredPlaces(name)
    if (identityIn(configFile ?? name.dataDir!)?.state === 'member')
      return placesOf(name, configOf(text))
    return dataPlaces(name)
  })
}

/** Reads the survivor's whole ledger, which takes as long as starting the server. */
export function surveySurvivor(located: LocatedSurvivor): Survivor {
  return translating(located.name, () => {
    const ledger = surveyLedger(located)
    const commits = commitRecords(located.dataDir)
    // A recovery raises currentEpoch just as a leader does, so use the epoch from before it. Earlier recoveries may be unfinished too.
    const raising = commits.find(({ epoch }) => epoch === ledger.currentEpoch)
    const lastLed = raising?.currentEpochBefore ?? ledger.currentEpoch
    return { ...located, ledger, commits: commits.filter(({ epoch }) => epoch >= lastLed) }
  })
}

/** Reports unreadable files as a RecoverError. */
export function translating<T>(name: SurvivorName, work: () => T): T {
  try {
    return work()
  } catch (cause) {
    const isOfFiles = typeof (cause as NodeJS.ErrnoException).code === 'string'
    if (cause instanceof RecoverError || !isOfFiles) throw cause
    const message = `${name.text} cannot be read as a survivor: ${(cause as Error).message}`
    throw new RecoverError('RECOVER_SURVIVOR_UNREADABLE', message, { cause })
  }
}

/** Follows the server's own note of its log directory, unless that may be the directory of another copy. */
function directoriesOf({ text }: SurvivorName): Directories {
  const found = dataDirectoryOf(text, 'read')
  return found.dataLogDir === found.dataDir ? found : dataDirectoryOf(text, 'write')
}

function dataPlaces(name: SurvivorName): LocatedSurvivor {
  const { dataDir, dataLogDir } = directoriesOf(name)
  const path = join(dataDir, 'myid')
  checkDirectories(dataDir, dataLogDir)
  const serverId = parseMyId(path, decodeConfigText(readFileSync(path)))
  return { name, serverId, dataDir, dataLogDir, configuration: undefined }
}

/** A directory given on the command line overrides the one in the file, which may be a copy from another machine. */
function configuredPlaces(name: SurvivorName): LocatedSurvivor {
  const path = resolve(name.configFile ?? '')
  checkLogIsNamed(path, name)
  const { dataDir, dataLogDir = dataDir } = name
  return placesOf(name, configIn(path, { flags: flagsOf({ dataDir, dataLogDir }) }))
}

function placesOf(name: SurvivorName, config: ServerConfig): LocatedSurvivor {
  const { ensemble, dataDir, dataLogDir } = config
  const path = config.configFile ?? resolve(dataDir, membershipFileName)
  if (ensemble === undefined)
    throw new RecoverError(
      'RECOVER_CONTRADICTION',
      `${path} describes a standalone server. This command recovers only ensembles.`,
    )
  checkDirectories(dataDir, dataLogDir)
  const { serverId, membershipFiles, zab } = ensemble
  const configuration = { path, ...readMembership(membershipFiles, zab.reconfigEnabled) }
  return { name, serverId, dataDir, dataLogDir, configuration }
}

/** Without its log, a server's ledger seems to end at a snapshot, and a recovery could drop the writes acknowledged after it. */
function checkLogIsNamed(path: string, { text, configFile, dataDir, dataLogDir }: SurvivorName) {
  if (dataDir === undefined || dataLogDir !== undefined) return
  const config = configIn(path, { flags: flagsOf({ dataDir }) })
  const isElsewhere = config.dataLogDir !== config.dataDir
  if (!isElsewhere || listLogs(toolDisk, versionDirectory(dataDir)).length > 0) return
  throw new RecoverError(
    'RECOVER_SURVIVOR_UNREADABLE',
    `${text}: this server keeps its log in ${config.dataLogDir}, and there is no log in ${dataDir}. Give the log directory too: ${configFile}:${dataDir}:LOGDIR`,
  )
}

function checkDirectories(...directories: readonly string[]): void {
  for (const directory of directories) statSync(join(directory, 'version-2'))
}
