/**
 * Gathers the values of all keys from their sources. Later sources win:
 *
 * 1. system properties, in the order of sources/java-options.ts;
 * 2. zoo.cfg, which overwrites system properties in Apache ZooKeeper too;
 * 3. the command line.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { whyApacheIgnoresLine } from '../values/apache-reading.ts'
import type { ConfigKey } from '../keys/config-key.ts'
import { configKeys, findKey, findKeyOfProperty } from '../keys/config-keys.ts'
import { isSecuritySwitch } from '../keys/security-requirements.ts'
import {
  ConfigError,
  type ConfigNotice,
  describeSource,
  printable,
} from '../problems/config-problem.ts'
import { type ConfigValue, parseValue } from '../values/config-value.ts'
import { decorationNotice, interpret } from '../values/interpretation.ts'
import { describeSetting, type RawSetting, shownNameOf, shownValueOf } from './raw-setting.ts'
import { containsSecret, hidden, isSecretName } from '../problems/secrets.ts'
import type { FoundProperty } from '../sources/java-options.ts'
import { unknownFlagProblem, unknownLineMessage, unknownPropertyMessage } from './unknown-names.ts'
import { bareValue, withoutComment } from '../values/value-decoration.ts'
import type { CfgEntry } from '../sources/zoo-cfg.ts'

/** One row of `quorate server --check`. */
export interface EffectiveSetting {
  readonly name: string
  /** Printable, with secrets hidden. */
  readonly value: string
  /** A file and line, a variable or a flag; undefined for a default. */
  readonly origin: string | undefined
  /** False for a key that is set but has no effect on this server. */
  readonly isInEffect: boolean
}

export class Settings {
  readonly notices: ConfigNotice[] = []
  /** Every -D option, whether or not it sets a key. */
  readonly systemProperties: Map<string, string> = new Map()
  /** Every assignment, in ascending order of precedence. */
  readonly #settingsByKey = new Map<ConfigKey, RawSetting[]>()
  /** The values that the server runs with, as text. */
  readonly #usedByKey = new Map<ConfigKey, string>()
  readonly #unusedKeys = new Set<ConfigKey>()
  readonly #sharedKeys = new Set<ConfigKey>()
  readonly #problems = new Set<string>()
  readonly #messages = new Set<string>()

  /** The assignments may come from another thread, which has its own table of keys. */
  static of(assignments: Iterable<RawSetting>): Settings {
    const settings = new Settings()
    for (const each of assignments) settings.#put({ ...each, key: keyNamed(each.key.name) })
    return settings
  }

  addProperties(properties: readonly FoundProperty[]): void {
    for (const { name: property, value, origin, isDirect, apacheIgnores } of properties) {
      this.systemProperties.set(property, value)
      const key = findKeyOfProperty(property)
      if (key === undefined) {
        const message = unknownPropertyMessage(property, value, origin)
        if (message !== undefined) this.warn('CONFIG_PROPERTY_IGNORED', message)
        continue
      }
      const name = key.name.endsWith('.*') ? property.slice('zookeeper.'.length) : key.name
      const source = { origin, line: undefined }
      this.#put({
        key,
        name,
        value,
        source,
        channel: isDirect ? 'property' : 'inferred',
        apacheIgnores,
      })
    }
  }

  /** @param hasByteOrderMark whether the file starts with one, which Java reads as part of the first line */
  addFile(
    entries: readonly CfgEntry[],
    file: {
      readonly path: string
      readonly isBuiltIn: boolean
      readonly hasByteOrderMark: boolean
    },
  ): void {
    const channel = file.isBuiltIn ? 'built-in' : 'file'
    for (const [at, entry] of entries.entries()) {
      const { key: name, value, line } = entry
      const source = { origin: file.path, line }
      const key = findKey(name)
      if (key === undefined) {
        const message = unknownLineMessage(entry, entries[at - 1], source)
        if (message !== undefined) this.warn('CONFIG_KEY_UNKNOWN', message)
        continue
      }
      const before = this.history(key).findLast(
        (other) => other.channel === 'file' && other.name === name,
      )
      const isMarked = file.hasByteOrderMark && line === 1 && isSensitive(key)
      const apacheIgnores = isMarked
        ? 'the line starts with a byte order mark'
        : whyApacheIgnoresLine(key, name)
      const setting = { key, name, value, source, channel, apacheIgnores } as const
      if (before !== undefined) {
        this.warn(
          'CONFIG_KEY_REPEATED',
          `${describeSource(source)}: ${shownNameOf(setting)} is already set in line ${before.source.line}. The later line is used.`,
        )
      }
      this.#put(setting)
    }
  }

  /** An unknown name on the command line is an error, not a warning: it cannot be left over from Apache ZooKeeper. */
  addFlag(name: string, value: string, origin: string): void {
    const key = findKey(name)
    const source = { origin, line: undefined }
    if (key === undefined) this.#problems.add(unknownFlagProblem(name, origin))
    else this.#put({ key, name, value, source, channel: 'flag', apacheIgnores: undefined })
  }

  /** Gives a key a default that another setting implies. */
  imply(name: string, value: string): void {
    const key = keyNamed(name)
    if (this.history(key).length > 0) return
    const source = { origin: 'built-in default', line: undefined }
    this.#put({ key, name, value, source, channel: 'built-in', apacheIgnores: undefined })
  }

  /** Forgets what the built-in configuration says about a key. */
  dropBuiltIn(name: string): void {
    const key = keyNamed(name)
    const others = this.history(key).filter(({ channel }) => channel !== 'built-in')
    if (others.length === 0) this.#settingsByKey.delete(key)
    else this.#settingsByKey.set(key, others)
  }

  #put(setting: RawSetting): void {
    const { key, name, value } = setting
    if (
      key.acts &&
      key.kind.type === 'text' &&
      !isSecretName(name) &&
      containsSecret(withoutComment(value))
    ) {
      // Reject a value that contains a password line: it would be used as a path or a host name, and so appear in the log.
      this.#problems.add(
        `${describeSource(setting.source)}: another setting is joined to the value of ${key.name}. Add a line break, or remove the backslash at the end of the line.`,
      )
      return
    }
    // A value that neither Quorate nor Apache ZooKeeper can use must not override a valid one from another source.
    const { notice } = key.acts && setting.apacheIgnores !== undefined ? interpret(setting) : {}
    if (notice?.code === 'CONFIG_VALUE_IGNORED' && this.history(key).length > 0) {
      this.warn(notice.code, `${describeSetting(setting)} is not valid and is ignored.`)
    } else this.#settingsByKey.set(key, [...this.history(key), setting])
  }

  /** Adds a notice once, however often its key is read. */
  notice({ level, code, message }: ConfigNotice): void {
    if (this.#messages.has(message)) return
    this.#messages.add(message)
    this.notices.push({ level, code, message: printable(message) })
  }

  warn(code: LogCode, message: string): void {
    this.notice({ level: 'warn', code, message })
  }

  /** The keys that are set in any source. */
  get keys(): readonly ConfigKey[] {
    return [...this.#settingsByKey.keys()]
  }

  /** All assignments of a key, including overridden ones, in ascending order of precedence. */
  history(key: ConfigKey): readonly RawSetting[] {
    return this.#settingsByKey.get(key) ?? []
  }

  /** The winning assignment of a key, or of each name in a family of keys. */
  raw(name: string): readonly RawSetting[] {
    const history = this.history(keyNamed(name))
    if (!name.endsWith('.*')) return history.slice(-1)
    return [...new Map(history.map((setting) => [setting.name, setting])).values()]
  }

  has(name: string): boolean {
    return this.raw(name).length > 0
  }

  /** `describeSetting` for a key that is set. */
  describe(name: string): string {
    return describeSetting(this.raw(name)[0]!)
  }

  /** The error for a key whose value is not what is `expected`. */
  invalid(name: string, expected: string): ConfigError {
    const message = `${this.describe(name)} is not valid. Expected ${expected}`
    return new ConfigError('CONFIG_VALUE_INVALID', message)
  }

  /** The text of a value in which quotes and comments can have no meaning, such as a host name. */
  bare(setting: RawSetting): string {
    const { value, decoration } = bareValue(setting.value)
    if (decoration !== undefined) this.notice(decorationNotice(setting, decoration))
    return value
  }

  /** The value without quotes or a comment. Undefined if the key is not set. */
  optionalBare(name: string): string | undefined {
    const [setting] = this.raw(name)
    return setting && this.bare(setting)
  }

  /** The value without quotes or a comment, or the default. */
  bareText(name: string): string {
    const value = this.optionalBare(name) || this.text(name)
    this.settle(name, value)
    return value
  }

  integer(name: string): number {
    return this.#value(name, 'number') as number
  }

  decimal(name: string): number {
    return this.#value(name, 'number') as number
  }

  switch(name: string): boolean {
    return this.#value(name, 'boolean') as boolean
  }

  text(name: string): string {
    return this.#value(name, 'string') as string
  }

  /**
   * Whether a switch that disables durability or access control is set to exactly `word`, the only spelling Apache ZooKeeper accepts.
   * Many configurations have used another spelling for years without effect, and a migration must not activate it.
   */
  givesUp(name: string, word: 'yes' | 'no'): boolean {
    const [setting] = this.raw(name)
    const isExact = setting?.name === name && setting.value === word
    if (setting !== undefined) {
      const { value, notice, problem } = interpret({ ...setting, apacheIgnores: undefined })
      if (problem !== undefined) this.#problems.add(problem)
      else if (isExact) this.optional(name)
      else if (value === (word === 'yes')) {
        this.warn(
          'CONFIG_KEY_INERT',
          `${describeSetting(setting)} has no effect, as in Apache ZooKeeper. If you intend it, write exactly ${name}=${word}.`,
        )
      } else if (notice?.code === 'CONFIG_VALUE_IGNORED') this.notice(notice)
    }
    this.settle(name, isExact ? word : keyNamed(name).default!)
    return isExact
  }

  /** The value of a key, or undefined if it is not set or not usable. */
  optional(name: string): ConfigValue | undefined {
    const [setting] = this.raw(name)
    if (setting === undefined) return undefined
    const { value, notice, problem } = interpret(setting)
    if (notice !== undefined) this.notice(notice)
    if (problem !== undefined) this.#problems.add(problem)
    const isInterval = setting.key.kind.type === 'interval'
    this.settle(
      name,
      isInterval ? bareValue(setting.value).value : (value ?? setting.key.default ?? ''),
    )
    return value
  }

  #value(name: string, type: 'number' | 'boolean' | 'string'): ConfigValue {
    const key = keyNamed(name)
    const value = this.optional(name) ?? parseValue(key, key.default ?? '').value
    if (typeof value !== type) {
      throw new Error(`The key ${name} has no default of type ${type}. Read it with optional().`)
    }
    if (!this.#usedByKey.has(key)) this.settle(name, key.default!)
    return value!
  }

  /** Records the value that the server runs with, where that is derived from what was written. */
  settle(name: string, value: ConfigValue): void {
    this.#usedByKey.set(keyNamed(name), String(value))
  }

  /** Records that a key has no effect because the feature that it configures is off. */
  markUnused(key: ConfigKey): void {
    this.#unusedKeys.add(key)
  }

  /** Records that an ensemble-only key also has an effect on this standalone server. */
  markShared(key: ConfigKey): void {
    this.#sharedKeys.add(key)
  }

  isShared(key: ConfigKey): boolean {
    return this.#sharedKeys.has(key)
  }

  /** The effective settings, in the order of the configuration reference. */
  effective(isEnsemble: boolean): readonly EffectiveSetting[] {
    return configKeys.flatMap((key): readonly EffectiveSetting[] => {
      const used = this.#usedByKey.get(key)
      const settings = this.raw(key.name)
      const isInEffect =
        key.acts &&
        (isEnsemble || !key.isOfEnsembles || this.isShared(key)) &&
        !this.#unusedKeys.has(key)
      if (settings.length === 0) {
        if (used === undefined || !isInEffect) return []
        return [{ name: key.name, value: printable(used), origin: undefined, isInEffect }]
      }
      return settings.map((setting) => ({
        name: printable(key.name.endsWith('.*') ? shownNameOf(setting) : key.name),
        value:
          used === undefined
            ? shownValueOf(
                isInEffect ? { ...setting, value: bareValue(setting.value).value } : setting,
              )
            : isSecretName(key.name)
              ? hidden
              : printable(used),
        origin: printable(describeSource(setting.source)),
        isInEffect,
      }))
    })
  }

  /** @throws ConfigError CONFIG_VALUE_INVALID with one line for each value that could not be read */
  throwProblems(): void {
    // A security switch is checked even while nothing reads it.
    for (const { name } of this.keys.filter(isSecuritySwitch)) {
      const { problem } = interpret(this.raw(name)[0]!)
      if (problem !== undefined) this.#problems.add(problem)
    }
    if (this.#problems.size === 0) return
    throw new ConfigError('CONFIG_VALUE_INVALID', [...this.#problems].join('\n'))
  }
}

/** Whether the key affects access control or stored data, so that it matters if Apache ZooKeeper ignored it. */
function isSensitive({ area, name }: ConfigKey): boolean {
  return area === 'security' || ['dataLogDir', 'skipACL', 'forceSync'].includes(name)
}

function keyNamed(name: string): ConfigKey {
  const key = findKey(name)
  if (key === undefined) throw new Error(`The table of keys has no ${name}.`)
  return key
}
