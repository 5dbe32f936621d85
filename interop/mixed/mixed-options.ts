/** The settings of mixed ensembles, which allow every type of node to be created and read. */
import { digestId } from '@quorate/protocol/client/digest-auth'
import type { KindName } from '../../harness/ensemble-member.ts'
import type { EnsembleOptions } from '../../harness/ensemble.ts'

export interface Mix {
  /** The last voter is the leader. */
  readonly voters: readonly KindName[]
  readonly observers: readonly KindName[]
}

export const superUser = 'super:secret'

export const mixedProperties: Readonly<Record<string, string>> = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': digestId(superUser),
  // Otherwise an empty container could be deleted at any moment.
  'znode.container.checkIntervalMs': '86400000',
}

export function mixedOptions(options: EnsembleOptions): EnsembleOptions {
  return { ...options, properties: { ...mixedProperties, ...options.properties } }
}
