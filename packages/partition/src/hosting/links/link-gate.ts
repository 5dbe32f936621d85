/**
 * While grants are enforced, keeps the servers that cannot enforce them away from channels, data groups and retained changes (ADR 61). A
 * new link then needs version 2 of the preamble. An older link stays open only if its server accepts such a preamble.
 */
import type { DialListener, PeerLink } from '@quorate/consensus/engine/peer-link'
import { cannotEnforce } from '@quorate/consensus/parts/peers/grant-gate'
import { ReportLimiter } from '@quorate/consensus/parts/report-limiter'
import { rootGroup } from '../../model/records.ts'
import type { Environment } from '../../ports/environment.ts'
import type { Preamble } from './preamble.ts'

export class LinkGate {
  readonly #isEnforced: () => boolean
  readonly #reports: ReportLimiter
  /** The open links of version 1. */
  readonly #serverIdByLink = new Map<PeerLink, number>()
  readonly #probedIds = new Set<number>()

  constructor(environment: Pick<Environment, 'clock' | 'report'>, isEnforced: () => boolean) {
    this.#isEnforced = isEnforced
    this.#reports = new ReportLimiter(environment)
  }

  needsGrants(link: Pick<Preamble, 'kind' | 'group'>): boolean {
    return !isRootEngine(link) && this.#isEnforced()
  }

  refused(serverId: number): void {
    this.#reports.report(cannotEnforce(serverId))
  }

  /** @param peer the link's preamble, with the ID of the other server */
  opened(link: PeerLink, peer: Preamble): void {
    if (peer.needsGrants !== true && !isRootEngine(peer))
      this.#serverIdByLink.set(link, peer.serverId)
  }

  closed(link: PeerLink): void {
    this.#serverIdByLink.delete(link)
  }

  /** @param probe opens another link to the server */
  review(probe: (serverId: number, listener: DialListener) => void): void {
    if (!this.#isEnforced()) return
    for (const serverId of new Set(this.#serverIdByLink.values())) {
      if (this.#probedIds.has(serverId)) continue
      this.#probedIds.add(serverId)
      probe(serverId, {
        opened: (link) => {
          this.#probed(serverId, true)
          link.close()
          return { received() {}, drained() {}, closed() {} }
        },
        failed: () => this.#probed(serverId, false),
      })
    }
  }

  #probed(serverId: number, canEnforce: boolean): void {
    this.#probedIds.delete(serverId)
    for (const [link, id] of this.#serverIdByLink) {
      if (id !== serverId) continue
      this.#serverIdByLink.delete(link)
      if (!canEnforce) link.close()
    }
  }
}

/** The root group's engine checks its own peers. */
function isRootEngine({ kind, group }: Pick<Preamble, 'kind' | 'group'>): boolean {
  return kind === 'quorum' && group === rootGroup
}
