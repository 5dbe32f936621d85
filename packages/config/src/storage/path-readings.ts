/**
 * One line of zoo.cfg can name different paths, depending on who reads it. Apache ZooKeeper decodes the file as Latin-1 and encodes
 * file names in its locale; Quorate 0.1.0 decoded the file as UTF-8; both keep quotes and inline comments as part of the name.
 * Existing files may be under any of these names.
 */
import { existsSync } from 'node:fs'
import { decodeConfigText, isUtf16 } from '../sources/config-text.ts'
import { bareValue } from '../values/value-decoration.ts'
import { type CfgEntry, parseZooCfg, parseZooCfgLikeJava } from '../sources/zoo-cfg.ts'

export interface PathReading {
  readonly path: string
  /** Completes the phrase "the path …". */
  readonly explanation: string
}

export interface PathReadings {
  /** What the author of the line most likely meant. */
  readonly intended: PathReading
  /** Distinct paths in order of preference. The path that Quorate 0.1.0 used comes first. */
  readonly all: readonly PathReading[]
  /** The path that Java uses in a UTF-8 locale. */
  readonly java: string
}

/** @param bytes the zoo.cfg in which `key` has the value `value` */
export function pathReadings(key: string, value: string, bytes: Uint8Array): PathReadings {
  const valueIn = (parse: () => readonly CfgEntry[]): string =>
    (isUtf16(bytes) ? undefined : parse().findLast((entry) => entry.key === key)?.value) ?? value
  const utf8 = valueIn(() => parseZooCfg(Buffer.from(bytes).toString(), 'zoo.cfg'))
  const java = valueIn(() => parseZooCfgLikeJava(bytes, 'zoo.cfg'))
  const bare = bareValue(value)
  const intended =
    bare.decoration === undefined || bare.value === ''
      ? { path: value, explanation: 'as written' }
      : { path: bare.value, explanation: `without ${bare.decoration}` }
  const readings = [
    { path: utf8, explanation: utf8 === value ? 'as written' : 'decoded as UTF-8' },
    { path: java, explanation: 'decoded as Latin-1, as Java does' },
    { path: java.replaceAll(/\P{ASCII}/gu, '?'), explanation: 'as Java names it in the C locale' },
    intended,
    { path: intended.path.normalize('NFC'), explanation: 'in Unicode form NFC' },
    { path: intended.path.normalize('NFD'), explanation: 'in Unicode form NFD' },
  ]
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
