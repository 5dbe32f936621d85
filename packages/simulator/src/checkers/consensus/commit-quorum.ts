import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import {
  type Electorate,
  electorateOf,
  isQuorum,
  reconfigurationIn,
} from '../../history/electorate.ts'
import type { Observation, Proposed, TermStarted } from '../../history/observation.ts'
import {
  CommittedCursor,
  type CommittedTxn,
  formatZxid,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/** The memberships from which a leader needs a quorum for its next proposal. */
interface Leading {
  inForce: Electorate
  /** Reconfigurations that the leader has proposed but not yet delivered. */
  pending: readonly Electorate[]
}

/**
 * Every committed transaction is durable on a quorum.
 *
 * 1. When the first server delivers a transaction, it is durable on a quorum of the active membership. It is also durable on a quorum of
 *    each new membership that was proposed but not yet delivered when the leader proposed the transaction. A reconfiguration itself needs
 *    both the old and the new quorum. Once it is delivered, the old membership no longer counts: every quorum of the old membership has the
 *    reconfiguration, so no leader can be elected without a quorum of both.
 * 2. When a leader starts, the same holds for its whole history.
 * 3. A server may truncate a committed transaction only if a quorum of the latest membership still has it without that server. A lost disk
 *    is the operator's responsibility, and counts as intact until the server is back.
 *
 * An acknowledgement can outlive its disk, so a server that restarts after a loss is back only when it has got data from a leader.
 */
export class CommitQuorum implements Checker {
  readonly name = 'commit-quorum'
  readonly reads: Checker['reads'] = [
    'synced',
    'loaded',
    'ledgerTruncated',
    'serverEnded',
    'termEnded',
    'membershipChanged',
    'proposed',
    'applied',
    'termStarted',
  ]
  readonly #chronicle: TxnChronicle
  readonly #cursor: CommittedCursor
  readonly #durable = new Map<string, Zxid>()
  readonly #textByServer = new Map<string, string>()
  readonly #leadings = new Map<string, Leading>()
  /** For each transaction that a leader was seen to propose, the memberships in which a quorum must have it. */
  readonly #required = new Map<Zxid, readonly Electorate[]>()
  readonly #lostDisks = new Set<string>()
  /** The membership of the last committed reconfiguration. Initially, that of the first leader. */
  #inForce: Electorate | undefined

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'synced':
        this.#madeDurable(observation.server, observation.zxid)
        return undefined
      case 'loaded':
        // `held` means that the server loaded the state into memory only, so its disk is unchanged.
        if (observation.cause === 'held') return undefined
        if (observation.view.lastZxid === 0 && this.#lostDisks.has(observation.server))
          return undefined
        return this.#endsAt(observation.server, observation.view.lastZxid)
      case 'ledgerTruncated':
        return this.#endsAt(observation.server, observation.zxid)
      case 'serverEnded':
        this.#leadings.delete(observation.server)
        if (observation.losesDisk) this.#lostDisks.add(observation.server)
        return undefined
      case 'termEnded':
        this.#leadings.delete(observation.server)
        return undefined
      case 'membershipChanged':
        this.#textByServer.set(observation.server, observation.text)
        return undefined
      case 'proposed':
        this.#proposed(observation)
        return undefined
      case 'applied':
        return this.#advance(observation.server) ?? this.#delivered(observation)
      case 'termStarted':
        return observation.role === 'leading'
          ? this.#leaderStarted(observation)
          : this.#advance(observation.server)
      default:
        return undefined
    }
  }

  #madeDurable(server: string, zxid: Zxid): void {
    const before = this.#durable.get(server) ?? 0
    if (this.#lostDisks.delete(server) || zxid > before) this.#durable.set(server, zxid)
  }

  /** Records that a server's log now ends at `zxid`, which may be earlier than before. */
  #endsAt(server: string, zxid: Zxid): string | undefined {
    const before = this.#durable.get(server) ?? 0
    this.#durable.set(server, zxid)
    const isLost = this.#lostDisks.delete(server)
    if (isLost || this.#inForce === undefined) return undefined
    const last = this.#chronicle.committed.findLast((txn) => txn.zxid <= before)?.zxid ?? 0
    const problem = last <= zxid ? undefined : this.#problem(last, [this.#inForce])
    return problem === undefined
      ? undefined
      : `${server} truncates its log at ${formatZxid(zxid)} after treating ${problem}`
  }

  #proposed({ server, zxid, txn }: Proposed): void {
    const leading = this.#leadings.get(server)
    if (leading === undefined) return
    const next = reconfigurationIn(txn)
    if (next !== undefined) leading.pending = [...leading.pending, next]
    this.#required.set(zxid, [leading.inForce, ...leading.pending])
  }

  #delivered({ server, txn }: { readonly server: string; readonly txn: Txn }): undefined {
    const leading = this.#leadings.get(server)
    const next = leading === undefined ? undefined : reconfigurationIn(txn)
    if (leading === undefined || next === undefined) return
    leading.inForce = next
    leading.pending = leading.pending.filter(({ version }) => version > next.version)
  }

  /** When a leader starts, its whole history becomes committed. */
  #leaderStarted({ server }: TermStarted): string | undefined {
    const text = this.#textByServer.get(server)
    this.#inForce ??= text === undefined ? undefined : electorateOf(text)
    if (this.#inForce === undefined) return undefined
    const txns: CommittedTxn[] = []
    const electorates = [this.#inForce]
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      txns.push(next)
      this.#required.delete(next.zxid)
      const electorate = reconfigurationIn(next.txn)
      if (electorate !== undefined) electorates.push(electorate)
    }
    this.#inForce = electorates.at(-1)!
    this.#leadings.set(server, { inForce: this.#inForce, pending: [] })
    const last = txns.at(-1)
    const problem = last === undefined ? undefined : this.#problem(last.zxid, electorates)
    return problem === undefined ? undefined : `${server} treats ${problem}`
  }

  #advance(server: string): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const { zxid, txn } = next
      const last = this.#inForce === undefined ? [] : [this.#inForce]
      const required = (this.#required.get(zxid) ?? last).filter(
        ({ version }) => version >= (this.#inForce?.version ?? 0),
      )
      const problem = this.#problem(zxid, required)
      this.#required.delete(zxid)
      this.#inForce = reconfigurationIn(txn) ?? this.#inForce
      if (problem !== undefined) return `${server} treats ${problem}`
    }
    return undefined
  }

  /** Describes the violation if the committed transaction is not durable on a quorum of each of these memberships. */
  #problem(zxid: Zxid, electorates: readonly Electorate[]): string | undefined {
    const has = (name: string): boolean => (this.#durable.get(name) ?? 0) >= zxid
    const lacking = electorates.find((electorate) => !isQuorum(electorate, has))
    if (lacking === undefined) return undefined
    const { voters, version, groups } = lacking
    const kind = groups === undefined ? '' : ' (in groups)'
    return `${formatZxid(zxid)} as committed, but it is durable only on ${voters.filter((name) => has(name)).join(', ') || 'none'} of ${voters.join(', ')}${kind}, the voters of membership ${formatZxid(version)}`
  }
}
