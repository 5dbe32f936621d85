import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { isLinearizable, isWrite } from '../client/operation.ts'
import type { Invoked, Observation, Replied } from '../history/observation.ts'
import { formatZxid } from '../history/txn-chronicle.ts'
import { isRefusedByLimit } from '../workload/floods.ts'
import { isRefusedByGrants } from '../workload/tenants.ts'
import type { Checker } from './checker.ts'
import { isMissingSubtree } from './subtree-results.ts'

interface Asked {
  readonly isWrite: boolean
  /** The highest zxid that any client had seen when this request was sent. */
  readonly floor: Zxid
}

/**
 * Writes, linearizable reads and syncs take effect between their request and their reply. Their zxids show when they took effect.
 *
 * 1. A write has a higher zxid than every reply and event that arrived before it was sent.
 * 2. A linearizable read, a sync, and therefore any read after a sync, has at least as high a zxid.
 *
 * This is the same guarantee that the linearizability checker verifies, but it relies on the servers' zxids and covers all operations.
 */
export class RealTimeOrder implements Checker {
  readonly name = 'real-time-order'
  readonly reads: Checker['reads'] = ['connected', 'invoked', 'replied', 'notified', 'disconnected']
  readonly #asked = new Map<number, Map<number, Asked>>()
  readonly #readOnlyConnections = new Set<number>()
  readonly #hasConfirmedSync: boolean
  #floor: Zxid = 0

  /** @param options whether a sync is a linearizable barrier, which it is not in Apache ZooKeeper */
  constructor(options: { readonly hasConfirmedSync: boolean } = { hasConfirmedSync: true }) {
    this.#hasConfirmedSync = options.hasConfirmedSync
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'connected':
        if (observation.isReadOnly === true) this.#readOnlyConnections.add(observation.connection)
        else this.#asked.set(observation.connection, new Map())
        return undefined
      case 'invoked':
        this.#invoked(observation)
        return undefined
      case 'replied':
        return this.#replied(observation)
      case 'notified':
        if (this.#asked.has(observation.connection)) this.#show(observation.zxid)
        return undefined
      case 'disconnected':
        this.#asked.delete(observation.connection)
        return undefined
      default:
        return undefined
    }
  }

  #invoked({ connection, xid, operation }: Invoked): void {
    const isInOrder =
      isWrite(operation) ||
      isLinearizable(operation) ||
      (operation.type === 'sync' && this.#hasConfirmedSync)
    if (!isInOrder || operation.type === 'closeSession') return
    this.#asked.get(connection)?.set(xid, { isWrite: isWrite(operation), floor: this.#floor })
  }

  #replied(reply: Replied): string | undefined {
    const { connection, xid, zxid, client, err, operation } = reply
    const open = this.#asked.get(connection)
    if (open === undefined) return undefined
    const before = open.get(xid)
    open.delete(xid)
    this.#show(zxid)
    // The zxid of a request that was rejected without being evaluated proves nothing.
    if (before === undefined || refusals.has(err) || isMissingSubtree(reply)) return undefined
    if (isRefusedByLimit(operation, err) || isRefusedByGrants(reply)) return undefined
    const isRight = before.isWrite ? zxid > before.floor : zxid >= before.floor
    return isRight
      ? undefined
      : `${client} sent ${operation?.type} ${xid} after ${formatZxid(before.floor)} was visible, but got ${formatZxid(zxid)}`
  }

  #show(zxid: Zxid): void {
    if (zxid > this.#floor) this.#floor = zxid
  }
}

const refusals: ReadonlySet<number> = new Set([
  ErrorCode.SessionExpired,
  ErrorCode.SessionMoved,
  ErrorCode.EphemeralOnLocalSession,
  ErrorCode.Unimplemented,
])
