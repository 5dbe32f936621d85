/**
 * Multi-Paxos in the form that agrees on a growing log (Sequence Paxos), on the shared replication layer. A ballot is an epoch.
 *
 * Phase 1 (Prepare and Promise) runs once per leader, on the election port. Phase 2 (Accept and Accepted) is the stream of entries and
 * acknowledgements on the quorum port.
 */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Engine } from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import {
  type CommitRule,
  majorityZxid,
  type Protocol,
  type Server,
} from '../replication/protocol.ts'
import { ReplicatedEngine } from '../replication/replicated-engine.ts'
import { Acceptor } from './acceptor.ts'
import { LogSource } from './log-source.ts'
import { Proposer } from './proposer.ts'
import type { QuorumSystem } from '../quorum/quorum-system.ts'

export function createPaxos(options: EngineOptions, ports: EnginePorts): Engine {
  return new ReplicatedEngine('paxos', options, ports, paxosProtocol)
}

function paxosProtocol(server: Server): Protocol {
  const acceptor = new Acceptor(server)
  return {
    // Any voter may propose, however old its log is: it adopts the best one in phase 1.
    wouldSupport: () => true,
    vote: (proposerId, prepare, answer) => acceptor.prepare(proposerId, prepare.epoch, answer),
    campaign: (parts) => new Proposer(server, acceptor, parts),
    beginLeading: () => new Learner(server.log.lastZxid),
    mayAcknowledge: (prefix, retry) => acceptor.accept(prefix, retry),
    logSourceFor: (proposerId, { epoch }) =>
      acceptor.hasPromised(proposerId, epoch) ? (parts) => new LogSource(server, parts) : undefined,
  }
}

/**
 * The learner: a prefix of the log is chosen when a majority has accepted it in one ballot. It runs on the leader, which receives the
 * Accepted messages (Lamport's distinguished learner) and passes on what is chosen in commit messages.
 *
 * The log that the proposer adopted is proposed as a whole, so nothing is chosen in a ballot before all of that is.
 */
class Learner implements CommitRule {
  readonly startZxid: Zxid
  #chosenZxid: Zxid = -1

  /** @param adoptedZxid the end of the log that the proposer adopted */
  constructor(adoptedZxid: Zxid) {
    this.startZxid = adoptedZxid
  }

  /** What is chosen stays chosen, even if an acceptor that accepted it disconnects. */
  committedZxid(quorums: QuorumSystem, acceptedBy: (serverId: number) => Zxid): Zxid {
    const acceptedZxid = majorityZxid(quorums, acceptedBy)
    if (acceptedZxid >= this.startZxid) this.#chosenZxid = Math.max(this.#chosenZxid, acceptedZxid)
    return this.#chosenZxid
  }
}
