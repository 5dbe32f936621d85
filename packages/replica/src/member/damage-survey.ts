/** Ends the wait of a damaged member if every voter is damaged. No peer can repair it then, so it fails as it would without peers. */
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import { LogError } from '@quorate/log/log-error'
import type { TermHost } from '../composition/term-host.ts'
import type { Damage } from '../persistence/damage/ledger-repair.ts'
import { withWaysOut } from '../persistence/damage/verdict.ts'
import { treeDigests } from './digests/digest-tally.ts'

const intervalMs = 3_000
/** The others need this server's answer to reach the same conclusion. */
const farewellMs = 2 * intervalMs

export class DamageSurvey {
  readonly #terms: TermHost
  readonly #memberships: MembershipStore
  /** Undefined unless this member is waiting. */
  #wait: { askAtMs: number; failAtMs: number } | undefined

  constructor(terms: TermHost, memberships: MembershipStore) {
    this.#terms = terms
    this.#memberships = memberships
  }

  /** @param damage undefined unless the member is damaged and has no leader */
  ticked(damage: Damage | undefined): void {
    const { driver, options, changePeers } = this.#terms
    // A data group must not stop the other groups of its server.
    if (damage === undefined || options.group?.isRoot === false) return (this.#wait = undefined)
    const wait = (this.#wait ??= { askAtMs: driver.monotonicMs + intervalMs, failAtMs: Infinity })
    if (driver.monotonicMs >= wait.failAtMs) {
      const message = `${damage.reason}. The data of all other voters is damaged too`
      return driver.failed(withWaysOut(new LogError('DATA_DAMAGED', message)))
    }
    if (driver.monotonicMs < wait.askAtMs) return
    wait.askAtMs = driver.monotonicMs + intervalMs
    const maybeIntact = new Set(this.#memberships.committed.quorums.voterIds)
    maybeIntact.delete(options.serverId)
    for (const link of changePeers.linkMembers().filter((it) => maybeIntact.has(it.memberId))) {
      link.ask(treeDigests, { since: 0, hasEvidence: false }, intervalMs, (answer) => {
        link.close()
        if (typeof answer !== 'string' && answer.isRepairing) maybeIntact.delete(link.memberId)
        if (maybeIntact.size === 0)
          wait.failAtMs = Math.min(wait.failAtMs, driver.monotonicMs + farewellMs)
      })
    }
  }
}
