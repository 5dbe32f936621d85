/** The settings of a member's cluster agent. */
import type { Policy } from '@quorate/cluster'
import { contactTicks } from '@quorate/consensus/internal'
import { ConfigError } from '../config-problem.ts'
import type { FoundMembership } from '../membership/membership.ts'
import { describeSetting } from '../raw-setting.ts'
import type { Settings } from '../settings.ts'

export interface AutopilotConfig {
  readonly policy: Policy
  /** `quorate.zone` */
  readonly zone: string | undefined
  /** `peerType=observer`: autopilot never promotes this server. */
  readonly isObserverOnly: boolean
}

/** @throws ConfigError CONFIG_UNSUPPORTED, CONFIG_VALUE_INVALID */
export function autopilotOf(settings: Settings, found: FoundMembership): AutopilotConfig {
  const enabled = settings.switch('quorate.autopilot')
  if (enabled) refuseUnsupported(settings, found)
  const voters = settings.integer('quorate.autopilot.voters')
  if (enabled && voters % 2 === 0)
    settings.warn(
      'CONFIG_SAFETY_LOWERED',
      `quorate.autopilot.voters=${voters} tolerates no more failures than ${voters - 1}. Use an odd number.`,
    )
  const deadAfterMs = settings.integer('quorate.autopilot.deadAfterMs')
  const removeAfterMs =
    (settings.optional('quorate.autopilot.removeAfterMs') as number | undefined) ?? 2 * deadAfterMs
  settings.settle('quorate.autopilot.removeAfterMs', removeAfterMs)
  const policy: Policy = {
    enabled,
    voters,
    stableAfterMs: settings.integer('quorate.autopilot.stableAfterMs'),
    deadAfterMs,
    removeAfterMs,
    // The leader pings every half tick.
    contactMs: contactTicks * settings.integer('tickTime'),
  }
  const isObserverOnly = settings.optional('peerType') === 'observer'
  return { policy, zone: zoneOf(settings), isObserverOnly }
}

function zoneOf(settings: Settings): string | undefined {
  const setting = settings.raw('quorate.zone').at(-1)
  if (setting === undefined) return undefined
  const zone = settings.optional('quorate.zone') as string | undefined
  if (zone === undefined || /^[\w.-]{1,63}$/.test(zone)) return zone
  throw new ConfigError(
    'CONFIG_VALUE_INVALID',
    `${describeSetting(setting)} is not valid. Expected 1 to 63 letters, digits, dots, hyphens and underscores.`,
  )
}

function refuseUnsupported(settings: Settings, { membership, origin }: FoundMembership): void {
  if (/^(group|weight)\./m.test(membership.text))
    throw refusal(origin, 'hierarchical quorums', 'Remove the group.* and weight.* lines')
  const [port] = settings.raw('observerMasterPort')
  if (port !== undefined && settings.integer('observerMasterPort') !== 0)
    throw refusal(describeSetting(port), 'observer masters', 'Remove the setting')
}

function refusal(found: string, feature: string, remedy: string): ConfigError {
  return new ConfigError(
    'CONFIG_UNSUPPORTED',
    `${found}: autopilot does not support ${feature}. ${remedy}, or set quorate.autopilot=false.`,
  )
}
