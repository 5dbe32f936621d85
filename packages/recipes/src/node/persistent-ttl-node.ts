/**
 * A node that outlives its owner's session for a limited time (Curator's PersistentTtlNode). It is a container with a TTL child, which this
 * process refreshes. When the refreshes stop, the servers delete the child, and then the empty container.
 *
 * 1. The container and the child are created together, because servers never delete a container that has never had a child.
 * 2. The child's ACL follows the container's, so that the container's other users can take it over or delete it.
 */
import {
  type Acl,
  type CallOptions,
  type CodecChoice,
  Perms,
  readAcl,
  type ValueCodec,
  type ValueOf,
} from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { type AbortSource, abortSource } from '../foundation/abort-source.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import {
  changeAcl,
  type Derivation,
  grantsSame,
  withPerms,
  writeDerived,
} from '../foundation/derived-acl.ts'
import { Limit } from '../foundation/limit.ts'
import { touchedName } from '../foundation/node-names.ts'
import { codeOf, mayResume, Setbacks, throwIfFailed, unless } from '../foundation/outcome.ts'
import { endBlock } from '../foundation/removal.ts'
import { PersistentNode, type PersistentNodeOptions } from './persistent-node.ts'

/** Options of {@link persistentTtlNode}. */
export interface PersistentTtlNodeOptions<C extends CodecChoice> extends PersistentNodeOptions<C> {
  /** How long the node survives after its last refresh, in ms. */
  readonly ttlMs: number
}

/** A client that may create the child must also be able to refresh it. */
const ofChild: Derivation = { levels: 1, holding: Perms.create, added: Perms.write }

/**
 * Creates a node that survives the loss of the session, and expires `ttlMs` after this process last
 * refreshed it. The servers must support TTL nodes; Apache ZooKeeper needs `extendedTypesEnabled`.
 */
export function persistentTtlNode<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  value: ValueOf<C>,
  options: PersistentTtlNodeOptions<C>,
): PersistentTtlNode<ValueOf<C>> {
  const client = bytesClient(zk)
  const codec = valueCodecOf(options.codec ?? 'utf8')
  const acl = options.acl === undefined ? {} : { acl: options.acl }
  const childAcl = withPerms(options.acl ?? client.defaultAcl, ofChild)
  const node = new PersistentNode(client, path, value, {
    codec: codec as ValueCodec<ValueOf<C>>,
    mode: { container: true, ...acl },
    with: { path: childPath(path, touchedName), ttlMs: options.ttlMs, acl: childAcl },
  })
  return new PersistentTtlNode(
    bytesClient(client.chroot('/', { defaultAcl: childAcl })),
    node,
    options.ttlMs,
  )
}

/**
 * A container node with a TTL child that this process refreshes, like Curator's PersistentTtlNode.
 * Create one with {@link persistentTtlNode}.
 */
export class PersistentTtlNode<V> implements AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #node: PersistentNode<V>
  readonly #child: string
  readonly #ttlMs: number
  readonly #closing: AbortSource = abortSource()
  readonly #touching: Promise<void>
  /** The container's ACL when the child's was last compared with it, as JSON. */
  #followedAcl = ''
  /** The error that ended the refreshes. */
  #error: unknown

  constructor(zk: BytesClient, node: PersistentNode<V>, ttlMs: number) {
    this.path = node.path
    this.#zk = zk
    this.#node = node
    this.#child = childPath(node.path, touchedName)
    this.#ttlMs = ttlMs
    this.#touching = this.#touch()
    // Cancel the pause, whose timer would otherwise keep the process alive.
    void node.ended.then(() => this.#closing.abort())
  }

  /**
   * Whether the node exists, as far as this process knows.
   * @throws ZooKeeperError the error that has ended its maintenance
   */
  get exists(): boolean {
    throwIfFailed(this.#error)
    return this.#node.exists
  }

  /** Resolves when the node exists. */
  ready(options: CallOptions = {}): Promise<void> {
    return this.#node.ready(options)
  }

  /** Sets the value. Resolves when the node contains this value or a later one. */
  set(value: V, options: CallOptions = {}): Promise<void> {
    return this.#node.set(value, options)
  }

  /** Stops refreshing the node and deletes it. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#touching
    await this.#node.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#zk, this.close())
  }

  async #touch(): Promise<void> {
    const { clock } = this.#zk.world
    const subject = { op: 'touch', path: this.path }
    using limit = new Limit(clock, { signal: this.#closing.signal }, subject)
    const setbacks = new Setbacks(this.#zk.world, `The refresh of ${this.path}`)
    let isRefreshing = false
    try {
      for (;;) {
        isRefreshing = false
        await this.#node.ready(limit.call)
        isRefreshing = true
        await limit.pause(await this.#touchOnce(setbacks, limit))
      }
    } catch (error) {
      // `ready()` reports the node's own failure, but not that it will expire.
      if (!limit.isOver && isRefreshing) {
        this.#error = error
        setbacks.gaveUp(error)
      }
    }
  }

  /** @returns the pause before the next refresh, in ms */
  async #touchOnce(setbacks: Setbacks, limit: Limit): Promise<number> {
    const { clock } = this.#zk.world
    // Refresh twice per TTL, as Curator does, so that one late refresh is harmless. Slow replies must not lengthen that period.
    const nextAtMs = clock.nowMs() + this.#ttlMs / 2
    try {
      await this.#refreshChild(limit)
      return Math.max(nextAtMs - clock.nowMs(), 0)
    } catch (error) {
      const isRace = codeOf(error) === 'NoNode' || codeOf(error) === 'NodeExists'
      if (!isRace && !mayResume(this.#zk, error, true)) throw error
      return Math.min(setbacks.failed(error), this.#ttlMs / 4)
    }
  }

  async #refreshChild(limit: Limit): Promise<void> {
    const zk = this.#zk
    try {
      await zk.set(this.#child, null, limit.call)
    } catch (error) {
      if (codeOf(error) !== 'NoNode' && codeOf(error) !== 'NoAuth') throw error
      return await this.#createChild({ replaces: codeOf(error) === 'NoAuth' }, limit)
    }
    const acl = await this.#containerAcl(limit)
    if (acl === undefined || JSON.stringify(acl) === this.#followedAcl) return
    await writeDerived(zk, acl, limit, (derive) =>
      changeAcl(zk, this.#child, limit, (found) =>
        grantsSame(found, withPerms(acl, ofChild)) ? undefined : derive(ofChild),
      ),
    )
    this.#followedAcl = JSON.stringify(acl)
  }

  /** An earlier holder's child is replaced in one transaction, because the servers may delete an empty container. */
  async #createChild({ replaces }: { readonly replaces: boolean }, limit: Limit): Promise<void> {
    const zk = this.#zk
    const create = (acl: readonly Acl[]): Promise<unknown> => {
      const transaction = zk.transaction()
      if (replaces) transaction.delete(this.#child)
      return transaction.create(this.#child, null, { ttl: this.#ttlMs, acl }).commit(limit.call)
    }
    const acl = await this.#containerAcl(limit)
    if (acl && (await writeDerived(zk, acl, limit, (derive) => create(derive(ofChild))))) return
    // The child holds no value, and a recursive delete by the container's owner must be able to list it.
    await create([...zk.defaultAcl, ...readAcl])
  }

  /** @returns undefined if this client may not read it */
  async #containerAcl(limit: Limit): Promise<readonly Acl[] | undefined> {
    return (await unless(this.#zk.getAcl(this.path, limit.call), 'NoAuth'))?.acl
  }
}
