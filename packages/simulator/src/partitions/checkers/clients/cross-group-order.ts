import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import type { Checker } from '../../../checkers/checker.ts'
import { resultsProblem } from '../../../checkers/predicted-writes.ts'
import {
  describe,
  hasKeeperWrite,
  isLinearizable,
  type Operation,
  writesIn,
} from '../../../client/operation.ts'
import type { Invoked, Observation, Replied } from '../../../history/observation.ts'
import { isLimitChange, isRefusedByLimit } from '../../../workload/floods.ts'
import { isRefusedByGrants } from '../../../workload/tenants.ts'
import {
  type CombinedChronicle,
  type Commit,
  describeCommit,
} from '../../model/combined-chronicle.ts'
import { ancestors } from '../../workload/areas.ts'
import { fanOutProblem } from './fan-out-replies.ts'
import {
  crossesUnits,
  differenceOf,
  failureOf,
  firstFailure,
  readsIn,
  spansShowing,
  writeProblem,
} from './reply-states.ts'
import type { SessionView, SessionViews } from './session-views.ts'

interface Request {
  /** The index of the last commit before the request was sent. */
  readonly sentAt: number
  readonly eventFloor: number
}

type Answered = Replied & { readonly operation: Operation }

/**
 * The replies of every session fit the one order of all groups' commits.
 *
 * 1. A read shows a state that existed, with the Stat and the children of the combined tree.
 * 2. No reply shows an older state than an earlier reply of its session, or than an event that preceded the request.
 * 3. A successful write is committed, after everything that its session was shown. A failed write is never committed, and its
 *    error is explained by some state of the tree.
 * 4. A linearizable read, and a read of the same unit (movable subtree) after `sync`, show everything that was committed before the
 *    request.
 * 5. BadArguments is the result of a multi that crosses the boundary of a unit, of a quota above units, and of nothing else.
 * 6. A step of a recursive delete is a write within its subtree. It reports a missing root only if the root was missing.
 * 7. Unimplemented is the result of a removeRecursive above the units, and of nothing else.
 */
export class CrossGroupOrder implements Checker {
  readonly name = 'cross-group-order'
  readonly #chronicle: CombinedChronicle
  readonly #views: SessionViews
  /** Unanswered requests by connection, oldest first. */
  readonly #requests = new Map<number, Request[]>()
  readonly #failedWrites = new Set<string>()

  constructor(chronicle: CombinedChronicle, views: SessionViews) {
    this.#chronicle = chronicle
    this.#views = views
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'committing') return this.#committing(observation.commit)
    if (observation.type === 'connected') this.#requests.set(observation.connection, [])
    else if (observation.type === 'disconnected') this.#requests.delete(observation.connection)
    else if (observation.type === 'invoked') this.#invoked(observation)
    if (observation.type !== 'replied' || observation.operation === undefined) return undefined
    const { client, xid, operation, err } = observation
    const problem = this.#replied({ ...observation, operation })
    return problem && `${client} got result ${err} for ${xid} (${describe(operation)}): ${problem}`
  }

  #committing(commit: Commit): string | undefined {
    const { clientId, cxid, type } = commit.header
    // A later createSession only records a longer timeout, while replies may be on their way.
    if (type === OpCode.createSession) this.#views.of(clientId).floor ||= commit.index
    if (commit.cause !== 'request' || commit.writes.length === 0) return undefined
    if (!this.#failedWrites.has(`${clientId} ${cxid}`)) return undefined
    return `${describeCommit(commit)} applies request ${cxid} of session ${formatSessionId(clientId)}, which was reported as failed`
  }

  #invoked({ session, connection }: Invoked): void {
    const { eventFloor } = this.#views.of(session)
    this.#requests.get(connection)?.push({ sentAt: this.#chronicle.index, eventFloor })
  }

  #replied(reply: Answered): string | undefined {
    const { session, operation, err } = reply
    const view = this.#views.of(session)
    const request = this.#requests.get(reply.connection)?.shift()
    view.shown = undefined
    if (request === undefined || err === ErrorCode.SessionMoved) return undefined
    if (err === ErrorCode.SessionExpired) {
      const { openSessions, closingSessions } = this.#chronicle
      return openSessions.has(session) && !closingSessions.has(session)
        ? 'its session is open'
        : undefined
    }
    if (isLimitChange(operation)) return undefined
    if (isRefusedByLimit(operation, err) || isRefusedByGrants(reply)) {
      const commit = this.#chronicle.commitOf(session, reply.xid)
      this.#failedWrites.add(`${session} ${reply.xid}`)
      return commit && `${describeCommit(commit)} applied it`
    }
    view.floor = Math.max(view.floor, request.eventFloor)
    if (isLinearizable(operation) || (operation.type === 'sync' && err === ErrorCode.Ok))
      view.floor = Math.max(view.floor, request.sentAt)
    if (operation.type === 'deleteSubtree') return this.#stepped(reply, operation.path, view)
    return writesIn(operation).length > 0 ? this.#wrote(reply, view) : this.#read(reply, view)
  }

  #read(reply: Answered, view: SessionView): string | undefined {
    const { operation, err, answer } = reply
    if (operation.type === 'getAcl' && err === ErrorCode.NoNode)
      return this.#read(
        { ...reply, operation: { type: 'exists', path: operation.path, watch: false } },
        view,
      )
    const { tree, index } = this.#chronicle
    const { floor } = view
    const reads = readsIn(operation, err, answer)
    if (reads.length === 0 && err === ErrorCode.Ok) return fanOutProblem(tree, reply, floor)
    if (operation.type === 'reconfig' || operation.type === 'setAcl') return undefined
    if (reads.length === 0) {
      const isAbsent = operation.type === 'getAllChildrenNumber' && err === ErrorCode.NoNode
      return isAbsent || err === ErrorCode.NoWatcher ? undefined : 'it cannot fail'
    }
    for (const read of reads) {
      const spans = spansShowing(tree, read, floor)
      if (spans.length === 0) {
        const difference = differenceOf(read, tree.nodeAt(read.path, floor))
        const stale = spansShowing(tree, read, 0).at(-1)
        const when = stale === undefined ? 'never existed' : `ended at index ${stale.to}`
        return `that state ${when}; the session has reached index ${floor}, where ${difference}`
      }
      view.floor = Math.max(view.floor, spans[0]!.from)
      view.shown = { earliest: view.floor, latest: Math.min(index, spans.at(-1)!.to) }
    }
    return undefined
  }

  #wrote(reply: Answered, view: SessionView): string | undefined {
    const { session, xid, operation } = reply
    const writes = writesIn(operation)
    const commit = this.#chronicle.commitOf(session, xid)
    const { err, failedAt } = failureOf(reply)
    if (crossesUnits(writes) !== (err === ErrorCode.BadArguments))
      return 'a write must fail with BadArguments exactly if it spans several units'
    const isAbove = operation.type === 'removeRecursive' && ancestors.includes(operation.path)
    if (isAbove !== (err === ErrorCode.Unimplemented))
      return 'a write must fail with Unimplemented exactly if it removes a subtree above the units'
    if (err === ErrorCode.Ok)
      return commit === undefined ? 'no group committed it' : this.#succeeded(reply, commit, view)
    if (commit !== undefined) return `${describeCommit(commit)} applied it`
    this.#failedWrites.add(`${session} ${xid}`)
    const isKeepers = hasKeeperWrite(operation)
    // The multis of recipes use sequential nodes, whose names the prediction does not know.
    if (err === ErrorCode.BadArguments || isAbove || (failedAt > 0 && !isKeepers)) return undefined
    const index = firstFailure(
      this.#chronicle.tree,
      isKeepers ? writes : writes.slice(0, 1),
      { floor: view.floor, session },
      (it) => (isKeepers ? resultsProblem(it, reply) === undefined : it.err === err),
    )
    if (index === undefined) return `no state from index ${view.floor} on explains error ${err}`
    view.floor = index
    view.shown = { earliest: index, latest: this.#chronicle.index }
    return undefined
  }

  #stepped(reply: Answered, path: string, view: SessionView): string | undefined {
    const { session, xid } = reply
    const commit = this.#chronicle.commitOf(session, xid)
    const { err } = failureOf(reply)
    if (err === ErrorCode.Ok)
      return commit === undefined ? 'no group committed it' : this.#succeeded(reply, commit, view)
    if (commit !== undefined) return `${describeCommit(commit)} applied it`
    this.#failedWrites.add(`${session} ${xid}`)
    if (reply.err !== ErrorCode.Ok)
      return this.#read({ ...reply, operation: { type: 'exists', path, watch: false } }, view)
    // Another client has changed the subtree since the step was planned.
    return err === ErrorCode.NoNode || err === ErrorCode.NotEmpty ? undefined : 'it cannot fail so'
  }

  #succeeded(reply: Answered, commit: Commit, view: SessionView): string | undefined {
    if (commit.index <= view.floor)
      return `${describeCommit(commit)} has index ${commit.index}, but an earlier reply showed index ${view.floor}`
    view.floor = commit.index
    view.shown = { earliest: commit.index, latest: commit.index }
    return writeProblem(this.#chronicle.tree, reply, commit)
  }
}
