import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ModelNode } from '../../history/model-tree.ts'
import type { Observation, ShareTaken } from '../../history/observation.ts'
import { SiblingChronicle } from '../../history/sibling-chronicle.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

interface Share {
  readonly items: readonly string[]
  readonly session: SessionId
}

/**
 * When clients divide a set of items among themselves, each client has its share exclusively.
 *
 * 1. A client that is assigned an item is first in the queue for the item's lock, in the state that it had seen.
 * 2. No client is assigned an item that another has not released, unless the other client's session has ended.
 * 3. After a period without changes, each item is in exactly one share, provided that any client participates.
 */
export class PartitionShares implements Checker {
  readonly name = 'partition-shares'
  readonly reads: Checker['reads'] = ['shareTaken', 'shareEnded', 'memberEnded', 'rested', 'ended']
  readonly #committed: CommittedTree
  readonly #siblings: SiblingChronicle
  readonly #path: string
  readonly #items: readonly string[]
  readonly #shareByClient = new Map<string, Share>()
  readonly #restedByClient = new Map<string, readonly string[]>()

  constructor(
    committed: CommittedTree,
    { path, items }: { readonly path: string; readonly items: readonly string[] },
  ) {
    this.#committed = committed
    this.#siblings = new SiblingChronicle(committed, path)
    this.#path = path
    this.#items = items
  }

  observe(observation: Observation): string | undefined {
    switch (observation.type) {
      case 'shareTaken':
        return this.#taken(observation)
      case 'shareEnded':
      case 'memberEnded':
        this.#shareByClient.delete(observation.client)
        return undefined
      case 'rested':
        if (observation.items !== undefined)
          this.#restedByClient.set(observation.client, observation.items)
        return undefined
      case 'ended':
        return this.#ended()
      default:
        return undefined
    }
  }

  #taken({ client, session, items, zxid }: ShareTaken): string | undefined {
    for (const item of items) {
      const front = frontOf(this.#siblings.at(`${this.#path}/locks/${item}`, zxid))
      if (front?.owner !== session)
        return `${client} was given ${item} at ${formatZxid(zxid)} without being first in the queue for its lock`
      for (const [other, share] of this.#shareByClient) {
        const isAlive = this.#committed.now.timeoutMsBySession.has(share.session)
        if (other !== client && isAlive && share.items.includes(item))
          return `${client} was given ${item} at ${formatZxid(zxid)}, which ${other} has not released`
      }
    }
    this.#shareByClient.set(client, { items, session })
    return undefined
  }

  #ended(): string | undefined {
    if (this.#restedByClient.size === 0) return undefined
    for (const item of this.#items) {
      const owners = [...this.#restedByClient].filter(([, items]) => items.includes(item))
      if (owners.length !== 1)
        return `${item} has ${owners.length} owners at the end: ${owners.map(([client]) => client).join(', ')}`
    }
    return undefined
  }
}

/** The first contender in a lock queue that uses kazoo's layout. */
function frontOf(line: ReadonlyMap<string, ModelNode>): ModelNode | undefined {
  let front: { readonly number: number; readonly node: ModelNode } | undefined
  for (const [path, node] of line) {
    const number = Number(path.slice(-10))
    if (front === undefined || number < front.number) front = { number, node }
  }
  return front?.node
}
