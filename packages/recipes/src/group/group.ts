/**
 * Group membership (Curator's GroupMember). Each member has an ephemeral child of the group's node, which is named by its id and holds its
 * value. A failed member disappears when its session expires.
 */
import type { CallOptions, CodecChoice, ValueOf } from '@quorate/client/core'
import { cache, type Cache } from '../cache/cache.ts'
import type { CacheChanges } from '../cache/cache-change.ts'
import type { AnyZooKeeper } from '../foundation/bytes-client.ts'
import { childNamed, nameOf } from '../foundation/container.ts'
import { type PersistentNode, persistentNode } from '../node/persistent-node.ts'

/** Options of {@link group} and {@link groupMember}. */
export interface GroupOptions<C extends CodecChoice> {
  /** The codec of the members' values. Default 'utf8'. */
  readonly codec?: C
}

/** Watches a group's members without joining it. */
export function group<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  { codec }: GroupOptions<C> = {},
): Group<ValueOf<C>> {
  return new Group(cache(zk, path, { scope: 'children', codec: codec ?? ('utf8' as C) }))
}

/**
 * Joins a group as `id` and watches its members. If another session uses the same id, this member
 * waits until that node is deleted. Compatible with Curator's GroupMember.
 */
export function groupMember<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  { id, value, codec }: { readonly id: string; readonly value: ValueOf<C> } & GroupOptions<C>,
): GroupMember<ValueOf<C>> {
  const choice = codec ?? ('utf8' as C)
  const node = persistentNode(zk, childNamed(path, id), value, { codec: choice })
  return new GroupMember(id, node, cache(zk, path, { scope: 'children', codec: choice }))
}

/** A local, watched view of a group's members. Create one with {@link group}. */
export class Group<V> implements AsyncIterable<ReadonlyMap<string, V>>, AsyncDisposable {
  readonly path: string
  readonly #cache: Cache<V>

  constructor(members: Cache<V>) {
    this.path = members.path
    this.#cache = members
  }

  /** Resolves when the members have been loaded. */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#cache.ready(options)
  }

  /** The error that keeps this view from being updated, if any. See {@link Cache.problem}. */
  get problem(): unknown {
    return this.#cache.problem
  }

  /** The value of each member, by id. */
  get members(): ReadonlyMap<string, V> {
    const members = new Map<string, V>()
    for (const { path, value } of this.#cache.nodes())
      if (path !== this.path) members.set(nameOf(path), value)
    return members
  }

  /**
   * Waits until the view includes everything committed before this call, and returns the members.
   */
  async sync(options: CallOptions = {}): Promise<ReadonlyMap<string, V>> {
    await this.#cache.sync(options)
    return this.members
  }

  /** Yields an event when a member joins, leaves or changes its value. */
  changes(): CacheChanges<V> {
    return this.#cache.changes()
  }

  /**
   * Yields the current members, and again after each change. A slow reader gets the latest state.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<ReadonlyMap<string, V>, undefined, undefined> {
    await this.ready()
    await using changes = this.changes()
    yield this.members
    for await (const change of changes) if (change.path !== this.path) yield this.members
    return undefined
  }

  /** Stops watching the group. */
  async close(): Promise<void> {
    await this.#cache.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}

/** A group that this process has joined. Create one with {@link groupMember}. */
export class GroupMember<V> extends Group<V> {
  readonly id: string
  readonly #node: PersistentNode<V>

  constructor(id: string, node: PersistentNode<V>, members: Cache<V>) {
    super(members)
    this.id = id
    this.#node = node
  }

  /** Whether this member's node exists, as far as this process knows. */
  get isMember(): boolean {
    return this.#node.exists
  }

  /** Resolves when this member has joined and the members have been loaded. */
  override async ready(options: CallOptions = {}): Promise<void> {
    await Promise.all([this.#node.ready(options), super.ready(options)])
  }

  /** Changes this member's value. */
  set(value: V, options: CallOptions = {}): Promise<void> {
    return this.#node.set(value, options)
  }

  /** Leaves the group and stops watching it. */
  override async close(): Promise<void> {
    try {
      await this.#node.close()
    } finally {
      await super.close()
    }
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#node[Symbol.asyncDispose]()
    } finally {
      await super.close()
    }
  }
}
