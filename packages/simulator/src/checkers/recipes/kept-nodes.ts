import { OpCode } from '@quorate/protocol/client/op-code'
import type { Txn } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { NodeHeld, NodeLeft, Observation, Rested } from '../../history/observation.ts'
import { charsOf } from '../../history/tree-view.ts'
import { CommittedCursor, formatZxid } from '../../history/txn-chronicle.ts'
import { effectiveBodies } from '../../history/txn-steps.ts'
import type { Checker } from '../checker.ts'
import { ExpiryTime } from '../sessions/expiry-time.ts'

interface Kept {
  readonly client: string
  readonly isEphemeral: boolean
  readonly state: 'wanted' | 'leaving' | 'left'
  /** Undefined if any value is acceptable. */
  readonly value: string | undefined
  /** The session that has permanently released the node. */
  readonly leftBy: SessionId | undefined
}

/**
 * Recipes maintain their nodes. This covers persistent nodes, group members, registrations and heartbeats.
 *
 * 1. If a recipe reports that a node holds a value, that value has been written.
 * 2. If a recipe reports that the node is deleted, its session owns no node at that path. The session does not create the node again until
 *    the process asks for it.
 * 3. After a period without changes, each wanted node exists with the last requested value. An ephemeral node that is no longer wanted does
 *    not exist, provided that sessions have had time to expire ({@link ExpiryTime}).
 */
export class KeptNodes implements Checker {
  readonly name = 'kept-nodes'
  readonly reads: Checker['reads'] = [
    'nodeWanted',
    'nodeHeld',
    'nodeLeaving',
    'nodeLeft',
    'memberEnded',
    ...ExpiryTime.reads,
    'rested',
  ]
  readonly #committed: CommittedTree
  readonly #cursor: CommittedCursor
  readonly #expiryTime = new ExpiryTime()
  readonly #keptByPath = new Map<string, Kept>()
  /** For each maintained node, the zxid at which each value was first written. */
  readonly #zxidByValueByPath = new Map<string, Map<string, Zxid>>()

  constructor(committed: CommittedTree) {
    this.#committed = committed
    this.#cursor = new CommittedCursor(committed.chronicle)
  }

  observe(observation: Observation, nowUs: number): string | undefined {
    this.#expiryTime.observe(observation, nowUs)
    const problem = this.#follow()
    if (problem !== undefined) return problem
    switch (observation.type) {
      case 'nodeWanted': {
        const { path, client, isEphemeral, value } = observation
        const kept = { client, isEphemeral, value, state: 'wanted', leftBy: undefined } as const
        this.#keptByPath.set(path, kept)
        return undefined
      }
      case 'nodeHeld':
        return this.#held(observation)
      case 'nodeLeaving':
        return this.#change(observation.path, { state: 'leaving' })
      case 'nodeLeft':
        return this.#left(observation)
      case 'memberEnded':
        for (const [path, { client }] of this.#keptByPath)
          if (client === observation.client) this.#change(path, { state: 'left' })
        return undefined
      case 'rested':
        return this.#rested(observation)
      default:
        return undefined
    }
  }

  #follow(): string | undefined {
    for (let next = this.#cursor.next(); next !== undefined; next = this.#cursor.next()) {
      const problem = this.#happened(next.txn)
      if (problem !== undefined) return problem
    }
    return undefined
  }

  #happened(txn: Txn): string | undefined {
    const { clientId, zxid } = txn.header
    for (const body of effectiveBodies(txn)) {
      if (!('path' in body) || !('data' in body)) continue
      const kept = this.#keptByPath.get(body.path)
      if (kept === undefined) continue
      const value = charsOf(body.data) ?? ''
      const values = this.#zxidByValueByPath.get(body.path) ?? new Map<string, Zxid>()
      this.#zxidByValueByPath.set(body.path, values)
      if (!values.has(value)) values.set(value, zxid)
      if (body.type !== OpCode.setData && kept.leftBy === clientId)
        return `${body.path} is created at ${formatZxid(zxid)} by ${kept.client}, which has released it`
    }
    return undefined
  }

  #change(path: string, change: Partial<Kept>): undefined {
    const kept = this.#keptByPath.get(path)
    if (kept !== undefined) this.#keptByPath.set(path, { ...kept, ...change })
    return undefined
  }

  #held({ client, path, value, zxid }: NodeHeld): string | undefined {
    const since = this.#zxidByValueByPath.get(path)?.get(value)
    if (since !== undefined && since <= zxid) return undefined
    return `${client} was told that ${path} holds ${value} at ${formatZxid(zxid)}, but it never did`
  }

  #left({ client, path, session }: NodeLeft): string | undefined {
    this.#change(path, { state: 'left', leftBy: session })
    const node = this.#committed.now.nodes.get(path)
    return session !== undefined && node?.owner === session
      ? `${client} was told that ${path} is gone, but it has existed since ${formatZxid(node.czxid)}`
      : undefined
  }

  #rested({ client }: Rested): string | undefined {
    const { nodes } = this.#committed.now
    for (const [path, kept] of this.#keptByPath) {
      const node = nodes.get(path)
      const mayBeLeft = !kept.isEphemeral || !this.#expiryTime.isOver
      if (kept.state === 'left' && !mayBeLeft && node !== undefined)
        return `${path} has existed since ${formatZxid(node.czxid)}, but ${kept.client} no longer keeps it`
      if (kept.client !== client || kept.state !== 'wanted') continue
      if (node === undefined) return `${client} keeps ${path}, but it does not exist at the end`
      if (kept.value !== undefined && (node.data ?? '') !== kept.value)
        return `${client} wants ${kept.value} in ${path}, but it holds ${node.data} at the end`
    }
    return undefined
  }
}
