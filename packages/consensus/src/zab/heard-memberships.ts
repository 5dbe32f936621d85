/** Adopts the newer committed memberships that other servers announce while this one looks for a leader. */
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { ReportLimiter } from '../parts/report-limiter.ts'
import type { Membership } from '../quorum/membership.ts'
import { parseMembership } from '../quorum/parse-membership.ts'
import { awaitsFirstSync, waitingMembership } from './first-sync.ts'
import type { ZabOptions, ZabPorts } from './zab-ports.ts'

export class HeardMemberships {
  readonly #options: ZabOptions
  readonly #ports: ZabPorts
  readonly #reports: ReportLimiter
  /** The version of the newest membership that this server has heard of while it awaited its first synchronisation. */
  #versionHeard = 0

  constructor(options: ZabOptions, ports: ZabPorts, reports: ReportLimiter) {
    this.#options = options
    this.#ports = ports
    this.#reports = reports
  }

  /** @returns whether the active membership has changed, so that the election must restart */
  adopt(text: string): boolean {
    const heard = this.#parse(text)
    const membership = heard && this.#toAdopt(heard)
    if (membership === undefined) return false
    const { memberships, host } = this.#ports
    codeProbe('zab.election-adopts-membership')
    memberships.setCommitted(membership)
    if (memberships.lastSeen.version < membership.version) memberships.setLastSeen(membership)
    host.membershipChanged(membership.text)
    return true
  }

  #toAdopt(heard: Membership): Membership | undefined {
    if (!awaitsFirstSync(this.#options, this.#ports)) return heard
    if (heard.version <= this.#versionHeard) return undefined
    this.#versionHeard = heard.version
    return waitingMembership(this.#options.serverId, this.#ports.memberships.committed, heard)
  }

  #parse(text: string): Membership | undefined {
    try {
      return parseMembership(text)
    } catch (error) {
      this.#reports.report({
        level: 'warn',
        code: 'MEMBERSHIP_UNREADABLE',
        message: `cannot parse the configuration in an election notification: ${(error as Error).message}`,
      })
      return undefined
    }
  }
}
