/**
 * Every register behaves as if each operation on it took effect at one moment between its request and its reply. The check uses only what
 * clients saw, except for the outcomes of writes whose replies were lost, which clients cannot know.
 *
 * 1. The history includes all answered writes. It includes an unanswered write only if the servers committed it, and that write may take
 *    effect at any time after its request.
 * 2. It includes linearizable reads, and the first read after a sync, which is treated as if it had been sent with the sync.
 * 3. With a standalone server, it includes all reads.
 *
 * The check is partitioned by register (linearizability is local: Herlihy and Wing 1990), and searches each history separately at the end
 * of the run; see {@link isLinearizable}. A search that exceeds its limit is reported as a failure.
 */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { isLinearizable as isLinearizableRead, type Operation } from '../client/operation.ts'
import type { Invoked, Observation, Replied } from '../history/observation.ts'
import { CommittedCursor, type TxnChronicle } from '../history/txn-chronicle.ts'
import { registersRoot } from '../workload/registers.ts'
import type { Checker } from './checker.ts'
import { isLinearizable, type RegisterEffect, type RegisterOperation } from './register-search.ts'

interface Pending extends RegisterOperation {
  returnedAt: number
  outcome: RegisterOperation['outcome']
  readonly session: SessionId
  readonly xid: number
  /** Whether this is a read that may return stale data. */
  readonly isOrdinaryRead: boolean
}

export class Linearizability implements Checker {
  readonly name = 'linearizability'
  readonly reads: Checker['reads'] = ['connected', 'termStarted', 'invoked', 'replied', 'ended']
  readonly #chronicle: TxnChronicle
  readonly #operations = new Map<string, Pending[]>()
  /** By connection and xid. */
  readonly #pending = new Map<number, Pending>()
  /** For each connection, the last sync that no read has followed yet. */
  readonly #syncs = new Map<number, { readonly xid: number; readonly invokedAt: number }>()
  readonly #readOnlyConnections = new Set<number>()
  #isEnsemble = false
  #moment = 0

  constructor(chronicle: TxnChronicle) {
    this.#chronicle = chronicle
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected':
        if (observation.isReadOnly === true) this.#readOnlyConnections.add(observation.connection)
        return undefined
      case 'termStarted':
        this.#isEnsemble = true
        return undefined
      case 'invoked':
        this.#invoked(observation)
        return undefined
      case 'replied':
        this.#replied(observation)
        return undefined
      case 'ended':
        return this.#search()
      default:
        return undefined
    }
  }

  #invoked({ operation, connection, xid, session }: Invoked): void {
    if (this.#readOnlyConnections.has(connection)) return
    const now = ++this.#moment
    if (operation.type === 'sync') this.#syncs.set(connection, { xid, invokedAt: now })
    const path = registerOf(operation)
    if (path === undefined) return
    const isRead = operation.type === 'getData'
    const sync = isRead ? this.#syncs.get(connection) : undefined
    if (sync !== undefined) this.#syncs.delete(connection)
    const isLate = isLinearizableRead(operation)
    const pending: Pending = {
      effect: effectOf(operation),
      invokedAt: isLate ? now : (sync?.invokedAt ?? now),
      returnedAt: Infinity,
      outcome: undefined,
      session,
      xid,
      isOrdinaryRead: isRead && !isLate && sync === undefined,
    }
    const known = this.#operations.get(path)
    if (known === undefined) this.#operations.set(path, [pending])
    else known.push(pending)
    this.#pending.set(requestKey(connection, xid), pending)
  }

  #replied({ connection, xid, err, answer }: Replied): void {
    const key = requestKey(connection, xid)
    const pending = this.#pending.get(key)
    if (pending === undefined) return
    this.#pending.delete(key)
    pending.returnedAt = ++this.#moment
    pending.outcome = {
      err,
      version: err === ErrorCode.Ok ? answer.stat?.version : undefined,
      data: answer.data,
    }
  }

  #search(): string | undefined {
    const committed = this.#committedRequests()
    const isPart = (operation: Pending): boolean => {
      const { effect, outcome, isOrdinaryRead, session, xid } = operation
      if (isOrdinaryRead && this.#isEnsemble) return false
      if (outcome === undefined) return effect.type !== 'read' && committed.has(`${session}/${xid}`)
      // These errors mean that the server rejected the request without evaluating it.
      return outcome.err !== ErrorCode.SessionExpired && outcome.err !== ErrorCode.SessionMoved
    }
    for (const [path, operations] of this.#operations) {
      const chronicle = operations.filter(isPart)
      const verdict = isLinearizable(chronicle)
      if (verdict === 'undecided')
        return `the search for a linearization of ${path} (${chronicle.length} operations) exceeded its limit`
      if (verdict === 'no') return `the history of ${path} has no linearization: ${tell(chronicle)}`
    }
    return undefined
  }

  #committedRequests(): ReadonlySet<string> {
    const requests = new Set<string>()
    const cursor = new CommittedCursor(this.#chronicle)
    for (let next = cursor.next(); next !== undefined; next = cursor.next())
      requests.add(`${next.txn.header.clientId}/${next.txn.header.cxid}`)
    return requests
  }
}

function requestKey(connection: number, xid: number): number {
  return connection * 0x1_0000_0000 + (xid >>> 0)
}

function registerOf(operation: Operation): string | undefined {
  if (!('path' in operation) || !operation.path.startsWith(`${registersRoot}/`)) return undefined
  const isOnData =
    operation.type === 'create' || operation.type === 'setData' || operation.type === 'getData'
  return isOnData ? operation.path : undefined
}

function effectOf(operation: Operation): RegisterEffect {
  if (operation.type === 'create') return { type: 'create', data: operation.data }
  if (operation.type === 'setData')
    return { type: 'write', data: operation.data, version: operation.version }
  return { type: 'read' }
}

function tell(chronicle: readonly RegisterOperation[]): string {
  return chronicle
    .map(({ effect, outcome, invokedAt, returnedAt }) => {
      const data = 'data' in effect ? ` ${effect.data}` : ''
      const version = effect.type === 'write' ? ` if ${effect.version}` : ''
      const result =
        outcome === undefined
          ? 'unknown'
          : `${outcome.err} version ${outcome.version} ${outcome.data ?? ''}`
      return `[${invokedAt}–${returnedAt}] ${effect.type}${data}${version} → ${result}`
    })
    .join('; ')
}
