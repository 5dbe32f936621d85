import { type Electorate, isQuorum, reconfigurationIn } from '../../history/electorate.ts'
import type { Observation, Proposed, TermStarted } from '../../history/observation.ts'
import { ServerDisks } from '../../history/server-disks.ts'
import {
  epochOf,
  formatZxid,
  type ChronicleEntry,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * The commit rule of Raft and Paxos, where a configuration replaces the previous one as soon as it is appended.
 *
 * 1. When a transaction is first delivered, or a leader starts with it, a quorum has that very entry on disk. The quorum is one of the
 *    latest configuration up to the transaction, or of a later one in the leader's log.
 * 2. A Raft leader starts only when an entry of its own term is committed. Counting the replicas of an older entry is not enough.
 * 3. A configuration differs from its predecessor by at most one voter and has no groups. It is proposed only by a leader that has
 *    started, and only when its predecessor is committed.
 *
 * An acknowledgement can outlive its disk, so a lost log counts until its server logs or serves again.
 */
export class SingleChangeQuorum implements Checker {
  readonly name = 'commit-quorum'
  readonly reads: Checker['reads'] = [...ServerDisks.reads, 'proposed', 'applied', 'termEnded']
  readonly #chronicle: TxnChronicle
  readonly #disks: ServerDisks
  readonly #needsOwnEntry: boolean
  readonly #leaders = new Set<string>()
  /** The last entry that the leader of each epoch has appended. */
  readonly #lastByEpoch = new Map<number, ChronicleEntry>()
  readonly #lostByServer = new Map<string, ChronicleEntry>()
  #checked: ChronicleEntry

  constructor(chronicle: TxnChronicle, consensus: 'raft' | 'paxos') {
    this.#chronicle = chronicle
    this.#disks = new ServerDisks(chronicle)
    this.#needsOwnEntry = consensus === 'raft'
    this.#checked = chronicle.root
  }

  observe(observation: Observation): string | undefined {
    const { type } = observation
    const lost = this.#lostByServer
    if (type === 'synced' || type === 'termStarted') lost.delete(observation.server)
    if (type === 'serverEnded' && observation.losesDisk && !lost.has(observation.server))
      lost.set(observation.server, this.#disks.of(observation.server).last)
    this.#disks.observe(observation)
    switch (observation.type) {
      case 'proposed':
        return this.#proposed(observation)
      case 'applied':
        return this.#checkCommit(observation.server)
      case 'termStarted':
        return this.#checkCommit(observation.server) ?? this.#termStarted(observation)
      case 'termEnded':
      case 'serverEnded':
        this.#leaders.delete(observation.server)
        return undefined
      default:
        return undefined
    }
  }

  #termStarted({ server, role, epoch, lastZxid }: TermStarted): string | undefined {
    if (role !== 'leading') return undefined
    this.#leaders.add(server)
    return this.#needsOwnEntry && epochOf(lastZxid) !== epoch
      ? `${server} treats ${formatZxid(lastZxid)} as committed in term ${epoch} without an entry of that term`
      : undefined
  }

  #proposed({ server, zxid, txn }: Proposed): string | undefined {
    const entry = this.#chronicle.entryOf(zxid)
    const isNew = zxid > (this.#lastByEpoch.get(epochOf(zxid))?.zxid ?? 0)
    if (entry?.parent === undefined || !isNew) return undefined
    this.#lastByEpoch.set(epochOf(zxid), entry)
    const next = reconfigurationIn(txn)
    const before = this.#disks.electorateAt(entry.parent)
    if (next === undefined || before === undefined) return undefined
    const problem = this.#changeProblem(server, { before, next })
    return problem && `${server} proposes configuration ${formatZxid(zxid)} ${problem}`
  }

  #changeProblem(
    server: string,
    { before, next }: { readonly before: Electorate; readonly next: Electorate },
  ): string | undefined {
    if (!this.#leaders.has(server)) return 'before its term has started'
    if (!this.#chronicle.isCommitted(before.version))
      return `while ${formatZxid(before.version)} is not committed`
    if (next.groups !== undefined) return 'with groups'
    const changed = [
      ...before.voters.filter((name) => !next.voters.includes(name)),
      ...next.voters.filter((name) => !before.voters.includes(name)),
    ]
    return changed.length > 1 ? `that changes the votes of ${changed.join(', ')}` : undefined
  }

  #checkCommit(server: string): string | undefined {
    const entry = this.#chronicle.lastCommitted
    if (entry === this.#checked) return undefined
    this.#checked = entry
    const own = this.#disks.electorateAt(entry)
    const latest = this.#disks.electorateAt(this.#lastByEpoch.get(epochOf(entry.zxid)) ?? entry)
    if (own === undefined || latest === undefined) return undefined
    const has = (name: string): boolean =>
      this.#disks.holds(name, entry) ||
      this.#chronicle.isPrefix(entry, this.#lostByServer.get(name) ?? this.#chronicle.root)
    if (isQuorum(own, has) || isQuorum(latest, has)) return undefined
    const { voters, version } = own
    return `${server} treats ${formatZxid(entry.zxid)} as committed, but it is durable only on ${voters.filter((name) => has(name)).join(', ') || 'none'} of ${voters.join(', ')}, the voters of membership ${formatZxid(version)}`
  }
}
