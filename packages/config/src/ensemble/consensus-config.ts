/** The consensus engine that a configuration selects, and the settings that only some engines support. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { isClusterId } from '@quorate/consensus/engine/hard-state'
import { ConfigError } from '../problems/config-problem.ts'
import type { FoundMembership } from '../membership/membership.ts'
import { describeSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'
import { warnInert } from '../settings/source-notices.ts'

export interface ConsensusConfig {
  readonly consensus: ConsensusName
  /** The ensemble that the data directory must belong to. Undefined: any. */
  readonly clusterId: string | undefined
}

/** Keys that tune parts of Zab which the other engines do not have. */
const zabTuningKeys = [
  'fastleader.minNotificationInterval',
  'fastleader.maxNotificationInterval',
  'leader.maxTimeToWaitForEpoch',
  'observer.election.DelayMs',
  'observer.reconnectDelayMs',
]

/** @throws ConfigError CONFIG_UNSUPPORTED, CONFIG_VALUE_INVALID */
export function consensusOf(settings: Settings, found: FoundMembership): ConsensusConfig {
  const consensus = settings.text('quorate.consensus') as ConsensusName
  if (consensus !== 'zab' && found.isEnsemble) {
    requirePlainQuorum(settings, found, {
      by: `the ${consensus} engine`,
      alternative: 'use quorate.consensus=zab',
    })
    for (const name of zabTuningKeys) warnInert(settings, name, `${consensus} does not use it`)
    return { consensus, clusterId: clusterIdOf(settings) }
  }
  if (found.isEnsemble) warnInert(settings, 'quorate.clusterId', 'zab has no consensus ID')
  return { consensus, clusterId: undefined }
}

/** @throws ConfigError CONFIG_UNSUPPORTED for hierarchical quorums and observer masters */
export function requirePlainQuorum(
  settings: Settings,
  { membership, origin }: FoundMembership,
  { by, alternative }: { readonly by: string; readonly alternative: string },
): void {
  const refusal = (found: string, feature: string, remedy: string): ConfigError =>
    new ConfigError(
      'CONFIG_UNSUPPORTED',
      `${found}: ${by} does not support ${feature}. ${remedy}, or ${alternative}.`,
    )
  if (/^(group|weight)\./m.test(membership.text))
    throw refusal(origin, 'hierarchical quorums', 'Remove the group.* and weight.* lines')
  const [port] = settings.raw('observerMasterPort')
  if (port !== undefined && settings.integer('observerMasterPort') !== 0)
    throw refusal(describeSetting(port), 'observer masters', 'Remove the setting')
}

function clusterIdOf(settings: Settings): string | undefined {
  const clusterId = settings.optionalBare('quorate.clusterId')?.toLowerCase()
  if (clusterId === undefined || isClusterId(clusterId)) return clusterId
  throw settings.invalid(
    'quorate.clusterId',
    'the 16 hexadecimal digits that mntr shows as zk_quorate_cluster_id.',
  )
}
