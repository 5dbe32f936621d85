/** The output of autopilot. */
import type { Zxid } from '@quorate/protocol/txn/zxid'

/** `remove` applies only to observers: a voter is demoted first. `transfer` makes `serverId` the leader. */
export type Action = 'promote' | 'demote' | 'remove' | 'transfer'

/** One change to the ensemble. */
export interface Change {
  readonly action: Action
  readonly serverId: number
  /** The configuration version that the change is conditional on. */
  readonly version: Zxid
  readonly reason: string
}

/** Why nothing is changed. `steady` means that nothing needs to be. */
export type WaitCode =
  | 'steady'
  | 'disabled'
  | 'unsupported'
  | 'reconfiguring'
  | 'no-quorum'
  | 'voter-unhealthy'
  | 'no-spare'
  | 'stabilizing'
  | 'unsafe'

export interface Wait {
  readonly action: 'wait'
  readonly code: WaitCode
  readonly reason: string
}

export type Step = Change | Wait

/** The answer to a request to remove a member. */
export type LeavePlan =
  | { readonly isSafe: true; readonly steps: readonly Change[] }
  | {
      readonly isSafe: false
      readonly code: 'not-leader' | 'not-member' | WaitCode
      readonly reason: string
    }
