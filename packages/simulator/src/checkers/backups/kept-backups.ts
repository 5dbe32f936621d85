import type { Observation } from '../../history/observation.ts'
import type { Checker } from '../checker.ts'

/**
 * The directory has the backups that the operator expects.
 *
 * 1. A backup that has offered a time is removed only if as many others remain as the settings say.
 * 2. A backup covers the time that a member reports, unless retention or a late write of another process has withdrawn it since.
 */
export class KeptBackups implements Checker {
  readonly name = 'kept-backups'
  readonly reads: Checker['reads'] = ['backupRemoved', 'timeOffered']

  observe(observation: Observation): string | undefined {
    if (observation.type === 'backupRemoved') {
      const { path, offeredTime, remainingCount, retainCount } = observation
      if (!offeredTime || remainingCount >= retainCount) return undefined
      return `${path} is removed, which leaves ${remainingCount} backups instead of ${retainCount}`
    }
    if (observation.type !== 'timeOffered') return undefined
    const { server, timeMs, ranges, withdrawnMs } = observation
    if (ranges.some(([fromMs, untilMs]) => fromMs <= timeMs && timeMs <= untilMs)) return undefined
    if (withdrawnMs.includes(timeMs)) return undefined
    return `${server} offers the time ${timeMs}, but the backups cover ${JSON.stringify(ranges)}`
  }
}
