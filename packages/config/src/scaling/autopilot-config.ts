/** The settings of a member's cluster agent. */
import type { Policy } from '@quorate/cluster/autopilot/policy'
import { contactTicks } from '@quorate/consensus/quorum/health'
import { requirePlainQuorum } from '../ensemble/consensus-config.ts'
import type { FoundMembership } from '../membership/membership.ts'
import type { Settings } from '../settings/settings.ts'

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
  if (enabled)
    requirePlainQuorum(settings, found, {
      by: 'autopilot',
      alternative: 'set quorate.autopilot=false',
    })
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

export function zoneOf(settings: Settings, key = 'quorate.zone'): string | undefined {
  const zone = settings.optional(key) as string | undefined
  if (zone === undefined || /^[\w.-]{1,63}$/.test(zone)) return zone
  throw settings.invalid(key, '1 to 63 letters, digits, dots, hyphens and underscores.')
}
