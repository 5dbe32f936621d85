/**
 * Raft (Ongaro and Ousterhout, 2014) on the shared replication layer. A term is an epoch, and an entry's zxid replaces its term and index.
 * Pre-vote, log matching, check-quorum, ReadIndex, snapshots and membership changes are in replication/.
 */
import type { Engine } from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import type { Protocol, Server } from '../replication/protocol.ts'
import { ReplicatedEngine } from '../replication/replicated-engine.ts'
import { Candidate } from './candidate.ts'
import { CurrentTermRule } from './current-term-rule.ts'
import { Voter } from './voter.ts'

export function createRaft(options: EngineOptions, ports: EnginePorts): Engine {
  return new ReplicatedEngine('raft', options, ports, raftProtocol)
}

function raftProtocol(server: Server): Protocol {
  const voter = new Voter(server)
  return {
    wouldSupport: (candidate) => voter.isUpToDate(candidate),
    vote: (candidateId, candidate, answer) => voter.vote(candidateId, candidate, answer),
    campaign: (parts) => new Candidate(server, parts),
    beginLeading: (term) => new CurrentTermRule(server.log, term),
    // An entry carries its term, so a durable log is all that a follower has to remember.
    mayAcknowledge: () => true,
    logSourceFor: () => undefined,
  }
}
