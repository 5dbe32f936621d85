import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn, TxnBody } from '@quorate/protocol/txn/txn-records'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { Observation, Replied } from '../history/observation.ts'
import { CommittedCursor, formatZxid, type TxnChronicle } from '../history/txn-chronicle.ts'
import { effectiveBodies } from '../history/txn-steps.ts'
import { byteLimit, countLimit, quotaRoot } from '../workload/quotas.ts'
import { type Checker, committingTypes } from './checker.ts'

const folder = `/zookeeper/quota${quotaRoot}`

interface Use {
  readonly zxid: Zxid
  readonly count: number
  readonly bytes: number
}

/**
 * Checks the usage of a subtree that has a quota.
 *
 * 1. Once a write has been rejected for exceeding the quota, quotas are known to be enforced. From then on, no transaction increases the
 *    node count or the byte count to a value above its hard limit.
 * 2. The node count and byte count that a client reads match the state at the reply's zxid. A read-only server may show a state that was
 *    never committed.
 */
export class QuotaLimits implements Checker {
  readonly name = 'quota-limits'
  readonly reads: Checker['reads'] = [...committingTypes, 'connected', 'replied']
  readonly #cursor: CommittedCursor
  readonly #bytesByPath = new Map<string, number>()
  #bytes = 0
  readonly #uses: Use[] = []
  readonly #readOnlyConnections = new Set<number>()
  #hasLimits = false
  #isEnforced = false

  constructor(chronicle: TxnChronicle) {
    this.#cursor = new CommittedCursor(chronicle)
  }

  observe(observation: Observation): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const problem = this.#applied(next.txn)
      if (problem !== undefined) return problem
    }
    if (observation.type === 'connected' && observation.isReadOnly === true)
      this.#readOnlyConnections.add(observation.connection)
    return observation.type === 'replied' ? this.#replied(observation) : undefined
  }

  #applied(txn: Txn): string | undefined {
    const { body, header } = txn
    if (body.type === OpCode.error && body.err === ErrorCode.QuotaExceeded) this.#isEnforced = true
    const before = { count: this.#bytesByPath.size, bytes: this.#bytes }
    for (const step of effectiveBodies(txn)) this.#take(step)
    const after: Use = { zxid: header.zxid, count: this.#bytesByPath.size, bytes: this.#bytes }
    if (after.count === before.count && after.bytes === before.bytes) return undefined
    this.#uses.push(after)
    if (!this.#hasLimits || !this.#isEnforced) return undefined
    const told = `${formatZxid(header.zxid)} grows ${quotaRoot} to`
    if (after.count > before.count && after.count > countLimit)
      return `${told} ${after.count} nodes; the limit is ${countLimit}`
    return after.bytes > before.bytes && after.bytes > byteLimit
      ? `${told} ${after.bytes} bytes; the limit is ${byteLimit}`
      : undefined
  }

  #take(body: TxnBody): void {
    switch (body.type) {
      case OpCode.create:
      case OpCode.create2:
      case OpCode.setData:
        if (body.path === `${folder}/zookeeper_limits`) this.#hasLimits = true
        if (isBelow(body.path)) this.#put(body.path, body.data?.length ?? 0)
        break
      case OpCode.delete:
        if (isBelow(body.path)) {
          this.#put(body.path, 0)
          this.#bytesByPath.delete(body.path)
        }
        break
      default:
        break
    }
  }

  #put(path: string, bytes: number): void {
    this.#bytes += bytes - (this.#bytesByPath.get(path) ?? 0)
    this.#bytesByPath.set(path, bytes)
  }

  #replied({ client, connection, operation, err, answer, zxid }: Replied): string | undefined {
    const isOnUse = operation?.type === 'getData' && operation.path === `${folder}/zookeeper_stats`
    if (
      this.#readOnlyConnections.has(connection) ||
      !isOnUse ||
      err !== ErrorCode.Ok ||
      answer.data === undefined
    )
      return undefined
    const { count, bytes } = this.#uses.findLast((use) => use.zxid <= zxid) ?? {
      count: 0,
      bytes: 0,
    }
    const expected = `count=${count},bytes=${bytes}`
    return answer.data.startsWith(expected)
      ? undefined
      : `${client} is shown ${answer.data} for ${quotaRoot} at ${formatZxid(zxid)}; expected ${expected}`
  }
}

function isBelow(path: string): boolean {
  return path === quotaRoot || path.startsWith(`${quotaRoot}/`)
}
