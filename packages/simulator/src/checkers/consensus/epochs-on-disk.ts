import type { Zxid } from '@quorate/protocol/txn/zxid'
import { type Electorate, electorateOf, isQuorum } from '../../history/electorate.ts'
import type { Observation, TermStarted } from '../../history/observation.ts'
import { formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * The guarantees of the `currentEpoch` file, which outranks the length of the log in an election. Every change is checked as if the power
 * failed at that moment.
 *
 * 1. A server that stores an epoch has on disk everything that the epoch's leader had when the epoch began. The leader is the first to
 *    store it. A server with less could win an election against servers that hold earlier committed transactions.
 * 2. When a leader starts, a quorum of its active membership has its epoch on disk. Otherwise those servers could follow a leader of an
 *    earlier epoch, and truncate what this one commits.
 * 3. The stored epoch never decreases, unless a server with an empty log yields to others that have committed transactions. It has none to
 *    protect, and a lower epoch can only make it lose an election.
 *
 * A lost disk is the operator's responsibility, and counts as intact until the server stores an epoch again.
 */
export class EpochsOnDisk implements Checker {
  readonly name = 'epochs-on-disk'
  readonly reads: Checker['reads'] = [
    'synced',
    'loaded',
    'ledgerTruncated',
    'serverEnded',
    'membershipChanged',
    'epochOnDisk',
    'termStarted',
  ]
  readonly #chronicle: TxnChronicle
  readonly #durableByServer = new Map<string, Zxid>()
  readonly #epochByServer = new Map<string, number>()
  /** The last transaction that the leader of an epoch had when it began. */
  readonly #startByEpoch = new Map<number, Zxid>()
  readonly #electorateByServer = new Map<string, Electorate>()
  readonly #lostDisks = new Set<string>()

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'synced':
        this.#durableByServer.set(observation.server, observation.zxid)
        return undefined
      case 'loaded':
        this.#durableByServer.set(observation.server, observation.view.lastZxid)
        return undefined
      case 'ledgerTruncated':
        this.#durableByServer.set(observation.server, observation.zxid)
        return undefined
      case 'serverEnded':
        if (observation.losesDisk) this.#diskLost(observation.server)
        return undefined
      case 'membershipChanged':
        this.#electorateByServer.set(observation.server, electorateOf(observation.text))
        return undefined
      case 'epochOnDisk':
        return this.#written(observation.server, observation.epoch)
      case 'termStarted':
        return observation.role === 'leading' ? this.#leaderStarted(observation) : undefined
      default:
        return undefined
    }
  }

  #diskLost(server: string): void {
    this.#durableByServer.delete(server)
    this.#epochByServer.delete(server)
    this.#lostDisks.add(server)
  }

  #written(server: string, epoch: number): string | undefined {
    const before = this.#epochByServer.get(server) ?? 0
    this.#epochByServer.set(server, epoch)
    this.#lostDisks.delete(server)
    const durableZxid = this.#durableByServer.get(server) ?? 0
    const mayYield = durableZxid === 0 && this.#chronicle.committed.length > 0
    if (epoch < before)
      return mayYield
        ? undefined
        : `${server} lowers the epoch on its disk from ${before} to ${epoch}`
    const startZxid = this.#startByEpoch.get(epoch)
    if (startZxid === undefined) this.#startByEpoch.set(epoch, durableZxid)
    if (startZxid === undefined || epoch === before) return undefined
    return this.#has(durableZxid, startZxid)
      ? undefined
      : `${server} has epoch ${epoch} on its disk and its log up to ${formatZxid(durableZxid)}; the leader of that epoch began with ${formatZxid(startZxid)}`
  }

  /** Whether the history that ends at `lastZxid` contains `zxid`. */
  #has(lastZxid: Zxid, zxid: Zxid): boolean {
    const last = this.#chronicle.entryOf(lastZxid)
    const entry = this.#chronicle.entryOf(zxid)
    return last !== undefined && entry !== undefined && this.#chronicle.isPrefix(entry, last)
  }

  #leaderStarted({ server, epoch }: TermStarted): string | undefined {
    const electorate = this.#electorateByServer.get(server)
    if (electorate === undefined) return undefined
    const has = (name: string): boolean =>
      (this.#epochByServer.get(name) ?? 0) >= epoch || this.#lostDisks.has(name)
    return isQuorum(electorate, has)
      ? undefined
      : `${server} leads epoch ${epoch}, which is on the disks of ${electorate.voters.filter((name) => has(name)).join(', ') || 'none'} of ${electorate.voters.join(', ')}`
  }
}
