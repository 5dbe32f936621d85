import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import type { CommittedTree } from '../../history/committed-tree.ts'
import type { ModelNode } from '../../history/model-tree.ts'
import type { Observation, ShareTaken } from '../../history/observation.ts'
import { SiblingChronicle } from '../../history/sibling-chronicle.ts'
import { formatZxid } from '../../history/txn-chronicle.ts'
import type { Checker } from '../checker.ts'

interface Owner {
  readonly client: string
  readonly session: SessionId
  readonly token: Zxid
  isWorking: boolean
}

/**
 * When clients divide a set of items among themselves, each client has its share exclusively.
 *
 * 1. A client that is assigned an item is first in the queue for the item's lock, in the state that it had seen.
 * 2. No client is assigned an item that another has not released, unless the other client's session has ended.
 * 3. An item's token is greater than those of its earlier owners. It stays the same only for the same session.
 * 4. After a period without changes, each item is in exactly one share, provided that any client participates.
 */
export class PartitionShares implements Checker {
  readonly name = 'partition-shares'
  readonly reads: Checker['reads'] = ['shareTaken', 'shareEnded', 'memberEnded', 'rested', 'ended']
  readonly #committed: CommittedTree
  readonly #siblings: SiblingChronicle
  readonly #path: string
  readonly #items: readonly string[]
  /** The latest owner of each item whose session was alive when it was reported. */
  readonly #ownerByItem = new Map<string, Owner>()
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
        return this.#released(observation.client, observation.items)
      case 'memberEnded':
        return this.#released(observation.client)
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

  #taken({ client, session, items, tokens, zxid }: ShareTaken): string | undefined {
    const { timeoutMsBySession: alive } = this.#committed.now
    for (const [at, item] of items.entries()) {
      const given = `${client} was given ${item} at ${formatZxid(zxid)}`
      const front = frontOf(this.#siblings.at(`${this.#path}/locks/${item}`, zxid))
      if (front?.owner !== session) return `${given} without being first in the queue for its lock`
      const earlier = this.#ownerByItem.get(item)
      if (earlier?.isWorking && alive.has(earlier.session))
        return `${given}, which ${earlier.client} has not released`
      // A process whose session has ended may learn of its grant after its successor.
      if (!alive.has(session)) continue
      const token = tokens[at]!
      const isSameGrant = earlier?.session === session && earlier.token === token
      if (earlier !== undefined && token <= earlier.token && !isSameGrant)
        return `${given} with the token ${formatZxid(token)}, after ${earlier.client} had ${formatZxid(earlier.token)}`
      this.#ownerByItem.set(item, { client, session, token, isWorking: true })
    }
    return undefined
  }

  #released(client: string, items?: readonly string[]): undefined {
    for (const [item, owner] of this.#ownerByItem)
      if (owner.client === client && items?.includes(item) !== false) owner.isWorking = false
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
