/**
 * How Apache ZooKeeper 3.9 reads a value. QuorumPeerConfig parses its own keys and refuses a malformed one. Every other key becomes a
 * system property, which is read where it is needed, mostly with Integer.getInteger or Boolean.getBoolean. Those never fail.
 */
import type { ConfigKey } from '../keys/config-key.ts'
import type { ConfigValue } from './config-value.ts'

/** Read with parseInt or parseLong, which know neither octal nor hexadecimal. */
const decimalKeys = new Set(['preAllocSize', 'cnxTimeout', 'commitLogCount'])

const longKeys = new Set([
  'preAllocSize',
  'snapSizeLimitInKb',
  'txnLogSizeLimitInKb',
  'fsync.warningthresholdms',
  'znode.container.maxNeverUsedIntervalMs',
  'observer.reconnectDelayMs',
  'observer.election.DelayMs',
])

/** Keys of QuorumPeerConfig for which it accepts any negative number. */
const signedKeys = new Set([
  'maxClientCnxns',
  'clientPortListenBacklog',
  'observerMasterPort',
  'minSessionTimeout',
  'autopurge.snapRetainCount',
])

/** Whether Apache ZooKeeper reads the key as a system property. */
export function isApacheProperty(key: ConfigKey): boolean {
  return key.property !== undefined && !key.name.startsWith('quorate.')
}

/** Whether Apache ZooKeeper starts with this value although Quorate cannot use it. */
export function apacheTolerates(key: ConfigKey, raw: string): boolean {
  return isApacheProperty(key) || (signedKeys.has(key.name) && /^-\d+$/.test(raw))
}

/** The value of a switch or an integer in Apache ZooKeeper. Undefined means that it uses its default. */
export function apacheValueOf(key: ConfigKey, raw: string): ConfigValue | undefined {
  if (key.name === 'forceSync' || key.name === 'leaderServes') return raw !== 'no'
  if (key.name === 'skipACL') return raw === 'yes'
  if (key.kind.type === 'switch') return raw.toLowerCase() === 'true'
  if (key.kind.type !== 'integer') return undefined
  const isDecimal = decimalKeys.has(key.name) || !isApacheProperty(key)
  const value = isDecimal ? (/^[+-]?\d+$/.test(raw) ? Number(raw) : undefined) : decode(raw)
  const limit = longKeys.has(key.name) ? 2 ** 63 : 2 ** 31
  return value !== undefined && value >= -limit && value < limit ? value : undefined
}

/** Java's Integer.decode: `0x` or `#` means hexadecimal, and a leading zero means octal. */
function decode(raw: string): number | undefined {
  const match = /^([+-]?)(?:(?:0x|#)([\da-f]+)|0([0-7]*)|([1-9]\d*))$/i.exec(raw)
  if (match === null) return undefined
  const [, sign, hex, octal, decimal] = match
  const magnitude = Number(decimal ?? (hex === undefined ? `0o0${octal}` : `0x${hex}`))
  return sign === '-' ? 0 - magnitude : magnitude
}

/** Why Apache ZooKeeper ignores the key when zoo.cfg spells it as `name`, or undefined if it does not. */
export function whyApacheIgnoresLine(key: ConfigKey, name: string): string | undefined {
  if (!isApacheProperty(key)) return undefined
  if (!key.property!.startsWith('zookeeper.')) return `it reads only -D${key.property}`
  if (!name.startsWith('zookeeper.')) return undefined
  return 'it adds the prefix "zookeeper." to the keys of zoo.cfg itself'
}
