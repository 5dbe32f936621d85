/** All configuration keys: the one table that parsing, messages and the reference page are made from. */
import { nearestWord } from '@quorate/protocol/platform/nearest-word'
import { adminKeys } from './admin-keys.ts'
import { autopilotKeys } from './autopilot-keys.ts'
import { autoscaleKeys } from './autoscale-keys.ts'
import { basicKeys } from './basic-keys.ts'
import type { ConfigKey } from './config-key.ts'
import { joinKeys } from './join-keys.ts'
import { operationKeys } from './operation-keys.ts'
import { partitionKeys } from './partition-keys.ts'
import { peerSecurityKeys } from './peer-security-keys.ts'
import { providerKeys } from './provider-keys.ts'
import { quorumKeys } from './quorum-keys.ts'
import { requestKeys } from './request-keys.ts'
import { saslKeys } from './sasl-keys.ts'
import { storageKeys } from './storage-keys.ts'
import { tlsKeys } from './tls-keys.ts'

export const configKeys: readonly ConfigKey[] = [
  ...basicKeys,
  ...storageKeys,
  ...requestKeys,
  ...quorumKeys,
  ...joinKeys,
  ...autopilotKeys,
  ...autoscaleKeys,
  ...partitionKeys,
  ...peerSecurityKeys,
  ...providerKeys,
  ...saslKeys,
  ...tlsKeys,
  ...operationKeys,
  ...adminKeys,
]

const keysByName = new Map(configKeys.map((key) => [key.name, key]))
const keysByProperty = new Map(
  configKeys.flatMap((key) => (key.property === undefined ? [] : [[key.property, key] as const])),
)
const families = configKeys.filter((key) => key.name.endsWith('.*'))

/**
 * The key that `name` in a zoo.cfg stands for. Apache ZooKeeper turns every name that it does not know into the system property
 * `zookeeper.<name>`, so a key may also be spelled as the rest of its property.
 */
export function findKey(name: string): ConfigKey | undefined {
  return (
    keysByName.get(name) ??
    keysByProperty.get(name) ??
    keysByProperty.get(`zookeeper.${name}`) ??
    families.find((key) => name.startsWith(key.name.slice(0, -1)))
  )
}

/** The key that a system property sets, or undefined when there is none. */
export function findKeyOfProperty(property: string): ConfigKey | undefined {
  return (
    // Apache ZooKeeper still reads this property under its old name.
    keysByProperty.get(
      property === 'fsync.warningthresholdms' ? `zookeeper.${property}` : property,
    ) ??
    families.find(
      (key) => key.property !== undefined && property.startsWith(key.property.slice(0, -1)),
    )
  )
}

/** The known key that `name` is probably a misspelling of. */
export function nearestKey(name: string): ConfigKey | undefined {
  const names = configKeys.map((key) => key.name).filter((known) => !known.endsWith('.*'))
  // A name with more than a third of its letters wrong is a different name.
  const nearest = nearestWord(name, names, Math.max(2, Math.floor(name.length / 3)))
  const lastPart = `.${name.toLowerCase()}`
  const longer = names.filter((known) => known.toLowerCase().endsWith(lastPart))
  return keysByName.get(longer.length === 1 ? longer[0]! : (nearest ?? ''))
}
