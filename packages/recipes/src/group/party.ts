/**
 * Group membership in kazoo's layouts. Each node is one member, so an identifier may appear several times.
 *
 * - Party: `<uuid>__party__`, with the identifier as the value.
 * - ShallowParty: `<uuid>-<identifier>`; a single call lists all.
 */
import type { CallOptions } from '@quorate/client/core'
import { lenientText } from '@quorate/client/codecs/value-codec'
import { cache, type Cache } from '../cache/cache.ts'
import { type AnyZooKeeper, bytesClient } from '../foundation/bytes-client.ts'
import { childNamed, nameOf } from '../foundation/container.ts'
import { endBlock } from '../foundation/removal.ts'
import { randomUuid } from '../foundation/uuid.ts'
import { type PersistentNode, persistentNode } from '../node/persistent-node.ts'

/** Options of {@link party}. */
export interface PartyOptions {
  /**
   * Stores identifiers in node names, as kazoo's ShallowParty does. They must then be valid in a
   * node name. Default false.
   */
  readonly shallow?: boolean
}

/** Watches a party. Call {@link Party.join} to become a member. */
export function party(zk: AnyZooKeeper, path: string, options: PartyOptions = {}): Party {
  return new Party(zk, path, options.shallow ?? false)
}

const partyMark = '__party__'

/**
 * A group in which several members may have the same identifier. Compatible with kazoo's Party and
 * ShallowParty. Create one with {@link party}.
 */
export class Party implements AsyncIterable<readonly string[]>, AsyncDisposable {
  readonly path: string
  readonly #zk: AnyZooKeeper
  readonly #isShallow: boolean
  readonly #cache: Cache<string>
  readonly #nodes = new Set<PersistentNode<string>>()

  constructor(zk: AnyZooKeeper, path: string, isShallow: boolean) {
    this.path = path
    this.#zk = zk
    this.#isShallow = isShallow
    // A node is a member whatever its data is.
    this.#cache = cache(zk, path, { scope: 'children', codec: lenientText })
  }

  /** Resolves when the members have been loaded. */
  ready(options: CallOptions = {}): Promise<void> {
    return this.#cache.ready(options)
  }

  /** The error that keeps this view from being updated, if any. See {@link Cache.problem}. */
  get problem(): unknown {
    return this.#cache.problem
  }

  /** One identifier per member, in no particular order. */
  get members(): readonly string[] {
    return [...this.#cache.nodes()]
      .filter(({ path }) => path !== this.path)
      .flatMap(({ path, value }) => this.#identifierOf(nameOf(path), value) ?? [])
  }

  /**
   * Waits until the view includes everything committed before this call, and returns the members.
   */
  async sync(options: CallOptions = {}): Promise<readonly string[]> {
    await this.#cache.sync(options)
    return this.members
  }

  /** Adds a member and resolves when its node exists. Close the returned node to leave. */
  async join(identifier: string, options: CallOptions = {}): Promise<PersistentNode<string>> {
    const name = this.#isShallow
      ? shallowName(this.#zk, identifier)
      : uniqueId(this.#zk) + partyMark
    const node = persistentNode(this.#zk, childNamed(this.path, name), identifier)
    this.#nodes.add(node)
    void node.ended.then(() => this.#nodes.delete(node))
    try {
      await node.ready(options)
    } catch (error) {
      // Not awaited: while disconnected, the removal keeps trying until the session ends.
      node.close().catch(() => {})
      throw error
    }
    return node
  }

  /** Yields the current members, and again after each change. */
  async *[Symbol.asyncIterator](): AsyncGenerator<readonly string[], undefined, undefined> {
    await this.ready()
    await using changes = this.#cache.changes()
    yield this.members
    for await (const change of changes) if (change.path !== this.path) yield this.members
    return undefined
  }

  /** Removes all members that joined through this object and stops watching. */
  async close(): Promise<void> {
    try {
      await Promise.all([...this.#nodes].map((node) => node.close()))
    } finally {
      await this.#cache.close()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(bytesClient(this.#zk), this.close())
  }

  #identifierOf(name: string, value: string): string | undefined {
    if (!this.#isShallow) return name.includes(partyMark) ? value : undefined
    return identifierIn(name)
  }
}

function uniqueId(zk: AnyZooKeeper): string {
  return randomUuid(bytesClient(zk).world.random).replaceAll('-', '')
}

/** A new name for a member's node in a ShallowParty. */
export function shallowName(zk: AnyZooKeeper, identifier: string): string {
  return `${uniqueId(zk)}-${identifier}`
}

/** The inverse of {@link shallowName}. */
export function identifierIn(name: string): string {
  return name.slice(name.indexOf('-') + 1)
}
