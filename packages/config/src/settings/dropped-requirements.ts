/**
 * Refuses a configuration that demands a protection in a form that has no effect (ADR 102).
 *
 * 1. A refusal needs evidence: the name of a security key, with a value that protects or is unknown.
 * 2. A demand is harmless if the server meets it anyway, or if zoo.cfg or the command line sets the key, which overrides any property.
 * 3. No message contains a value.
 */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import type { ConfigKey } from '../keys/config-key.ts'
import { findKey, findKeyOfProperty } from '../keys/config-keys.ts'
import { demandOf, requirementNames } from '../keys/security-requirements.ts'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import { shownName } from '../problems/secrets.ts'
import type { SystemProperty } from '../sources/jvm-flags.ts'
import { unknownText } from '../sources/shell-syntax.ts'
import type { UnevaluatedOption } from '../sources/unevaluated-options.ts'
import type { CfgEntry } from '../sources/zoo-cfg.ts'
import { parseValue } from '../values/config-value.ts'
import { bareValue } from '../values/value-decoration.ts'
import type { Settings } from './settings.ts'

export interface Demands {
  readonly unevaluated: readonly UnevaluatedOption[]
  readonly properties: readonly SystemProperty[]
  readonly discarded: readonly SystemProperty[]
  readonly entries: readonly CfgEntry[]
  readonly fileName: string
}

/** The keys of a feature that is off protect nothing. Those of TLS may be meant for the Java client. */
export interface Features {
  readonly isEnsemble: boolean
  readonly hasClientTls: boolean
  readonly hasPeerTls: boolean
}

/** Two wrong letters can turn a shorter name into that of something else. */
const longNameLengthMin = 14

/** @throws ConfigError CONFIG_UNSUPPORTED, with one line for each demand */
export function checkRequirements(settings: Settings, demands: Demands, features: Features): void {
  const problems = new Set<string>()
  const isDropped = (key: ConfigKey | undefined, value: string): key is ConfigKey =>
    key !== undefined && applies(key, features) && isUnmet(settings, key, value)

  for (const { name, value, source } of demands.unevaluated) {
    const key = findKeyOfProperty(name)
    if (!isDropped(key, value)) continue
    problems.add(
      `${describeSource(source)}: Quorate cannot tell whether or how this line sets -D${name}, because it runs no commands and evaluates no conditions. The server would be less protected without that setting. Set ${key.name} in zoo.cfg, or assign the option literally and unconditionally.`,
    )
  }
  for (const { name, value, origin } of demands.discarded) {
    const key = findKeyOfProperty(name)
    if (key?.acts !== true) continue
    const message = `${origin}: -D${shownName(name)} is ignored, because an environment file replaces ${origin}. Start the value in that file with $${origin}, or move the setting to zoo.cfg.`
    if (isDropped(key, value)) problems.add(message)
    else settings.warn('CONFIG_SOURCE_SKIPPED', message)
  }
  for (const { name, value, origin } of demands.properties) {
    const key = findKeyOfProperty(name)?.acts === true ? undefined : meantSwitch(name)
    if (!isDropped(key, value)) continue
    problems.add(`${origin}: -D${shownName(name)} ${misspelt(key)}`)
  }
  for (const { key: name, value, line } of demands.entries) {
    const key = findKey(name)?.acts === true ? undefined : meantSwitch(name)
    if (!isDropped(key, value)) continue
    const source = describeSource({ origin: demands.fileName, line })
    problems.add(`${source}: ${shownName(name)} ${misspelt(key)}`)
  }
  if (problems.size > 0) throw new ConfigError('CONFIG_UNSUPPORTED', [...problems].join('\n'))
}

function misspelt(key: ConfigKey): string {
  return `has no effect, but seems to demand a protection. Set ${key.name} in zoo.cfg instead, or remove it.`
}

function meantSwitch(written: string): ConfigKey | undefined {
  const name = written.replaceAll(/[\p{Cf}"']/gu, '').replace(/^(?:-D)?(?:zo+ke+per\.)*/i, '')
  const meant = nearestWord(name, requirementNames, name.length < longNameLengthMin ? 1 : 2)
  const key = meant === undefined ? undefined : findKey(meant)
  return key?.kind.type === 'switch' ? key : undefined
}

function applies({ name, area }: ConfigKey, features: Features): boolean {
  const { isEnsemble, hasClientTls, hasPeerTls } = features
  if (area === 'quorum' && !name.startsWith('quorate.')) return isEnsemble
  if (name.includes('ssl.quorum.')) return hasPeerTls
  return hasClientTls || !name.includes('ssl.')
}

function isUnmet(settings: Settings, key: ConfigKey, written: string): boolean {
  const demand = demandOf(key)
  const [winner] = settings.raw(key.name)
  if (demand === undefined || winner?.channel === 'file' || winner?.channel === 'flag') return false
  const valueOf = (text: string): unknown => parseValue(key, bareValue(text).value).value
  const used = valueOf(winner?.value ?? key.default ?? '')
  const isKnown = !written.includes(unknownText)
  if (demand === 'any') return !isKnown || valueOf(written) !== used
  return used !== demand && (!isKnown || valueOf(written) !== !demand)
}
