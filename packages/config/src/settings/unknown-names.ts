/** Messages about names that are not in the table of keys. They never show a value, because it may be a password. */
import { findKey, nearestKey } from '../keys/config-keys.ts'
import { describeSource, type ValueSource } from '../problems/config-problem.ts'
import { shownName } from '../problems/secrets.ts'
import type { CfgEntry } from '../sources/zoo-cfg.ts'

/** Properties of logging, JMX and the Java client, which start scripts set as a matter of course. */
const routineProperty = /^(log|root|console|tracelog|jmx|client|auth)\b/

export function unknownLineMessage(
  { key: name, value }: CfgEntry,
  previous: CfgEntry | undefined,
  source: ValueSource,
): string | undefined {
  if (name === '' && value === '') return undefined
  const where = describeSource(source)
  // A password that was wrapped onto its own line looks like a key.
  const followsSecret = previous !== undefined && /pas+w|secret|digest|pw|store/i.test(previous.key)
  const hasValue = /^[^=]/.test(value)
  const isPlain = /^[\w.-]+$/.test(name) && !followsSecret
  const advice = suggestion(name, hasValue)
  if (hasValue && (isPlain || advice !== ''))
    return `${where}: unknown key ${shownName(name)} is ignored.${advice}`
  return `${where} is not a known setting and is ignored.${advice || ' Write key=value, or start a comment with #.'}`
}

export function unknownPropertyMessage(
  property: string,
  value: string,
  origin: string,
): string | undefined {
  const isPrefixed = property.startsWith('zookeeper.')
  const name = isPrefixed ? property.slice('zookeeper.'.length) : property
  const known = findKey(name)
  if (isPrefixed && known === undefined && routineProperty.test(name)) return undefined
  const isMisspelt = /^(?:zo+ke+per|jute|znode|quorate)\./i.test(property)
  // Other programs have properties named ssl.* and server.* too.
  if (!isMisspelt && (known === undefined || /^ssl\.|\.\*$/.test(known.name))) return undefined
  const key = known ?? nearestKey(name) ?? nearestKey(name.slice(name.indexOf('.') + 1))
  const shown = value === '' && /pas+w|digest/i.test(name) ? '…' : shownName(property)
  const ignored = `${origin}: -D${shown} is ignored`
  if (key === undefined) return `${ignored}, because the server has no such property.`
  return key.property === undefined
    ? `${ignored}. ${key.name} is not a system property; set it in zoo.cfg or with --set.`
    : `${ignored}. Did you mean -D${key.property}?`
}

export function unknownFlagProblem(name: string, origin: string): string {
  return `${origin}: unknown key ${shownName(name)}.${suggestion(name, true)}`
}

function suggestion(name: string, mayRepeatName: boolean): string {
  const bare = name.replaceAll(/[\p{Cf}"']/gu, '').replace(/^(?:-D)?(?:zookeeper\.)*/, '')
  const known = findKey(bare)
  const meant =
    mayRepeatName && known?.name.endsWith('.*') === true
      ? shownName(bare)
      : (known ?? nearestKey(bare))?.name
  const server = /^(?:servers?|sever|serevr)[._-]?(\d+)$/i.exec(bare)?.[1]
  const suggested = server === undefined ? meant : `server.${server}`
  return suggested === undefined ? '' : ` Did you mean ${suggested}?`
}
