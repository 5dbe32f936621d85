import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type {
  Applied,
  MembershipChanged,
  Observation,
  TermStarted,
} from '../../history/observation.ts'
import { type Electorate, electorateOf, reconfigurationIn } from '../../history/electorate.ts'
import {
  CommittedCursor,
  formatZxid,
  isEpochStart,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * Servers agree on who belongs to the ensemble.
 *
 * 1. A membership version has the same text on all servers. Only version 0 may differ, because a server that is waiting to join has an
 *    extra line for itself.
 * 2. Versions increase on each server, except that a restart may go back to what was durable, and a lost disk to the beginning.
 * 3. Every membership after the first comes from a transaction that is committed when the membership becomes active. A new Raft or Paxos
 *    leader activates it immediately before it starts to serve, and the checker sees the commit only then.
 * 4. A Zab leader is a voter of the last membership, or of a later one in its own history. The exception is a server that has logged its
 *    removal without knowing that it is committed. Raft and Paxos may elect any removed server. In both cases the leader counts as removed.
 * 5. A Zab leader delivers nothing after the transaction that removes its vote. A Raft or Paxos leader still commits what is in flight,
 *    with a quorum of the new configuration, but proposes nothing more.
 */
export class Memberships implements Checker {
  readonly name = 'memberships'
  readonly reads: Checker['reads'] = [
    'serverEnded',
    'termEnded',
    'termStarted',
    'proposed',
    'applied',
    'membershipChanged',
  ]
  readonly #chronicle: TxnChronicle
  readonly #consensus: ConsensusName
  readonly #cursor: CommittedCursor
  readonly #texts = new Map<string, { readonly server: string; readonly text: string }>()
  readonly #versions = new Map<string, number>()
  readonly #firstTexts = new Map<string, string>()
  /** The current leaders, and whether each has delivered its own removal from the voters. */
  readonly #leaders = new Map<string, 'voter' | 'removed'>()
  /** For each leader so far, the memberships by which it could have been elected. */
  readonly #starts: { readonly epoch: number; readonly choices: readonly Electorate[] }[] = []
  #inForce: Electorate | undefined
  /** A membership that was activated before its commit was observed. */
  #early: { readonly server: string; readonly version: number } | undefined

  constructor(chronicle: TxnChronicle, consensus: ConsensusName = 'zab') {
    this.#consensus = consensus
    this.#chronicle = chronicle
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    const early = this.#early
    this.#early = undefined
    const isStart = observation.type === 'termStarted' && observation.server === early?.server
    if (early !== undefined && !(isStart && this.#chronicle.isCommitted(early.version)))
      return notCommitted(early)
    switch (observation.type) {
      case 'serverEnded':
        this.#versions.delete(observation.server)
        this.#leaders.delete(observation.server)
        return undefined
      case 'termEnded':
        this.#leaders.delete(observation.server)
        return undefined
      case 'termStarted':
        return observation.role === 'leading' ? this.#leaderStarted(observation) : undefined
      case 'proposed':
        return this.#consensus !== 'zab' && this.#leaders.get(observation.server) === 'removed'
          ? `${observation.server} proposes ${formatZxid(observation.zxid)} after losing its vote`
          : undefined
      case 'applied':
        return this.#applied(observation)
      case 'membershipChanged':
        return this.#changed(observation)
      default:
        return undefined
    }
  }

  #changed({ server, text }: MembershipChanged): string | undefined {
    const version = /^version=([0-9a-f]+)$/m.exec(text)?.[1]
    if (version === undefined) return `${server} has a membership without a version: ${text}`
    const before = this.#versions.get(server) ?? 0
    const now = Number.parseInt(version, 16)
    this.#versions.set(server, now)
    if (now < before)
      return `${server} goes back from membership ${before.toString(16)} to ${version}`
    if (now === 0) this.#firstTexts.set(server, text)
    else if (!isEpochStart(now) && !this.#chronicle.isCommitted(now)) {
      if (this.#consensus === 'zab') return notCommitted({ server, version: now })
      this.#early = { server, version: now }
    }
    const known = this.#texts.get(version)
    if (known === undefined) this.#texts.set(version, { server, text })
    return known === undefined || now === 0 || known.text === text
      ? undefined
      : `${server} disagrees with ${known.server} about membership ${version}: ${text}`
  }

  #leaderStarted({ server, epoch, lastZxid }: TermStarted): string | undefined {
    const first = this.#firstTexts.get(server)
    this.#inForce ??= first === undefined ? undefined : electorateOf(first)
    if (this.#inForce === undefined) return undefined
    const current = [this.#inForce, ...this.#advance()]
    // A leader that was slow may start after its successors, which may have committed the end of its history.
    const choices = this.#starts.find((start) => start.epoch > epoch)?.choices ?? current
    this.#starts.push({ epoch, choices })
    if (this.#consensus !== 'zab') {
      this.#leaders.set(server, this.#inForce.voters.includes(server) ? 'voter' : 'removed')
      return undefined
    }
    const isVoter = choices.some(({ voters }) => voters.includes(server))
    const { version } = choices.at(-1)!
    this.#leaders.set(server, isVoter ? 'voter' : 'removed')
    return isVoter || (version <= lastZxid && this.#believesItVotes(server))
      ? undefined
      : `${server} leads epoch ${epoch} but is not a voter in membership ${formatZxid(version)}`
  }

  #believesItVotes(server: string): boolean {
    const version = this.#versions.get(server)
    if (version === undefined) return false
    const text =
      version === 0 ? this.#firstTexts.get(server) : this.#texts.get(version.toString(16))?.text
    return text !== undefined && electorateOf(text).voters.includes(server)
  }

  #applied({ server, zxid, txn }: Applied): string | undefined {
    this.#advance()
    const state = this.#leaders.get(server)
    if (state === undefined) return undefined
    if (state === 'removed' && this.#consensus === 'zab')
      return `${server} delivers ${formatZxid(zxid)} as leader after losing its vote`
    if (reconfigurationIn(txn)?.voters.includes(server) === false)
      this.#leaders.set(server, 'removed')
    return undefined
  }

  /** Returns the memberships committed since the last call. */
  #advance(): readonly Electorate[] {
    const found: Electorate[] = []
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const electorate = reconfigurationIn(next.txn)
      if (electorate !== undefined) found.push(electorate)
    }
    this.#inForce = found.at(-1) ?? this.#inForce
    return found
  }
}

function notCommitted(activated: { readonly server: string; readonly version: number }): string {
  return `${activated.server} has activated membership ${formatZxid(activated.version)}, which is not committed`
}
