/** The `quorate.partitions*` keys, and the settings that cannot be combined with them. */
import { groupCountMax, type PartitionSettings } from '@quorate/partition/model/settings'
import { UnitPatterns } from '@quorate/partition/model/unit-patterns'
import { PartitionError } from '@quorate/partition/partition-error'
import { ConfigError } from '../problems/config-problem.ts'
import { partitionKeys } from '../keys/partition-keys.ts'
import type { FoundMembership } from '../membership/membership.ts'
import { describeSetting, type RawSetting } from '../settings/raw-setting.ts'
import { commaList } from '../values/config-value.ts'
import type { Settings } from '../settings/settings.ts'
import { warnInert } from '../settings/source-notices.ts'

export interface PartitionConfig extends Omit<PartitionSettings, 'patterns'> {
  /** Sorted, without duplicates. */
  readonly patterns: readonly string[]
  /** Whether each data group runs on a thread of its own. Default: if there are more than two cores. */
  readonly hasThreads?: boolean | undefined
}

const patternsKey = 'quorate.partitions'

/** @throws ConfigError */
export function partitionsOf(
  settings: Settings,
  found: FoundMembership,
): { readonly partitions?: PartitionConfig } {
  const [setting] = settings.raw(patternsKey)
  const texts = setting === undefined ? [] : commaList(settings.bare(setting))
  if (setting === undefined || texts.length === 0) {
    for (const key of partitionKeys) {
      if (key.name !== patternsKey) warnInert(settings, key.name, `${patternsKey} is not set`)
      settings.markUnused(key)
    }
    return {}
  }
  const patterns = patternsOf(setting, texts)
  settings.settle(patternsKey, patterns.join(','))
  if (found.isEnsemble) {
    refuseUnsupported(settings, found)
    warnInert(
      settings,
      'readonlymode.enabled',
      'a partitioned server needs a quorum to serve reads',
    )
  }
  return {
    partitions: {
      patterns,
      groups: groupsOf(settings),
      ...threadsOf(settings),
      groupsMax: settings.integer('quorate.partitions.groupsMax'),
      replicas: settings.integer('quorate.partitions.replicas'),
      groupWritesPerSecond: settings.integer('quorate.partitions.groupWritesPerSecond'),
      groupNodeCount: settings.integer('quorate.partitions.groupNodeCount'),
      balanceIntervalMs: settings.integer('quorate.partitions.balanceIntervalMs'),
      checkpointIntervalMs: settings.integer('quorate.partitions.checkpointIntervalMs'),
      ...(settings.switch('quorate.partitions.requireAdministrator') && {
        requiresAdministrator: true,
      }),
    },
  }
}

function patternsOf(setting: RawSetting, texts: readonly string[]): readonly string[] {
  try {
    return new UnitPatterns(texts).texts
  } catch (cause) {
    if (!(cause instanceof PartitionError)) throw cause
    const message = `${describeSetting(setting)} is not valid. ${cause.message}`
    throw new ConfigError('CONFIG_VALUE_INVALID', message, { cause })
  }
}

function groupsOf(settings: Settings): number | 'auto' {
  const name = 'quorate.partitions.groups'
  const text = settings.bareText(name)
  if (text.toLowerCase() === 'auto') return 'auto'
  if (/^\d+$/.test(text) && Number(text) <= groupCountMax) return Number(text)
  throw settings.invalid(name, `auto, or a number from 0 to ${groupCountMax}.`)
}

function threadsOf(settings: Settings): Pick<PartitionConfig, 'hasThreads'> {
  const name = 'quorate.partitions.threads'
  const text = settings.bareText(name).toLowerCase()
  if (text === 'auto') return {}
  if (text === 'true' || text === 'false') return { hasThreads: text === 'true' }
  throw settings.invalid(name, 'auto, true or false.')
}

function refuseUnsupported(settings: Settings, { membership, origin }: FoundMembership): void {
  if (settings.switch('localSessionsEnabled'))
    refuse(settings.describe('localSessionsEnabled'), 'the root group must know every session')
  if (settings.integer('observerMasterPort') !== 0)
    refuse(settings.describe('observerMasterPort'), 'all groups share the quorum port')
  if (/^(group|weight)\./m.test(membership.text))
    refuse(
      `${origin}: a hierarchical quorum`,
      'data groups decide by simple majorities',
      'Remove the group.* and weight.* lines',
    )
}

function refuse(found: string, reason: string, remedy = 'Remove the setting'): never {
  throw new ConfigError(
    'CONFIG_UNSUPPORTED',
    `${found} cannot be combined with ${patternsKey}, because ${reason}. ${remedy}, or do not partition the tree.`,
  )
}
