/**
 * A path in zoo.cfg has two readings, and existing files may be under either:
 *
 * 1. As written: in the file's encoding, without quotes or an inline comment.
 * 2. As Java reads it: in Latin-1, with the quotes and the comment. In the C locale, Java replaces each non-ASCII character with `?`.
 */
import { existsSync } from 'node:fs'
import { decodeConfigText } from '../sources/config-text.ts'
import { encodingOf } from '../sources/text-encoding.ts'
import { parseZooCfg, parseZooCfgLikeJava } from '../sources/zoo-cfg.ts'
import { bareValue } from '../values/value-decoration.ts'

export interface PathReading {
  readonly path: string
  /** Completes the phrase "the path …". */
  readonly explanation: string
}

export interface PathReadings {
  /** The path as written. */
  readonly intended: PathReading
  /** Distinct paths in order of preference. */
  readonly all: readonly PathReading[]
  /** The path that Java uses in a UTF-8 locale. */
  readonly java: string
}

/** @param bytes the zoo.cfg in which `key` has the value `value` */
export function pathReadings(key: string, value: string, bytes: Uint8Array): PathReadings {
  const entries = encodingOf(bytes) === 'utf-8' ? parseZooCfgLikeJava(bytes, 'zoo.cfg') : []
  const java = entries.findLast((entry) => entry.key === key)?.value ?? value
  const ofJava = [
    { path: java, explanation: 'as Java reads it' },
    { path: java.replaceAll(/\P{ASCII}/gu, '?'), explanation: 'as Java names it in the C locale' },
  ]
  const bare = bareValue(value)
  const isDecorated = bare.decoration !== undefined && bare.value !== ''
  const intended = isDecorated
    ? { path: bare.value, explanation: `without ${bare.decoration}` }
    : { path: value, explanation: 'as written' }
  // Only a server creates a directory with quotes or a comment in its name, so such a directory is the one in use.
  const readings = isDecorated ? [...ofJava, intended] : [intended, ...ofJava]
  const all = readings.filter(({ path }, i) => readings.findIndex((r) => r.path === path) === i)
  return { intended, all, java }
}

/** Returns the first reading that names an existing file, or else the intended one. */
export function existingReading({ all, intended }: PathReadings): PathReading {
  return all.find(({ path }) => all.length > 1 && existsSync(path)) ?? intended
}

/**
 * Returns the file that `dynamicConfigFile` names in this zoo.cfg. A relative path starts at the working directory.
 * @throws ConfigError CONFIG_UNREADABLE
 */
export function dynamicFileOf(bytes: Uint8Array, configFile: string): string | undefined {
  const entries = parseZooCfg(decodeConfigText(bytes), configFile)
  const entry = entries.findLast(({ key }) => key === 'dynamicConfigFile')
  return entry && existingReading(pathReadings(entry.key, entry.value, bytes)).path
}
