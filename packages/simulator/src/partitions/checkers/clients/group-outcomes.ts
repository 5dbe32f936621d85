import { ErrorCode, errorName } from '@quorate/protocol/client/error-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { Checker } from '../../../checkers/checker.ts'
import type { Outcome } from '../../../client/operation.ts'
import type { Observation } from '../../../history/observation.ts'
import {
  type CombinedChronicle,
  type Commit,
  describeCommit,
} from '../../model/combined-chronicle.ts'
import { failureOf, writeProblem } from './reply-states.ts'
import type { SessionView, SessionViews } from './session-views.ts'

/**
 * The outcomes that gateways report for writes whose replies were lost agree with the commits of all groups.
 *
 * 1. A write reported as successful has been committed with that result, and no later reply to the asker shows an older state.
 * 2. A write reported as failed or as never applied changes nothing, then or later.
 * 3. Both rules also hold when another session asks about a session that has ended.
 */
export class GroupOutcomes implements Checker {
  readonly name = 'write-outcomes'
  readonly reads: Checker['reads'] = ['committing', 'replied']
  readonly #chronicle: CombinedChronicle
  readonly #views: SessionViews
  /** By session and xid, the client that was told that the write has no effect. */
  readonly #denials = new Map<string, string>()

  constructor(chronicle: CombinedChronicle, views: SessionViews) {
    this.#chronicle = chronicle
    this.#views = views
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'committing') return this.#committing(observation.commit)
    if (observation.type !== 'replied' || observation.operation?.type !== 'outcomes')
      return undefined
    const { client, operation, answer } = observation
    const session = operation.ended?.id ?? observation.session
    for (const outcome of answer.outcomes ?? []) {
      const problem = this.#problem(client, session, outcome, this.#views.of(observation.session))
      if (problem !== undefined)
        return `${client} is told that its request ${outcome.xid} is ${outcome.state}, but ${problem}`
    }
    return undefined
  }

  #problem(
    client: string,
    session: SessionId,
    outcome: Outcome,
    view: SessionView,
  ): string | undefined {
    const commit = this.#chronicle.commitOf(session, outcome.xid)
    if (outcome.state === 'applied') {
      if (errorName(outcome.err) === undefined) return `${outcome.err} is not an error for clients`
      const { type } = outcome.operation
      if (type === 'reconfig' || type === 'setAcl') return undefined
      if (failureOf(outcome).err === ErrorCode.Ok) {
        if (commit === undefined) return 'no group committed it'
        view.floor = Math.max(view.floor, commit.index)
        return writeProblem(this.#chronicle.tree, outcome, commit)
      }
    } else if (outcome.state !== 'neverApplied') return undefined
    this.#denials.set(`${session} ${outcome.xid}`, client)
    return commit && `${describeCommit(commit)} carried it out`
  }

  #committing(commit: Commit): string | undefined {
    const { clientId, cxid } = commit.header
    if (commit.cause !== 'request' || commit.writes.length === 0) return undefined
    const client = this.#denials.get(`${clientId} ${cxid}`)
    return (
      client &&
      `${client} was told that its request ${cxid} has no effect, but it is now ${describeCommit(commit)}`
    )
  }
}
