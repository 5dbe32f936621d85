import type { HardState } from '@quorate/consensus/engine/hard-state'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isQuorum } from '../../history/electorate.ts'
import type { HardStateOnDisk, Observation, TermStarted } from '../../history/observation.ts'
import { candidateOf, ServerDisks } from '../../history/server-disks.ts'
import {
  epochOf,
  formatZxid,
  type ChronicleEntry,
  type TxnChronicle,
} from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/** What the servers have stored about one term or ballot. */
interface EpochRecord {
  readonly candidateByVoter: Map<string, string>
  /** Paxos: where the log of each acceptor ended when it stored the ballot as accepted. */
  readonly lastByAcceptor: Map<string, ChronicleEntry>
  /** The log with which the leader started. */
  start: ChronicleEntry | undefined
  hasLeader: boolean
}

/**
 * The durable hard state of Raft and Paxos servers. Only the loss of a disk releases a server from what it has stored.
 *
 * 1. The epoch and the accepted ballot never decrease. A server votes for one candidate per epoch, across crashes.
 * 2. A member stays a member unless it repairs damage, and all members have the same cluster ID.
 * 3. Before a server appends the first entry of its epoch or starts to lead, a quorum has durably voted for it.
 * 4. A server serves in an epoch only after storing it.
 * 5. Paxos: an acceptor stores a ballot as accepted only when the log that the ballot's leader adopted is on its disk, and the leader
 *    starts only when a quorum has stored it.
 */
export class HardStates implements Checker {
  readonly name = 'hard-state'
  readonly reads: Checker['reads'] = [...ServerDisks.reads, 'proposed']
  readonly #chronicle: TxnChronicle
  readonly #disks: ServerDisks
  readonly #hasBallots: boolean
  readonly #recordByEpoch = new Map<number, EpochRecord>()
  #clusterId: string | undefined

  constructor(chronicle: TxnChronicle, consensus: 'raft' | 'paxos') {
    this.#chronicle = chronicle
    this.#disks = new ServerDisks(chronicle)
    this.#hasBallots = consensus === 'paxos'
  }

  observe(observation: Observation): string | undefined {
    const problem = this.#problem(observation)
    this.#disks.observe(observation)
    return problem
  }

  #problem(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'hardStateOnDisk':
        return this.#stored(observation)
      case 'proposed':
        return this.#leads(observation.server, epochOf(observation.zxid), observation.zxid)
      case 'termStarted':
        return this.#termStarted(observation)
      default:
        return undefined
    }
  }

  #stored(observation: HardStateOnDisk): string | undefined {
    const { server, state } = observation
    const { hardState: before, last, isLost } = this.#disks.of(server)
    const problem = before && regression(before, observation)
    if (problem !== undefined) return `${server} ${problem}`
    if (state.standing === 'member' && (this.#clusterId ??= state.clusterId) !== state.clusterId)
      return `${server} is a member of cluster ${state.clusterId}; the others belong to ${this.#clusterId}`
    const { candidateByVoter } = this.#record(state.epoch)
    if (state.votedFor >= 0 && !candidateByVoter.has(server))
      candidateByVoter.set(server, candidateOf(observation))
    // After disk damage, a server reports its old hard state again, possibly with a shorter log. That is not a new acceptance.
    const isOld = before === undefined ? isLost : before.acceptedEpoch === state.acceptedEpoch
    if (isOld) return undefined
    this.#record(state.acceptedEpoch).lastByAcceptor.set(server, last)
    return this.#acceptanceProblem(state.acceptedEpoch)
  }

  #termStarted({ server, role, epoch, lastZxid }: TermStarted): string | undefined {
    const { hardState, isDiskless } = this.#disks.of(server)
    const stored = hardState?.epoch ?? 0
    if (!isDiskless && stored < epoch)
      return `${server} is ${role} in epoch ${epoch} with epoch ${stored} on its disk`
    if (role !== 'leading') return undefined
    const problem = this.#leads(server, epoch, lastZxid)
    if (problem !== undefined || !this.#hasBallots) return problem
    const record = this.#record(epoch)
    record.start = this.#chronicle.entryOf(lastZxid)
    const missing = this.#quorumProblem(lastZxid, (name) => record.lastByAcceptor.has(name))
    return missing === undefined
      ? this.#acceptanceProblem(epoch)
      : `${server} leads ballot ${epoch}, which is stored as accepted only by ${missing}`
  }

  /** The first server that acts in an epoch is its leader. */
  #leads(server: string, epoch: number, lastZxid: Zxid): string | undefined {
    const record = this.#record(epoch)
    if (record.hasLeader) return undefined
    record.hasLeader = true
    // A vote may be superseded by a later epoch before it reaches the disk, so a stored later epoch counts as a vote.
    const hasVoted = (name: string): boolean =>
      record.candidateByVoter.has(name)
        ? record.candidateByVoter.get(name) === server
        : (this.#disks.of(name).hardState?.epoch ?? 0) > epoch
    const missing = this.#quorumProblem(lastZxid, hasVoted)
    return missing && `${server} leads epoch ${epoch} with durable votes only from ${missing}`
  }

  #quorumProblem(lastZxid: Zxid, counts: (name: string) => boolean): string | undefined {
    const last = this.#chronicle.entryOf(lastZxid)
    const electorate = last && this.#disks.electorateAt(last)
    if (electorate === undefined || isQuorum(electorate, counts)) return undefined
    const { voters } = electorate
    return `${voters.filter((name) => counts(name)).join(', ') || 'none'} of ${voters.join(', ')}`
  }

  #acceptanceProblem(ballot: number): string | undefined {
    const { start, lastByAcceptor } = this.#record(ballot)
    if (start === undefined) return undefined
    for (const [server, last] of lastByAcceptor)
      if (!this.#chronicle.isPrefix(start, last))
        return `${server} stored ballot ${ballot} as accepted with its log durable up to ${formatZxid(last.zxid)}; the leader of that ballot adopted ${formatZxid(start.zxid)}`
    return undefined
  }

  #record(epoch: number): EpochRecord {
    let record = this.#recordByEpoch.get(epoch)
    if (record === undefined) {
      record = {
        candidateByVoter: new Map(),
        lastByAcceptor: new Map(),
        start: undefined,
        hasLeader: false,
      }
      this.#recordByEpoch.set(epoch, record)
    }
    return record
  }
}

function regression(
  before: HardState,
  { state, isRepairing }: HardStateOnDisk,
): string | undefined {
  if (state.epoch < before.epoch)
    return `lowers the epoch on its disk from ${before.epoch} to ${state.epoch}`
  if (state.acceptedEpoch < before.acceptedEpoch)
    return `lowers its accepted ballot from ${before.acceptedEpoch} to ${state.acceptedEpoch}`
  if (state.epoch === before.epoch && before.votedFor >= 0 && state.votedFor !== before.votedFor)
    return `changes its vote in epoch ${state.epoch} from ${before.votedFor} to ${state.votedFor}`
  if (before.standing === 'member' && state.standing !== 'member' && isRepairing !== true)
    return `goes back from member to ${state.standing}`
  return undefined
}
