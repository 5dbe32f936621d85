/** One assignment of a key, before its value is interpreted. */
import type { ConfigKey } from '../keys/config-key.ts'
import { describeSource, printable, type ValueSource } from '../problems/config-problem.ts'
import { hidden, isSecretName, shownName, withoutJoinedSecret } from '../problems/secrets.ts'
import { withoutComment } from '../values/value-decoration.ts'

export interface RawSetting {
  readonly key: ConfigKey
  /** The name as written. For a family of keys (`ssl.*`), this is the full name and not the pattern. */
  readonly name: string
  readonly value: string
  readonly source: ValueSource
  /** `property` is written in JVMFLAGS or SERVER_JVMFLAGS; `inferred` is a property from any other place. */
  readonly channel: 'built-in' | 'inferred' | 'property' | 'file' | 'flag'
  /** Why Apache ZooKeeper would not see this assignment, if it would not. */
  readonly apacheIgnores: string | undefined
}

const shownLengthMax = 200
const harmlessValue = /^(?:true|false|org\.apache\.[\w.]+)$/

/** Returns `zoo.cfg line 3: name=value`. Every message that shows a setting uses this function or the two below. */
export function describeSetting(setting: RawSetting): string {
  return `${describeSource(setting.source)}: ${shownNameOf(setting)}=${shownValueOf(setting)}`
}

export function shownNameOf({ key, name, value }: RawSetting): string {
  if (!isOpenFamily(key)) return name
  // Without a value, the name may be a password that lost its "=".
  return value === '' ? key.name : shownName(name)
}

export function shownValueOf({ key, name, value }: RawSetting): string {
  if (isSecretName(name) || (isOpenFamily(key) && !harmlessValue.test(value))) return hidden
  const bare = withoutComment(value)
  // What follows a further "=" belongs to another line that was joined to this one.
  const own = key.kind.type === 'text' ? withoutJoinedSecret(bare) : bare.replace(/=[^]+/, '=…')
  return printable(own.slice(0, shownLengthMax)) + (bare === value ? '' : ' #…')
}

/** Whether any name under this prefix is accepted. A misspelt password key then looks the same as a harmless key. */
function isOpenFamily(key: ConfigKey): boolean {
  return key.name.endsWith('.*') && !key.acts
}
