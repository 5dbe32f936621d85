/**
 * Multi-Paxos in the form that agrees on a growing log (Sequence Paxos), on the shared replication layer. A ballot is an epoch.
 *
 * Phase 1 (Prepare and Promise) runs once per leader, on the election port. Phase 2 (Accept and Accepted) is the stream of entries and
 * acknowledgements on the quorum port.
 */
import type { Engine } from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import type { Protocol, Server } from '../replication/protocol.ts'
import { ReplicatedEngine } from '../replication/replicated-engine.ts'
import { Acceptor } from './acceptor.ts'
import { Learner } from './learner.ts'
import { LogLender } from './log-lender.ts'
import { Proposer } from './proposer.ts'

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
    lending: (proposerId, { epoch }) =>
      acceptor.hasPromised(proposerId, epoch) ? (parts) => new LogLender(server, parts) : undefined,
  }
}
