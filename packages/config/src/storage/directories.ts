/** Resolves `dataDir` and `dataLogDir`. If a line can name several directories, the one that holds the data is used. */
import { existsSync, readdirSync } from 'node:fs'
import { partitionGuardName } from '@quorate/log/disk/data-directories'
import { isSameDirectory } from './paths.ts'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import { type PathReading, pathReadings } from './path-readings.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'

export interface Directories {
  /** Empty if it is not set. */
  readonly dataDir: string
  readonly dataLogDir: string
  readonly createsDataDir: boolean
}

/** What a directory contains, from the weakest to the strongest sign that it is the right one. */
const Content = { absent: 0, nothing: 1, myId: 2, emptyTree: 3, data: 4 } as const

/** @param bytes the content of zoo.cfg */
export function directoriesOf(settings: Settings, bytes: Uint8Array): Directories {
  const dataDir = directoryOf(settings, 'dataDir', bytes) ?? ''
  const logDir =
    emptyLogDirOf(settings, dataDir) ?? directoryOf(settings, 'dataLogDir', bytes) ?? dataDir
  // Use one path if both name the same directory. Otherwise its logs and snapshots would appear to be in the wrong directory.
  const dataLogDir = isSameDirectory(dataDir, logDir) ? dataDir : logDir
  settings.settle('dataDir', dataDir)
  settings.settle('dataLogDir', dataLogDir)
  return { dataDir, dataLogDir, createsDataDir: settings.switch('datadir.autocreate') }
}

/** Whether the directory holds a snapshot or a log. */
export function hasDatabase(directory: string): boolean {
  return contentOf(directory) >= Content.emptyTree
}

/** Handles an empty `dataLogDir=`, for which Apache ZooKeeper writes its logs to `/version-2`. */
function emptyLogDirOf(settings: Settings, dataDir: string): string | undefined {
  const [setting] = settings.raw('dataLogDir')
  if (setting?.value !== '' || setting.channel !== 'file') return undefined
  const isUsed = hasDatabase('/')
  const outcome = isUsed
    ? 'Using /version-2, where Apache ZooKeeper has put the logs'
    : 'Using dataDir'
  settings.warn(
    'CONFIG_VALUE_IGNORED',
    `${describeSetting(setting)} has an empty value. ${outcome}. Name a directory, or remove the line.`,
  )
  return isUsed ? '/' : dataDir
}

/** Like Java, collapses repeated slashes and drops a trailing one. */
function directoryOf(settings: Settings, name: string, bytes: Uint8Array): string | undefined {
  const written = settings.optional(name) as string | undefined
  if (written === undefined) return undefined
  const setting = settings.raw(name)[0]!
  const path = setting.channel === 'file' ? chosenPath(settings, setting, bytes) : written
  return path.replaceAll(/\/+/g, '/').replace(/(.)\/$/, '$1')
}

function chosenPath(settings: Settings, setting: RawSetting, bytes: Uint8Array): string {
  noticeLiteralText(settings, setting)
  const { all, intended, java } = pathReadings(setting.name, setting.value, bytes)
  if (all.length === 1 && !/\P{ASCII}/u.test(setting.value)) return intended.path
  const contents = all.map(({ path }) => contentOf(path))
  const best = Math.max(...contents)
  // If no candidate holds data, prefer the intended directory.
  const isIntended = best <= Content.nothing && contentOf(intended.path) === best
  const chosen = isIntended ? intended : all[contents.indexOf(best)]!
  const rivals = all.filter(
    ({ path }, at) => contents[at]! >= Content.emptyTree && !isSameDirectory(path, chosen.path),
  )
  const found = `${describeSource(setting.source)}: ${setting.name}`
  const warn = (message: string): void =>
    settings.warn('CONFIG_PATH_AMBIGUOUS', `${found} ${message}`)
  const misnamed = otherEncodingsOf(intended.path, java).find(
    (name) =>
      (contentOf(name) > best || (contentOf(name) === best && best > Content.nothing)) &&
      !all.some(({ path }) => isSameDirectory(path, name)) &&
      !isSameDirectory(`${chosen.path}/version-2`, within(name, 'version-2')),
  )
  if (misnamed !== undefined) {
    throw new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${found} may mean ${shellQuoted(misnamed)}, which has the same name in another encoding. Rename that directory to ${shellQuoted(Buffer.from(intended.path))}, or move it away if it is obsolete.`,
    )
  }
  const advice =
    'Write the path without quotes or comments, and use ASCII or \\uXXXX escapes so that the encoding does not matter.'
  if (rivals.length > 0) {
    warn(
      `can name more than one directory with data. Using ${describe(chosen)}. DATA IS NOT SERVED from ${rivals.map(describe).join(' or ')}. Keep the right directory and move the other away. ${advice}`,
    )
  } else if (chosen.path !== intended.path) {
    warn(`is taken to be ${describe(chosen)}, because that directory is in use. ${advice}`)
  } else if (chosen.path !== java && !isSameDirectory(java, chosen.path)) {
    warn(
      `is taken to be ${describe(chosen)}, but Apache ZooKeeper reads it as ${java}, which holds no data. ${advice}`,
    )
  }
  return chosen.path
}

function describe({ path, explanation }: PathReading): string {
  return `${path} (the path ${explanation})`
}

function noticeLiteralText(settings: Settings, setting: RawSetting): void {
  const warn = (message: string): void =>
    settings.warn('CONFIG_PATH_AMBIGUOUS', `${describeSetting(setting)} ${message}`)
  if (/^~|\$[{A-Z]|\{\{|%\w+%/.test(setting.value)) {
    warn(
      'is used literally, because zoo.cfg expands neither variables nor "~". Write the full path.',
    )
  } else if (/^[A-Za-z]:[^\\/]|[\t\n\r\f]/.test(setting.value)) {
    warn('has lost its backslashes, which start escapes in zoo.cfg. Use forward slashes.')
  }
}

/**
 * Names that look like the path but have other bytes. They are never used, but a server must not start empty beside them: Java writes
 * Latin-1 in such a locale, a lossy decoder writes U+FFFD, and macOS decomposes accented letters.
 */
function otherEncodingsOf(intended: string, java: string): readonly Buffer[] {
  const latin1 = Buffer.from(java, 'latin1')
  const texts = [latin1.toString(), intended.normalize('NFC'), intended.normalize('NFD')]
  return [latin1, ...texts.map((text) => Buffer.from(text))]
}

/** In Bash's notation for bytes, because the names may look the same on a terminal. */
function shellQuoted(name: Buffer): string {
  const escaped = name
    .toString('latin1')
    .replaceAll(/[^ -~]|['\\]/g, (byte) => `\\x${Buffer.from(byte, 'latin1').toString('hex')}`)
  return `$'${escaped}'`
}

function within(directory: string | Buffer, name: string): Buffer {
  return Buffer.concat([Buffer.from(directory), Buffer.from(`/${name}`)])
}

function contentOf(directory: string | Buffer): number {
  const files = namesIn(within(directory, 'version-2')).filter(
    (name) => /^(?:log|snapshot)\./.test(name) && name !== partitionGuardName,
  )
  if (files.some((name) => !/^snapshot\.0(?:\.|$)/.test(name))) return Content.data
  if (files.length > 0) return Content.emptyTree
  if (existsSync(within(directory, 'myid'))) return Content.myId
  return existsSync(directory) ? Content.nothing : Content.absent
}

/** A directory that exists but cannot be listed is assumed to hold data, so that opening it later reports the error. */
function namesIn(directory: Buffer): readonly string[] {
  try {
    return readdirSync(directory)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES' ? ['log.unknown'] : []
  }
}
