/** The boundary between the shared replication layer and the two protocols that run on it. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { EngineState, LearnerStatus } from '../engine/engine.ts'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts } from '../engine/engine-ports.ts'
import type { RoleLife } from '../parts/role-life.ts'
import type { QuorumSystem } from '../quorum/quorum-system.ts'
import type { Configurations } from './configurations.ts'
import type { DurableState } from './durable-state.ts'
import type { ElectionNetwork } from './election/election-network.ts'
import type { Join, ServerState } from './network/messages.ts'
import type { PeerChannel } from './network/peer-channel.ts'
import type { PeerChannels } from './network/peer-channels.ts'
import type { ReplicatedLog } from './replicated-log.ts'

/** The parts of one server that outlive its roles. */
export interface Server {
  readonly options: EngineOptions
  readonly ports: EnginePorts
  readonly state: DurableState
  readonly log: ReplicatedLog
  readonly configurations: Configurations
  readonly channels: PeerChannels
  readonly elections: ElectionNetwork
  /** What this server says about itself now. */
  describe(): ServerState
}

/** What a server is doing. It does one thing at a time, and its log is durable and applied before the next one starts. */
export interface Activity {
  readonly state: EngineState
  /** The leader that this server is or follows, and its epoch. */
  readonly leader?: { readonly id: number; readonly epoch: number } | undefined
  readonly isCampaigning?: boolean
  /** When a follower last heard from its leader, or a leader from a quorum. */
  readonly contactMs?: number
  /** Whether a send queue refers to the log entries that are kept in memory. */
  readonly hasQueuedEntries?: boolean
  start(): void
  turnEnded?(): void
  /** See `Engine.keepAlive`. */
  keepAlive?(): void
  learners?(): LearnerStatus[]
  /** Closes the activity's connections. Its timers end with its {@link RoleLife}. */
  end?(): void
}

/** An activity in which the server has a term. */
export interface RoleActivity extends Activity {
  readonly leader: Activity['leader']
  readonly contactMs: number
  turnEnded(): void
  keepAlive(): void
  end(): void
}

export interface CampaignParts {
  /** The campaigns that this server has lost since its last term. */
  readonly lostCount: number
  /** A server whose quorum port was just found blocked. */
  readonly blockedId: number | undefined
  readonly life: RoleLife
  /** Higher than every epoch that this server has heard of. */
  readonly epoch: number
  /** The server may lead: its log holds every committed entry, and it has a consensus ID on disk. */
  readonly won: () => void
  readonly lost: () => void
}

export interface LogSourceParts {
  readonly life: RoleLife
  readonly channel: PeerChannel
  readonly acceptsStoreFiles: boolean
  readonly ended: () => void
}

/** Decides, on the leader, how much of the log is committed. */
export interface CommitRule {
  /** The leader starts to serve when the log is committed up to here. */
  readonly startZxid: Zxid
  /**
   * @param ackedBy the zxid up to which a voter has acknowledged this leader's log, or −1
   * @returns the zxid up to which the log is committed, or −1
   */
  committedZxid(quorums: QuorumSystem, ackedBy: (serverId: number) => Zxid): Zxid
}

/** A follower's log matches its leader's, and is durable up to `durableZxid`. */
export interface DurablePrefix {
  readonly epoch: number
  readonly startZxid: Zxid
  readonly durableZxid: Zxid
}

export interface Protocol {
  /** Whether this server would vote for the candidate in a new epoch. */
  wouldSupport(candidate: ServerState): boolean
  /**
   * Decides on a request for a vote in the candidate's epoch. The server has no role, and its log is durable and applied.
   * @param answer may be called later
   */
  vote(candidateId: number, candidate: ServerState, answer: (isGranted: boolean) => void): void
  campaign(parts: CampaignParts): Activity
  /** Called when this server starts to lead, before anything is sent. */
  beginLeading(epoch: number): CommitRule
  /** Whether a follower may acknowledge the prefix. If not, `retry` is called when that may have changed. */
  mayAcknowledge(prefix: DurablePrefix, retry: () => void): boolean
  /** @returns how to send this server's log to a peer that asks for it, or undefined to refuse */
  logSourceFor(peerId: number, join: Join): ((parts: LogSourceParts) => Activity) | undefined
}

/** The highest zxid that a majority of the voters has acknowledged, or −1. */
export function majorityZxid(
  { voterIds }: QuorumSystem,
  ackedBy: (serverId: number) => Zxid,
): Zxid {
  let highest = -1
  for (const voter of voterIds) {
    const zxid = ackedBy(voter)
    if (zxid <= highest) continue
    let count = 0
    for (const other of voterIds) if (ackedBy(other) >= zxid) count++
    if (2 * count > voterIds.length) highest = zxid
  }
  return highest
}
