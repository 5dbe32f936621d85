/**
 * Decides what one setting means. In order:
 *
 * 1. A valid value is used. If Apache ZooKeeper reads it differently, there is a warning.
 * 2. A value that is valid without its quotes or inline comment is used, with a warning.
 * 3. If Apache ZooKeeper starts with the value, Quorate uses the nearest valid value or the default, with a warning.
 * 4. Anything else is an error, and so is an invalid value of a security switch or on the command line.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { apacheTolerates, apacheValueOf, isApacheProperty } from './apache-reading.ts'
import { isSecuritySwitch } from '../keys/security-requirements.ts'
import type { ConfigNotice } from '../problems/config-problem.ts'
import { type ConfigValue, parseValue } from './config-value.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import { bareValue } from './value-decoration.ts'

export interface Interpretation {
  /** Undefined: the default applies. */
  readonly value: ConfigValue | undefined
  readonly notice?: ConfigNotice | undefined
  /** Set if the server must not start. */
  readonly problem?: string
}

/** For these keys, a value below the minimum is raised to the minimum, which is closer to the intent than the default. */
const raisedKeys = new Set(['snapCount', 'maxClientCnxns', 'snapshotSizeFactor'])

export function interpret(setting: RawSetting): Interpretation {
  const { key, value: raw, channel } = setting
  const parsed = parseValue(key, raw)
  if (parsed.problem === undefined)
    return { value: parsed.value, notice: differenceOf(setting, parsed.value) }
  const bare = bareValue(raw)
  const { value } = parseValue(key, bare.value)
  if (value !== undefined && bare.decoration !== undefined) {
    return { value, notice: decorationNotice(setting, bare.decoration) }
  }
  const found = `${describeSetting(setting)} ${raw === '' ? 'has an empty value' : 'is not valid'}`
  // Compatibility: Apache ZooKeeper reads a misspelt `true` as false, also if that turns a protection off.
  if (channel === 'flag' || isSecuritySwitch(key) || !apacheTolerates(key, raw)) {
    return { value: undefined, problem: `${found}. ${parsed.problem}` }
  }
  const fallback = fallbackOf(setting)
  const byDefault =
    key.default === undefined || key.default === ''
      ? 'It is ignored'
      : `Using the default, ${key.default}`
  const outcome = fallback === undefined ? byDefault : `Using ${fallback}`
  return {
    value: fallback,
    notice: warning('CONFIG_VALUE_IGNORED', `${found}. ${outcome}. ${parsed.problem}`),
  }
}

export function decorationNotice(setting: RawSetting, decoration: string): ConfigNotice {
  return warning(
    'CONFIG_VALUE_CLEANED',
    `${describeSetting(setting)} was read without ${decoration}, which Apache ZooKeeper treats as part of the value. Write the value alone.`,
  )
}

function fallbackOf({ key, value: raw }: RawSetting): ConfigValue | undefined {
  const { kind, name } = key
  const value = kind.type === 'decimal' ? Number(raw || Number.NaN) : apacheValueOf(key, raw)
  if (typeof value !== 'number') return value
  if ((kind.type !== 'integer' && kind.type !== 'decimal') || Number.isNaN(value)) return undefined
  if (value >= kind.min) return Math.min(value, kind.max)
  return raisedKeys.has(name) || (name === 'jute.maxbuffer' && value > 0) ? kind.min : undefined
}

function differenceOf(setting: RawSetting, value: ConfigValue): ConfigNotice | undefined {
  const { key, channel, apacheIgnores } = setting
  const found = describeSetting(setting)
  if (apacheIgnores !== undefined) {
    return warning(
      'CONFIG_APACHE_DIFFERS',
      `${found} is in effect, but Apache ZooKeeper ignores it: ${apacheIgnores}. Remove the setting if it is not intended.`,
    )
  }
  const isComparable = key.kind.type === 'integer' || key.kind.type === 'switch'
  if (channel === 'flag' || !isComparable || !isApacheProperty(key)) return undefined
  const apacheValue = apacheValueOf(key, setting.value)
  if (apacheValue === value) return undefined
  const reading = apacheValue === undefined ? 'ignores it' : `reads it as ${apacheValue}`
  const spelling = key.name === 'leaderServes' ? 'no' : value
  return warning(
    'CONFIG_APACHE_DIFFERS',
    `${found} is read as ${value}, but Apache ZooKeeper ${reading}. Write ${spelling} to get the same result in both.`,
  )
}

function warning(code: LogCode, message: string): ConfigNotice {
  return { level: 'warn', code, message }
}
