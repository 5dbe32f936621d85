/** The interface through which a replica runs a consensus engine. `createEngine` returns one. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Membership } from '../quorum/membership.ts'
import type { PeerLink, PeerLinkListener } from './peer-link.ts'

/** The engines that replicate between servers: the values of `quorate.consensus`. */
export const consensusNames = ['zab', 'raft', 'paxos'] as const
export type ConsensusName = (typeof consensusNames)[number]
export type EngineName = 'standalone' | ConsensusName

/** The ports on which servers connect to each other. Only Zab uses the observer master port. */
export type PeerPort = 'quorum' | 'election' | 'observer-master'

/** A server has a role from the end of an election. It serves clients only once synchronisation has finished. */
export type EngineState = 'looking' | 'leading' | 'following' | 'observing'

/** A server that follows or observes this one. */
export interface LearnerView {
  readonly serverId: number
  readonly isObserver: boolean
  /** Whether it receives new proposals and commits. */
  readonly isFed: boolean
  readonly isVoter: boolean
}

export interface LearnerStatus extends LearnerView {
  /** The last transaction that the learner has acknowledged as durable, or −1. A Zab observer that is not {@link isReconfigurable} acknowledges late or never. */
  readonly ackedZxid: Zxid
  /** When the last message from the learner arrived, on the engine's clock. */
  readonly lastContactMs: number
  /** When its current connection was opened, on the engine's clock. */
  readonly connectedAtMs: number
  /** Whether it serves, may vote if it is made a voter, and has on its disk what the leader had a tick or two ago. */
  readonly isCaughtUp: boolean
  /** Zab only: whether it is a Quorate server that follows reconfigurations. */
  readonly isReconfigurable?: boolean
}

/** One side of a {@link LedgerConflict}. */
export interface LedgerSummary {
  readonly serverIds: readonly number[]
  /** As it was last heard. Undefined if an Apache ZooKeeper server has not shown it. */
  readonly lastZxid: Zxid | undefined
  /** The wall-clock time of the oldest transaction that is known of it, if there is one. */
  readonly sinceMs: number | undefined
}

/** This server has committed transactions that the ledger of other members lacks, so it keeps its files and does not serve. */
export interface LedgerConflict {
  readonly own: LedgerSummary
  readonly other: LedgerSummary
}

export interface EngineStatus {
  readonly name: EngineName
  readonly state: EngineState
  /** The current or last Zab epoch, Raft term or Paxos ballot. */
  readonly epoch: number
  /** Undefined while looking. */
  readonly leaderId: number | undefined
  /** Undefined for Zab and standalone servers, and until a new ensemble has had a leader. */
  readonly clusterId: string | undefined
  /** The learners of a leader, or the observers that a follower serves. */
  readonly learners: readonly LearnerStatus[]
  /** When each member was last heard on the election port, on the engine's clock. */
  readonly lastContactMsByServerId: ReadonlyMap<number, number>
  /** Calls of `confirmLeadership` that have not been answered. */
  readonly pendingSyncCount: number
  /** The server that this observer is connected to; undefined unless it observes. */
  readonly observerMasterId: number | undefined
  readonly conflict?: LedgerConflict | undefined
  /** Whether this server's own log has stopped completing writes. The replica adds it. */
  readonly isLogStalled?: boolean
}

/** Whether members run Apache ZooKeeper. It is `unknown` if none is known to, but this server has never heard from some voter. */
export type ApachePresence = 'none' | 'unknown' | 'some'

export interface Engine {
  readonly name: EngineName
  /** Cheap enough to read for every event, unlike {@link status}. */
  readonly state: EngineState
  /** The last role has ended, but the log and the state may still change. */
  readonly isSettling: boolean
  readonly apacheMembers: ApachePresence
  /** Whether a member is known to run Apache ZooKeeper. */
  isApache(serverId: number): boolean
  /** Starts to look for a leader. The standalone engine starts to serve during this call. */
  start(): void
  /** Stops for good, and calls `done` when everything that was appended is durable. */
  stop(done: () => void): void
  /** Takes a connection that a peer has opened. The engine closes a link that it has no use for. */
  accept(port: PeerPort, link: PeerLink): PeerLinkListener
  /** Call this after all available input has been handled, so that appends share one fsync and each link gets one write. */
  turnEnded(): void
  /**
   * Shows the peers that this server is alive although its timers are overdue. Unlike all other methods, it may be called in the middle
   * of an event: it only writes to links, and leaves buffered output where it is.
   */
  keepAlive(): void
  status(): EngineStatus
  /**
   * Makes this leader drop further submissions, commit the proposals in flight and step down in favour of another voter, which leads
   * without an election. There is an ordinary election if the successor fails meanwhile, or if Zab peers do not support transfers.
   * @param successorId by default, any voter that is caught up
   * @param isStopping this server is about to stop, so the transfer is refused unless the other responsive voters are a quorum
   * @returns false if this server does not lead, is already handing over, or has no such voter that is caught up and responsive
   */
  transferLeadership(successorId?: number, isStopping?: boolean): boolean
  /**
   * Makes this server vote only for others in an election that begins within two ticks. If this is called on all voters but one before a
   * transfer that needs an election, that one is elected. Only Zab needs it, for peers that do not support transfers.
   */
  giveWay(): void
  /**
   * Offers a configuration that is known to be committed. A server that is looking for a leader adopts it if it is newer than its
   * own, because the voters that it knows may all have left.
   */
  offerMembership(membership: Membership): void
  /** Makes a server that is looking for a leader apply its whole log, committed or not, as a restart would. */
  applyLog(): void
}
