import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Membership } from '../quorum/membership.ts'
import type { GrantGate } from '../parts/peers/grant-gate.ts'
import type { RivalGate } from '../parts/peers/rival-gate.ts'
import type { LogSync } from '../parts/log/log-sync.ts'
import type { ProposalWindow } from '../parts/log/proposal-window.ts'
import type { RoleEnd } from '../parts/role-life.ts'
import type { ReachLimit } from '../parts/liveness/reach-watch.ts'
import type { WinnerStanding } from './election/election-ports.ts'
import type { ZabOptions, ZabPorts } from './zab-ports.ts'

/** The dependencies and callbacks that the engine gives to a role. */
export interface RoleParts {
  readonly options: ZabOptions
  readonly ports: ZabPorts
  readonly window: ProposalWindow
  readonly logSync: LogSync
  readonly grants: GrantGate
  readonly rivals: RivalGate
  /** A leader's new epoch must be higher than this, whichever learners report to it. */
  readonly epochHeard: number
  /** How many fetches of a ledger have failed since this server last served. */
  readonly failedFetchCount: number
  /** Absent in a shadow, which takes no part in elections. */
  readonly winner?: {
    /** The last zxid of the ledger that a server last voted for. */
    readonly votedZxidOf: (serverId: number) => Zxid | undefined
    readonly standing: () => WinnerStanding
    readonly limit: ReachLimit
    readonly remind: (joinedIds: readonly number[]) => void
    readonly reminderCount: () => number
  }
  /** The role cannot continue. Called once. */
  readonly ended: (end: RoleEnd) => void
  /** The role serves from now on, in this epoch. */
  readonly established: (epoch: number) => void
  /** Records the leader or observer master that serves this learner. @returns all that have served it in this epoch */
  readonly servedBy: (epoch: number, peerId: number) => ReadonlySet<number>
  /** This membership is active from now on. */
  readonly activated: (membership: Membership) => void
}
