/**
 * Hooks around each event that the consensus engine passes to the leader or learner logic. They advance the clock, whichever driver call
 * caused the event, and report applied transactions to the driver.
 */
import type {
  ForwardedRequest,
  LeaderHost,
  Learner,
  LearnerHost,
  Proposal,
} from '@quorate/consensus/engine/terms'
import { receiptSession } from '@quorate/consensus/parts/liveness/touch-reports'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Auditor } from '../audit/auditor.ts'

export interface TermHooks {
  readonly auditor: Auditor | undefined
  /** Called before each event. */
  entered(): void
  applying(proposal: Proposal): void
  /** The transaction has been applied. */
  applied(proposal: Proposal): void
  /** A learner asks the leader to resume a session. */
  revalidationAsked(): void
}

class HookedHost<Host extends LeaderHost | LearnerHost> {
  protected readonly host: Host
  protected readonly hooks: TermHooks

  constructor(host: Host, hooks: TermHooks) {
    this.host = host
    this.hooks = hooks
  }

  deliver(proposal: Proposal): void {
    this.hooks.entered()
    this.hooks.applying(proposal)
    const { auditor } = this.hooks
    if (auditor === undefined) this.host.deliver(proposal)
    else auditor.deliver(proposal, this.host)
    this.hooks.applied(proposal)
  }
}

export class HookedLeaderHost extends HookedHost<LeaderHost> implements LeaderHost {
  requestForwarded(learner: Learner, request: ForwardedRequest): void {
    this.hooks.entered()
    this.host.requestForwarded(learner, request)
  }

  syncAsked(learner: Learner, request: ForwardedRequest): void {
    this.hooks.entered()
    this.host.syncAsked(learner, request)
  }

  revalidationAsked(learner: Learner, session: SessionId, timeoutMs: number): void {
    this.hooks.entered()
    if (session !== receiptSession) this.hooks.revalidationAsked()
    this.host.revalidationAsked(learner, session, timeoutMs)
  }

  sessionTouched(learner: Learner, session: SessionId, timeoutMs: number): void {
    this.hooks.entered()
    this.host.sessionTouched(learner, session, timeoutMs)
  }

  learnerLeft(learner: Learner): void {
    this.hooks.entered()
    this.host.learnerLeft(learner)
  }
}

export class HookedLearnerHost extends HookedHost<LearnerHost> implements LearnerHost {
  syncAnswered(): void {
    this.hooks.entered()
    this.host.syncAnswered()
  }

  revalidated(session: SessionId, isValid: boolean): void {
    this.hooks.entered()
    this.host.revalidated(session, isValid)
  }

  sessionMoved(session: SessionId): void {
    this.hooks.entered()
    this.host.sessionMoved(session)
  }

  takeTouches(touch: (session: SessionId, timeoutMs: number) => void): void {
    this.hooks.entered()
    this.host.takeTouches(touch)
  }
}
