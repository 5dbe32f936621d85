/** Reports what the sources of a configuration contribute, where they disagree, and which of their settings have no effect. */
import type { ConfigKey } from '../keys/config-key.ts'
import { describeSource } from '../problems/config-problem.ts'
import { parseValue } from '../values/config-value.ts'
import { describeSetting, type RawSetting, shownNameOf, shownValueOf } from './raw-setting.ts'
import type { Settings } from './settings.ts'
import { bareValue } from '../values/value-decoration.ts'

export function noticeDisagreements(settings: Settings): void {
  for (const key of settings.keys) {
    for (const winner of settings.raw(key.name)) {
      const rivals = settings
        .history(key)
        .filter(
          ({ name, channel }) =>
            channel !== 'built-in' && (name === winner.name || !key.name.endsWith('.*')),
        )
      const apachePick = rivals.findLast(({ apacheIgnores }) => apacheIgnores === undefined)
      for (const loser of rivals) {
        // A repeated line has its own warning.
        const isRepeated =
          loser.channel === 'file' && winner.channel === 'file' && loser.name === winner.name
        if (isRepeated || meansTheSame(key, loser.value, winner.value)) continue
        const apache =
          loser === apachePick ? ' Apache ZooKeeper would use the overridden value.' : ''
        settings.warn(
          'CONFIG_SOURCES_DISAGREE',
          `${describeSetting(winner)} overrides ${shownValueOf(loser) || 'an empty value'} from ${describeSource(loser.source)}.${apache}`,
        )
      }
    }
  }
}

/** Logs the names that come from places which an operator may not expect the server to read. */
export function noticeInferredSettings(settings: Settings): void {
  const inferred = settings.keys
    .flatMap((key) => settings.raw(key.name))
    .filter(({ channel }) => channel === 'inferred')
  for (const [origin, group] of Map.groupBy(inferred, ({ source }) => source.origin)) {
    const message = `Read from ${origin}: ${group.map(shownNameOf).join(', ')}.`
    settings.notice({ level: 'info', code: 'CONFIG_SOURCE_READ', message })
  }
}

/**
 * Warns that a setting which lowers safety is in effect, if it is a property from outside JVMFLAGS and SERVER_JVMFLAGS. Quorate reads the
 * variables of several start scripts, and the script that started Apache ZooKeeper may not have read this variable.
 */
export function noticeIfInferred(settings: Settings, name: string, effect: string): void {
  const [setting] = settings.raw(name)
  if (setting?.channel !== 'inferred') return
  settings.warn(
    'CONFIG_SAFETY_LOWERED',
    `${describeSetting(setting)} is in effect: ${effect}. Move the setting to zoo.cfg to confirm it, or remove it.`,
  )
}

/** Reports keys that have no effect, unless they are set to their default. */
export function noticeInertKeys(settings: Settings, isEnsemble: boolean): void {
  for (const key of settings.keys) {
    const isIdle = key.isOfEnsembles && !isEnsemble && !settings.isShared(key)
    if (key.acts && !isIdle) continue
    const reason = isIdle
      ? 'the server is standalone, and the key applies to ensembles'
      : key.reason
    // An operator who sets the engine or autopilot expects replication, so warn instead of logging at info level.
    const whenIdle = /^quorate\.(consensus|autopilot)$/.test(key.name) ? 'warn' : 'note'
    const whenInert = isIdle ? whenIdle : key.whenInert
    const level = whenInert === 'note' ? 'info' : 'warn'
    for (const setting of settings.raw(key.name)) {
      if (isDefault(key, setting.value)) continue
      const message = `${describeSetting(setting)} has no effect: ${reason}.`
      settings.notice({ level, code: 'CONFIG_KEY_INERT', message })
    }
  }
}

function isDefault(key: ConfigKey, value: string): boolean {
  return key.default !== undefined && meansTheSame(key, bareValue(value).value, key.default)
}

/** `no` means the same as `false`, and `0x10` the same as `16`. */
function meansTheSame(key: ConfigKey, first: string, second: string): boolean {
  return (parseValue(key, first).value ?? first) === (parseValue(key, second).value ?? second)
}

/** Warns if a key is set to something other than its default although other settings leave it without effect. */
export function warnInert(settings: Settings, name: string, reason: string): void {
  const [setting] = settings.raw(name)
  if (setting === undefined || isDefault(setting.key, setting.value)) return
  settings.warn('CONFIG_KEY_INERT', `${describeSetting(setting)} has no effect: ${reason}.`)
}

export function warnIgnoredByBoth(settings: Settings, setting: RawSetting): void {
  const message = `${describeSetting(setting)} has no effect. Apache ZooKeeper ignores it too: ${setting.apacheIgnores}.`
  settings.warn('CONFIG_KEY_INERT', message)
}
