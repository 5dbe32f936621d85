import { isSuccessor } from '@quorate/log/txn-log/log-format'
import { OpCode } from '@quorate/protocol/client/op-code'
import { PacketType } from '@quorate/protocol/peer/quorum-packet'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation } from '../../history/observation.ts'
import type { PacketSubject, ZabPacketSent } from '../../history/peer-observation.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

/**
 * A Zab leader or observer master sends what Apache ZooKeeper's learner expects. Each rule names the class that relies on it. Rule 1 holds
 * on every link, because a follower may relay for an Apache ZooKeeper observer.
 *
 * 1. Writes and syncs are answered in the order in which they were forwarded, and none is left out (CommitProcessor).
 * 2. Revalidations are answered in request order (ObserverMaster).
 * 3. A forwarded closeSession does not fail (ZooKeeperServer.processTxn).
 * 4. Each packet is a standard one, and belongs to the learner's phase and role (Learner, Follower, Observer).
 * 5. Transactions arrive without a gap (Learner), and each COMMIT is for the oldest uncommitted proposal (FollowerZooKeeperServer).
 * 6. No proposal is uncommitted at NEWLEADER (ZOOKEEPER-4394).
 */
export class ApacheLearners implements Checker {
  readonly name = 'apache-learners'
  readonly reads: Checker['reads'] = ['zabPacketSent']
  readonly #linkByConnection = new Map<number, LearnerLink>()

  observe(packet: Observation): string | undefined {
    if (packet.type !== 'zabPacketSent') return undefined
    let link = this.#linkByConnection.get(packet.connection)
    if (link === undefined)
      this.#linkByConnection.set(packet.connection, (link = new LearnerLink(packet)))
    if (packet.isFromLearner) return link.asked(packet)
    const problem = link.answered(packet)
    return problem && `${packet.learner} is sent ${problem} on n${packet.connection}`
  }
}

const { proposal, commit, commitAndActivate, inform, informAndActivate, ping, sync, revalidate } =
  PacketType
const chronicle = [proposal, commit, commitAndActivate, inform, informAndActivate, ping]

/** The packets that each phase of the handshake allows, and those that end it. */
const handshake: readonly Readonly<Record<'allows' | 'ends', readonly number[]>>[] = [
  { allows: [], ends: [PacketType.leaderInfo] },
  { allows: [], ends: [PacketType.diff, PacketType.trunc, PacketType.snap] },
  { allows: chronicle, ends: [PacketType.newLeader] },
  { allows: chronicle, ends: [PacketType.upToDate] },
]
const toFollowers: readonly number[] = [proposal, commit, commitAndActivate, ping, sync, revalidate]
const toObservers: readonly number[] = [inform, informAndActivate, ping, sync, revalidate]

class LearnerLink {
  readonly #isApache: boolean
  readonly #whileServing: readonly number[]
  readonly #requests: PacketSubject[] = []
  readonly #revalidations: SessionId[] = []
  readonly #uncommitted: ZabPacketSent[] = []
  #phase = 0
  #lastZxid: Zxid | undefined

  constructor({ isApache, packetType }: ZabPacketSent) {
    this.#isApache = isApache
    this.#whileServing = packetType === PacketType.observerInfo ? toObservers : toFollowers
  }

  asked({ packetType, subject }: ZabPacketSent): undefined {
    if (packetType === PacketType.request) this.#requests.push(subject!)
    else if (packetType === revalidate && this.#isApache) this.#revalidations.push(subject!.session)
  }

  /** @returns what is wrong with the packet */
  answered(packet: ZabPacketSent): string | undefined {
    const problem = this.#isApache
      ? (this.#checkPhase(packet) ?? this.#checkOrder(packet))
      : undefined
    return problem ?? this.#checkAnswers(packet)
  }

  #checkPhase({ packetType }: ZabPacketSent): string | undefined {
    const phase = handshake[this.#phase]
    if (phase?.ends.includes(packetType) === true) this.#phase++
    else if (!(phase?.allows ?? this.#whileServing).includes(packetType))
      return `an unexpected packet of type ${packetType}`
    return undefined
  }

  #checkOrder({ packetType, zxid, subject }: ZabPacketSent): string | undefined {
    const oldest = this.#uncommitted[0]?.zxid
    switch (packetType) {
      case proposal:
      case inform:
      case informAndActivate: {
        const last = this.#lastZxid
        this.#lastZxid = zxid
        return last === undefined || isSuccessor(last, zxid)
          ? undefined
          : `${formatZxid(zxid)} after ${formatZxid(last)}`
      }
      case commit:
      case commitAndActivate:
        return zxid === oldest
          ? undefined
          : `a COMMIT of ${formatZxid(zxid)}, which is not its oldest proposal,`
      case PacketType.newLeader:
        return oldest === undefined
          ? undefined
          : `NEWLEADER before the COMMIT of ${formatZxid(oldest)}`
      case revalidate:
        return this.#revalidations.shift() === subject!.session
          ? undefined
          : `the revalidation of session ${subject!.session} out of order`
      default:
        return undefined
    }
  }

  #checkAnswers(packet: ZabPacketSent): string | undefined {
    switch (packet.packetType) {
      case proposal:
        return void this.#uncommitted.push(packet)
      case commit:
      case commitAndActivate: {
        let problem: string | undefined
        while (problem === undefined && (this.#uncommitted[0]?.zxid ?? Infinity) <= packet.zxid)
          problem = this.#committed(this.#uncommitted.shift()!.subject!)
        return problem
      }
      case inform:
      case informAndActivate:
        return this.#committed(packet.subject!)
      case sync:
        return this.#requests.shift()?.op === OpCode.sync
          ? undefined
          : 'a SYNC, although its oldest request is not a sync,'
      default:
        return undefined
    }
  }

  #committed({ session, cxid, op }: PacketSubject): string | undefined {
    const at = this.#requests.findIndex(
      (it) => it.session === session && it.cxid === cxid && it.op !== OpCode.sync,
    )
    if (at < 0) return undefined
    // A transaction that no client has numbered may be another server's.
    if (at > 0)
      return cxid > 0
        ? `the answer to request ${cxid} of session ${session} before those to ${at} earlier requests`
        : undefined
    const isClose = this.#requests.shift()!.op === OpCode.closeSession
    return this.#isApache && isClose && op !== OpCode.closeSession
      ? `an error for closing session ${session}`
      : undefined
  }
}
