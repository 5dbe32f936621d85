/**
 * Raft's commit rule (section 5.4.2 and figure 8 of the paper): replicas are counted only for entries of the leader's own term. An older
 * entry can be on a majority and still be overwritten, by a server whose last entry has a later term.
 *
 * So a new leader logs a no-op. Committing it commits everything before it, and starts the term.
 */
import { makeZxid, type Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { noOpTxn } from '../parts/log/txn-bytes.ts'
import type { QuorumSystem } from '../quorum/quorum-system.ts'
import { type CommitRule, majorityZxid } from '../replication/protocol.ts'
import type { ReplicatedLog } from '../replication/replicated-log.ts'

export class CurrentTermRule implements CommitRule {
  readonly startZxid: Zxid

  constructor(log: ReplicatedLog, term: number) {
    const noOpZxid = makeZxid(term, 1)
    const noOp = noOpTxn(noOpZxid)
    this.startZxid = log.append(noOpZxid, noOp, 0, noOp.length).zxid
  }

  committedZxid(quorums: QuorumSystem, ackedBy: (serverId: number) => Zxid): Zxid {
    const replicatedZxid = majorityZxid(quorums, ackedBy)
    if (replicatedZxid > 0 && replicatedZxid < this.startZxid)
      codeProbe('raft.older-term-not-counted')
    return replicatedZxid >= this.startZxid ? replicatedZxid : -1
  }
}
