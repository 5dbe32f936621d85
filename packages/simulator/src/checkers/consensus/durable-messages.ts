import type { AckSent, Observation, VoteSent } from '../../history/observation.ts'
import { ServerDisks } from '../../history/server-disks.ts'
import { formatZxid, type TxnChronicle } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * A Raft or Paxos server sends nothing that a power failure could make it forget.
 *
 * 1. It grants a vote or a promise, or asks for one, only when that vote or a later epoch is on its disk.
 * 2. It votes for one candidate per epoch, unless it has lost its disk.
 * 3. It acknowledges an entry only when the entry and its leader's epoch are on its disk; in Paxos, as the accepted ballot.
 */
export class DurableMessages implements Checker {
  readonly name = 'durable-messages'
  readonly reads: Checker['reads'] = [...ServerDisks.reads, 'voteSent', 'ackSent']
  readonly #chronicle: TxnChronicle
  readonly #disks: ServerDisks
  readonly #hasBallots: boolean
  readonly #votesByServer = new Map<string, Map<number, string>>()

  constructor(chronicle: TxnChronicle, consensus: 'raft' | 'paxos') {
    this.#chronicle = chronicle
    this.#disks = new ServerDisks(chronicle)
    this.#hasBallots = consensus === 'paxos'
  }

  observe(observation: Observation): string | undefined {
    this.#disks.observe(observation)
    if (observation.type === 'serverEnded' && observation.losesDisk)
      this.#votesByServer.delete(observation.server)
    if (observation.type === 'voteSent') return this.#voteSent(observation)
    return observation.type === 'ackSent' ? this.#ackSent(observation) : undefined
  }

  #voteSent({ server, candidate, epoch }: VoteSent): string | undefined {
    const candidateByEpoch = this.#votesByServer.get(server) ?? new Map<number, string>()
    const earlier = candidateByEpoch.get(epoch) ?? candidate
    this.#votesByServer.set(server, candidateByEpoch.set(epoch, candidate))
    if (earlier !== candidate)
      return `${server} votes for both ${earlier} and ${candidate} in epoch ${epoch}`
    const disk = this.#disks.of(server)
    const stored = disk.hardState?.epoch ?? 0
    return stored > epoch || (stored === epoch && disk.candidate === candidate)
      ? undefined
      : `${server} sends a vote for ${candidate} in epoch ${epoch} that is not on its disk`
  }

  #ackSent({ server, epoch, zxid }: AckSent): string | undefined {
    const { hardState, last } = this.#disks.of(server)
    const entry = this.#chronicle.entryOf(zxid)
    if (entry === undefined || !this.#disks.holds(server, entry))
      return `${server} acknowledges ${formatZxid(zxid)} with its log durable up to ${formatZxid(last.zxid)}`
    const stored = (this.#hasBallots ? hardState?.acceptedEpoch : hardState?.epoch) ?? 0
    return stored === epoch
      ? undefined
      : `${server} acknowledges ${formatZxid(zxid)} in epoch ${epoch} with ${stored} on its disk`
  }
}
