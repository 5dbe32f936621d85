/** The parameters of an election, and the callbacks of its host. */
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Lineage } from '@quorate/protocol/peer/lineage'
import type { EngineOptions } from '../../engine/engine-options.ts'
import type { Clock } from '../../engine/peer-link.ts'
import type { ElectionTransport } from '../zab-ports.ts'
import type { EngineReport, MembershipStore } from '../../engine/engine-ports.ts'
import type { ElectionState, Vote } from './vote.ts'

/** The callbacks through which an election reports its events. */
export interface ElectionHost {
  /** The election is over: lead, follow or observe. The instance is idle until the next start. */
  decided(state: Exclude<ElectionState, 'looking'>, vote: Vote): void
  /**
   * A voter that elected this server has started a new election while this server leads.
   * @param isElected whether the remaining electors are still a quorum
   */
  voterLeft(serverId: number, isElected: boolean): void
  /** The elected server has itself started a new election, in a later round. */
  leaderLeft(): void
  /** A notification carries a membership newer than the committed one, while looking and with reconfiguration enabled. */
  membershipSeen(text: string): void
  /** Whether this server may vote for that one. */
  mayLead(serverId: number, ledger?: Pick<Vote, 'peerEpoch' | 'zxid'>): boolean
  /** An upper estimate of the round trip to the other voters. */
  roundTripMs(): number
  /** What this server's notifications announce. */
  capabilities(): number
  lineage(): Lineage | undefined
}

/**
 * A server's part in an election: a `candidate` starts by proposing itself; an `elector` votes for the best of the others; a `bystander`
 * does not reveal its vote, and only finds out whom to observe; a `repairing` server does the same, but then follows if it is a voter.
 */
export type ElectionPart = 'candidate' | 'elector' | 'bystander' | 'repairing'

/**
 * What a follower knows of the elected server. `deserted`: it supports another server, or its remaining electors are not a quorum and
 * the other voters can form one without it. `unheard`: only other servers have relayed its vote.
 */
export type WinnerStanding = 'supported' | 'deserted' | 'unheard'

export interface ElectionStart {
  /** Default: `candidate`. */
  readonly part?: ElectionPart
  /** Servers that get no vote from this server. It still joins one of them that a quorum follows. */
  readonly avoided?: ReadonlySet<number>
  /** The zxid of the last logged transaction, committed or not; −1 if the server's data is missing. */
  readonly lastZxid: Zxid
  readonly currentEpoch: number
}

export type ElectionOptions = Pick<
  EngineOptions,
  'minNotificationIntervalMs' | 'maxNotificationIntervalMs' | 'finalizeWaitMs' | 'reconfigEnabled'
>

export interface ElectionParameters {
  readonly serverId: number
  readonly options: ElectionOptions
  readonly memberships: MembershipStore
  readonly transport: ElectionTransport
  readonly clock: Clock
  readonly host: ElectionHost
  readonly report: (report: EngineReport) => void
}
