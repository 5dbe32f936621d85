import { OpCode } from '@quorate/protocol/client/op-code'
import { formatSessionId, type SessionId } from '@quorate/protocol/txn/zxid'
import type { Checker } from '../../../checkers/checker.ts'
import type { Operation } from '../../../client/operation.ts'
import type { Observation } from '../../../history/observation.ts'
import {
  type CombinedChronicle,
  type Commit,
  describeCommit,
} from '../../model/combined-chronicle.ts'

interface Session {
  /** The last connection on which the client was served. */
  connection: number
  readonly connectionByXid: Map<number, number>
  lastAppliedXid: number
  /** The xids of the unanswered writes on that connection that have no reason to fail. */
  certainXids: number[]
  /** The first transaction that deleted one of the session's ephemerals because the session ended. */
  cleanUp: Commit | undefined
}

/**
 * What a session's writes may do, in whichever groups they land.
 *
 * 1. They take effect at most once, in the order in which they were sent, and without a gap within one connection.
 * 2. None takes effect after a newer connection of the session was served.
 * 3. None takes effect after the session has ended, or after its close has deleted one of its ephemerals.
 * 4. Only the ephemerals of a closing session are removed, and none remains when it has ended.
 */
export class SessionFencing implements Checker {
  readonly name = 'session-fencing'
  readonly #chronicle: CombinedChronicle
  readonly #sessions = new Map<SessionId, Session>()

  constructor(chronicle: CombinedChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    if (observation.type === 'committing') return this.#committing(observation.commit)
    if (!('connection' in observation && 'session' in observation)) return undefined
    const session = this.#session(observation.session)
    if (observation.type === 'connected') {
      session.connection = observation.connection
      session.certainXids = []
    } else if (observation.type === 'invoked') {
      session.connectionByXid.set(observation.xid, observation.connection)
      if (this.#isCertain(observation.operation)) session.certainXids.push(observation.xid)
    } else if (observation.type === 'replied')
      session.certainXids = session.certainXids.filter((xid) => xid !== observation.xid)
    return undefined
  }

  #committing(commit: Commit): string | undefined {
    if (commit.cause === 'cleaner') return undefined
    const problem = commit.cause === 'close' ? this.#closeProblem(commit) : this.#problem(commit)
    return problem === undefined ? undefined : `${describeCommit(commit)} ${problem}`
  }

  #problem({ header: { clientId, cxid }, writes }: Commit): string | undefined {
    if (writes.length === 0) return undefined
    const session = this.#session(clientId)
    const { lastAppliedXid, cleanUp } = session
    const connection = session.connectionByXid.get(cxid)
    session.lastAppliedXid = cxid
    const request = (): string => `applies request ${cxid} of session ${formatSessionId(clientId)}`
    if (connection === undefined) return `${request()}, which no client sent`
    if (cxid <= lastAppliedXid) return `${request()} after its request ${lastAppliedXid}`
    if (connection !== session.connection)
      return `${request()} from n${connection} after n${session.connection} was served`
    const skipped = session.certainXids.find((xid) => xid > lastAppliedXid && xid < cxid)
    if (skipped !== undefined) return `${request()} without its earlier request ${skipped}`
    if (cleanUp !== undefined)
      return `${request()} after ${describeCommit(cleanUp)} deleted its ephemerals`
    return this.#chronicle.openSessions.has(clientId) ? undefined : `${request()}, which has ended`
  }

  /** Whether the write must succeed. Only unconditional writes to the `x` nodes qualify, because no client deletes those. */
  #isCertain(operation: Operation): boolean {
    if (operation.type !== 'setData' || operation.version !== -1) return false
    return operation.path.endsWith('/x') && this.#chronicle.tree.nodes.has(operation.path)
  }

  #closeProblem(commit: Commit): string | undefined {
    const { tree, closingSessions } = this.#chronicle
    const { header, group, writes } = commit
    const ended = group === 0 && header.type === OpCode.closeSession ? header.clientId : undefined
    for (const { path } of writes) {
      const owner = tree.nodes.get(path)?.owner
      if (owner === undefined) continue
      if (owner !== ended && !closingSessions.has(owner))
        return `deletes ${path}, whose owner ${formatSessionId(owner)} is not closing`
      this.#session(owner).cleanUp ??= commit
    }
    if (ended === undefined) return undefined
    const left = tree.ephemeralsOf(ended).find((path) => writes.every((it) => it.path !== path))
    return left && `ends session ${formatSessionId(ended)} and leaves its ephemeral ${left}`
  }

  #session(id: SessionId): Session {
    let session = this.#sessions.get(id)
    if (session === undefined) {
      session = {
        connection: 0,
        connectionByXid: new Map(),
        lastAppliedXid: 0,
        certainXids: [],
        cleanUp: undefined,
      }
      this.#sessions.set(id, session)
    }
    return session
  }
}
