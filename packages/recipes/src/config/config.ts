/**
 * A typed, validated and watched configuration in one node, with a version history.
 *
 * 1. A value that the schema rejects is never written or exposed by this recipe. The last valid value stays in effect.
 * 2. Every write also stores its version in `<path>/history/<version>`, in the same transaction. A version that another client wrote
 *    without a history entry gets one on the next write, if it is still the current version. An object also remembers the versions
 *    that it has seen, so it can return to one that has no entry.
 * 3. Every write is conditional on the version that it was based on, so that no writer unknowingly overwrites another's change.
 * 4. A history entry gets the ACL of the configuration's node. A writer that cannot create such an entry writes only the value, and
 *    reports that.
 * 5. The default never stands in for a stored value that is invalid or unreadable. It stays only if it was in effect for a missing node.
 */
import {
  type CallOptions,
  type Schema,
  type ValueCodec,
  ZooKeeperError,
} from '@quorate/client/core'
import { childPath } from '@quorate/client/nodes/subtree'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { ifReadable } from '@quorate/protocol/platform/if-readable'
import type { CachedNode } from '../cache/cache-change.ts'
import { cache, type Cache } from '../cache/cache.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { decodeValue, encodeValue } from '../foundation/coded-value.ts'
import { ensureContainer, parentOf } from '../foundation/container.ts'
import { withPerms, writeDerived } from '../foundation/derived-acl.ts'
import { Limit } from '../foundation/limit.ts'
import { historyName } from '../foundation/node-names.ts'
import { codeOf, isTransient, mayHaveBeenApplied } from '../foundation/outcome.ts'
import { RecipeError } from '../foundation/recipe-error.ts'
import { areEqual, pauseAfterConflict, pauseMs } from '../counter/conditional-write.ts'
import { type NodeAcl, ofParent, ofVersion, repairParent, repairVersions } from './history-acl.ts'
import {
  entryNames,
  historyChange,
  historyMaxDefault,
  historyPathOf,
  type Present,
  versionPathOf,
} from './history-entries.ts'

/** Options of {@link config}. */
export interface ConfigOptions<V> {
  /** Validates and types the values: any object with a `parse` method, such as a zod schema. */
  readonly schema: Schema<V>
  /**
   * The value to use before the first read and while the node is missing. See {@link Config.value}.
   */
  readonly default?: V
  /** The number of versions to keep, including the current one. Default 20. */
  readonly historyMax?: number
}

/** One version of a configuration. */
export interface ConfigVersion<V> {
  readonly version: number
  readonly value: V
  /** When the version was written or its history entry was created, in ms since the Unix epoch. */
  readonly time: number
}

/** This many values of the default maximum size always fit in the reply to one multiRead. */
const versionsPerRead = 4

/**
 * Watches the JSON configuration at `path`, which need not exist. Await `ready()` before reading.
 */
export function config<V>(zk: AnyZooKeeper, path: string, options: ConfigOptions<V>): Config<V> {
  return new Config(bytesClient(zk), path, options)
}

interface Write {
  readonly bytes: Uint8Array | null
  /** Whether an identical write by another client counts as success. */
  readonly acceptsIdenticalWrite: boolean
}

/**
 * A typed, validated and watched configuration in one node, with a version history. Create one with
 * {@link config}.
 */
export class Config<V> implements AsyncIterable<V>, AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #options: ConfigOptions<V>
  readonly #codec: ValueCodec<V>
  readonly #cache: Cache<V>
  readonly #following: Promise<void>
  /** The latest valid versions of the present node, oldest first. */
  #seen: readonly CachedNode<V>[] = []
  /** Whether this object has seen that the node is missing, so that the default has been the right value. */
  #wasMissing = false
  #hasCacheEnded = false
  #problem: unknown
  #historyProblem: RecipeError | undefined

  constructor(zk: BytesClient, path: string, options: ConfigOptions<V>) {
    this.path = path
    this.#zk = zk
    this.#options = options
    this.#codec = valueCodecOf(options.schema) as ValueCodec<V>
    this.#cache = cache(zk, path, { scope: 'node', codec: this.#codec })
    this.#following = this.#follow()
    void this.#noteIfMissing()
  }

  /**
   * Resolves when a valid value has been read, or the node was found to be missing.
   * @throws RecipeError NoValue if the stored value is invalid or unreadable, and there is no earlier one. The object keeps watching, and
   *   `set` can replace the stored value.
   */
  async ready(options: CallOptions = {}): Promise<void> {
    await this.#cache.ready(options)
    // The change that carries the reason may still be queued.
    if (this.#isUnusable) await new Promise<void>((wake) => this.#zk.world.clock.afterTurn(wake))
    if (this.#isUnusable) throw this.#unusableError()
  }

  /**
   * The last valid value seen. Before the first read, and while the node is missing, it is the
   * default.
   * @throws RecipeError NoValue if there is no default, or if {@link ready} would reject with that error
   */
  get value(): V {
    const present = this.#valid
    if (present !== undefined) return present.value
    if (this.#isUnusable) throw this.#unusableError()
    if (this.#options.default !== undefined) return this.#options.default
    throw new RecipeError('NoValue', {
      path: this.path,
      message: `${this.path} has no valid value and no default. Await ready() before reading, and set a value or pass a default.`,
    })
  }

  /** The version of {@link value}, or -1 for the default. */
  get version(): number {
    return this.#valid?.version ?? -1
  }

  /**
   * The error that prevents the node's current data from being read or used, or undefined if there is none.
   */
  get problem(): unknown {
    return this.#cache.problem ?? this.#problem
  }

  /**
   * A `HistoryIncomplete` error once ACLs have kept this object from recording or reading a version.
   * It is also emitted as a process warning. The next recorded write clears it.
   */
  get historyProblem(): RecipeError | undefined {
    return this.#historyProblem
  }

  /** Yields the current value and each later valid one. A slow reader gets the latest. It throws what {@link ready} does. */
  async *[Symbol.asyncIterator](): AsyncGenerator<V, undefined, undefined> {
    await this.ready()
    await using changes = this.#cache.changes()
    if (this.#valid !== undefined || this.#options.default !== undefined) yield this.value
    for await (const change of changes) {
      if (change.type === 'added' || change.type === 'changed') yield change.node.value
      else if (change.type === 'removed' && this.#options.default !== undefined)
        yield this.#options.default
    }
    return undefined
  }

  /**
   * Writes a value. When this resolves, {@link Config.value} is that value or a newer one.
   * @param version the expected current version, or -1 if the node must not exist. If omitted, any
   *   version is replaced.
   * @returns the new version
   * @throws ZooKeeperError InvalidValue if the schema rejects the value (nothing is sent),
   *   BadVersion if the version differs, or an error with `applied: 'unknown'` if the connection
   *   was lost and the outcome is unknown
   */
  async set(
    value: V,
    { version, ...options }: CallOptions & { readonly version?: number } = {},
  ): Promise<number> {
    using limit = this.#limit('set', options)
    return await this.#set(encodeValue(this.#codec, this.path, value), version, limit)
  }

  async #set(bytes: Uint8Array | null, version: number | undefined, limit: Limit): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      const present = await this.#present(limit)
      const isExpected = version === undefined || version === (present?.version ?? -1)
      const write = { bytes, acceptsIdenticalWrite: true }
      const written = isExpected ? await this.#write(present, write, limit) : undefined
      if (written !== undefined) return await this.#shown(written, limit)
      if (version !== undefined)
        throw new ZooKeeperError('BadVersion', { path: this.path, op: 'set' })
      await pauseAfterConflict(this.#zk, attempt, limit)
    }
  }

  /**
   * Writes the result of applying `change` to the current value, or to the default if there is no
   * node. `change` runs again after a concurrent write, so it should have no side effects.
   * @returns the new version
   * @throws RecipeError NoValue if there is no node and no default
   * @throws ZooKeeperError InvalidValue if the new value or the stored one is invalid. Use `set` to
   *   replace an invalid stored value.
   */
  async update(change: (value: V) => V, options: CallOptions = {}): Promise<number> {
    using limit = this.#limit('update', options)
    for (let attempt = 1; ; attempt++) {
      const present = await this.#present(limit)
      const before =
        present === undefined ? this.#default() : decodeValue(this.#codec, this.path, present.bytes)
      const write = {
        bytes: encodeValue(this.#codec, this.path, change(before)),
        acceptsIdenticalWrite: false,
      }
      const written = await this.#write(present, write, limit)
      if (written !== undefined) return await this.#shown(written, limit)
      await pauseAfterConflict(this.#zk, attempt, limit)
    }
  }

  /**
   * Returns the retained versions, newest first. They include those that other tools wrote while
   * this object was watching. Versions that the schema rejects are omitted.
   */
  async history(options: CallOptions = {}): Promise<readonly ConfigVersion<V>[]> {
    using limit = this.#limit('history', options)
    return await this.#history(limit)
  }

  async #history(limit: Limit): Promise<readonly ConfigVersion<V>[]> {
    const stored = await this.#storedVersions(limit)
    // A closed object no longer catches up, but can still read the entries.
    await this.#cache.caughtUp(limit.call).catch(() => limit.check())
    const seen = this.#seen
      .filter(({ version }) => !stored.some((entry) => entry.version === version))
      .map(({ version, value, mtime }) => ({ version, value, time: mtime }))
    return [...stored, ...seen].toSorted((a, b) => b.version - a.version)
  }

  async #storedVersions(limit: Limit): Promise<readonly ConfigVersion<V>[]> {
    const names = await entryNames(this.#zk, this.path, limit)
    const requests = names.map((name) => ({ get: childPath(this.#historyPath, name) }))
    const reads = []
    for (let at = 0; at < requests.length; at += versionsPerRead) {
      const batch = requests.slice(at, at + versionsPerRead)
      reads.push(...(await limit.resultOf(this.#zk.multiRead(batch, limit.call))))
    }
    if (reads.some(({ error }) => codeOf(error) === 'NoAuth'))
      this.#reportGap(`This client may not read some versions of ${this.path}. ${this.#aclRemedy}`)
    return reads.flatMap((read, i) => {
      if (read.error !== undefined) return []
      const entry = (value: V) => ({ version: Number(names[i]), value, time: read.stat.ctime })
      return ifReadable(() => [entry(this.#codec.decode(read.value))]) ?? []
    })
  }

  /**
   * Writes the value of an earlier version as a new version.
   * @returns the new version
   * @throws RecipeError NoVersion if that version is not retained or the schema rejects it
   */
  async rollBack(version: number, options: CallOptions = {}): Promise<number> {
    using limit = this.#limit('rollBack', options)
    const found = (await this.#history(limit)).find((one) => one.version === version)
    if (found === undefined)
      throw new RecipeError('NoVersion', {
        path: this.path,
        message: `Version ${version} of ${this.path} is not available. Call history() to list the available versions.`,
        cause: this.#historyProblem,
      })
    return await this.#set(encodeValue(this.#codec, this.path, found.value), undefined, limit)
  }

  /** Stops watching the configuration. */
  async close(): Promise<void> {
    await this.#cache.close()
    await this.#following
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** The current value or, if the node's data is invalid, the last valid one. */
  get #valid(): { readonly value: V; readonly version: number } | undefined {
    const node = this.#cache.node(this.path)
    return node ?? (this.#cache.size === 0 ? undefined : this.#seen.at(-1))
  }

  /** Whether the node's data is invalid or unreadable, and no earlier value can stay in effect. */
  get #isUnusable(): boolean {
    const keepsDefault = this.#wasMissing && this.#options.default !== undefined
    return this.#cache.size > 0 && this.#valid === undefined && !keepsDefault
  }

  #unusableError(): RecipeError {
    const cause = this.#problem
    const message =
      codeOf(cause) === 'NoAuth'
        ? `This client may not read the configuration ${this.path}. Check its login and the node's ACL.`
        : `The stored configuration ${this.path} is invalid, and no earlier value is known. See the cause, and store a valid value with set().`
    return new RecipeError('NoValue', { path: this.path, message, cause })
  }

  get #historyPath(): string {
    return historyPathOf(this.path)
  }

  get #historyMax(): number {
    return this.#options.historyMax ?? historyMaxDefault
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#zk.world, options, { op, path: this.path })
  }

  async #follow(): Promise<void> {
    try {
      for await (const change of this.#cache.changes()) {
        this.#problem = change.type === 'invalid' ? change.error : undefined
        if (change.type === 'removed') {
          this.#seen = []
          this.#wasMissing = true
        } else if (change.type !== 'invalid') this.#remember(change.node)
      }
    } catch (error) {
      this.#problem = error
    }
    this.#hasCacheEnded = true
  }

  #remember(node: CachedNode<V>): void {
    const oldest = node.version + 1 - this.#historyMax
    const isEarlier = ({ czxid, version }: CachedNode<V>): boolean =>
      czxid === node.czxid && version >= oldest && version < node.version
    this.#seen = [...this.#seen.filter(isEarlier), node]
  }

  /** A cache reports no change for a node that is missing from the start. */
  async #noteIfMissing(): Promise<void> {
    while (!this.#hasCacheEnded) {
      try {
        await this.#cache.ready()
        this.#wasMissing ||= this.#cache.size === 0
        return
      } catch {
        // `problem` and `ready` report the failure. During an outage, the cache keeps trying.
      }
    }
  }

  #default(): V {
    const { default: value } = this.#options
    if (value !== undefined) return value
    throw new RecipeError('NoValue', {
      path: this.path,
      message: `${this.path} does not exist, and there is no default to update. Call set() first.`,
    })
  }

  async #present(limit: Limit): Promise<Present | undefined> {
    const node = await limit.ifExists(this.#zk.getWithStat(this.path, limit.call))
    return node && { bytes: node.value, version: node.stat.version }
  }

  /** Waits until {@link value} reflects the write. The write has already succeeded, so a timeout or abort here is not an error. */
  async #shown(written: number, limit: Limit): Promise<number> {
    await this.#cache.caughtUp(limit.call).catch(() => {})
    return written
  }

  /**
   * Resends the write unchanged after a lost reply. It is applied at most once, because it is conditional on the version.
   * @returns the new version; undefined when the node was changed since `present` was read
   */
  async #write(
    present: Present | undefined,
    write: Write,
    limit: Limit,
  ): Promise<number | undefined> {
    const version = (present?.version ?? -1) + 1
    for (let isInDoubt = false; ;) {
      try {
        await this.#commit(present, write.bytes, limit)
        return version
      } catch (error) {
        if (limit.isOver) throw limit.errorOfWrite(error, isInDoubt)
        isInDoubt ||= mayHaveBeenApplied(error)
        // If the deadline or signal ends the pause, the next attempt reports it, with `applied: 'unknown'` if needed.
        if (isTransient(error)) await limit.pause(pauseMs(this.#zk)).catch(() => {})
        else if (codeOf(error) === 'NoNode' && present === undefined)
          await ensureContainer(this.#zk, parentOf(this.path), limit)
        else if (!conflicts.has(codeOf(error) ?? '')) throw limit.errorOfWrite(error, isInDoubt)
        else return isInDoubt ? this.#outcome(version, write, limit) : undefined
      }
    }
  }

  /** Determines whether the node was changed by the write whose reply was lost, or by another write. */
  async #outcome(version: number, write: Write, limit: Limit): Promise<number | undefined> {
    const now = await this.#present(limit).catch((error: unknown) => {
      throw limit.errorOfWrite(error, true)
    })
    if (now?.version === version && !areEqual(now.bytes, write.bytes)) return undefined
    if (now?.version === version && write.acceptsIdenticalWrite) return version
    const { path } = this
    throw new ZooKeeperError('ConnectionLoss', { path, op: 'multi', applied: 'unknown' })
  }

  async #commit(
    present: Present | undefined,
    bytes: Uint8Array | null,
    limit: Limit,
  ): Promise<void> {
    const zk = this.#zk
    if (present === undefined) {
      const transaction = zk.transaction().create(this.path, bytes)
      transaction.create(this.#historyPath, null, { acl: withPerms(zk.defaultAcl, ofParent) })
      await transaction.create(versionPathOf(this.path, 0), bytes).commit(limit.call)
      return
    }
    const obstacle = await this.#tryWithHistory(present, bytes, limit)
    if (obstacle === undefined) this.#historyProblem = undefined
    else {
      const gap = `A write to ${this.path} has no history entry. ${obstacle}`
      try {
        await zk.set(this.path, bytes, { version: present.version, ...limit.call })
      } catch (error) {
        if (mayHaveBeenApplied(error)) this.#reportGap(gap)
        throw error
      }
      this.#reportGap(gap)
    }
  }

  /** @returns the reason and the remedy if ACLs prevented the write */
  async #tryWithHistory(
    present: Present,
    bytes: Uint8Array | null,
    limit: Limit,
  ): Promise<string | undefined> {
    const zk = this.#zk
    const { acl } = await zk.getAcl(this.path, limit.call)
    try {
      const isWritten = await writeDerived(zk, acl, limit, (derive) =>
        this.#commitWithHistory(present, bytes, { acl, derive }, limit),
      )
      if (isWritten) return undefined
      return "Neither the server nor this client can copy the node's ACL. Give this client ADMIN on the node, or pass the node's ACL as its defaultAcl."
    } catch (error) {
      if (codeOf(error) !== 'NoAuth') throw error
      if (!(await zk.children(this.path, limit.call)).includes(historyName)) throw error
      return `The history's ACL excludes this client. ${this.#aclRemedy}`
    }
  }

  get #aclRemedy(): string {
    return `Run "quorate shell setAcl -R ${this.#historyPath} ACL" with the node's ACL, and cdrw for its writers.`
  }

  #reportGap(message: string): void {
    const error = new RecipeError('HistoryIncomplete', { path: this.path, message })
    if (error.message !== this.#historyProblem?.message) this.#zk.world.warn?.(error)
    this.#historyProblem = error
  }

  async #commitWithHistory(
    present: Present,
    bytes: Uint8Array | null,
    nodeAcl: NodeAcl,
    limit: Limit,
  ): Promise<void> {
    const parent = this.#historyPath
    const [names] = await Promise.all([
      entryNames(this.#zk, this.path, limit),
      repairParent(this.#zk, parent, nodeAcl, limit),
    ])
    await repairVersions(this.#zk, { parent, names }, nodeAcl, limit)
    const acl = nodeAcl.derive(ofVersion)
    const transaction = this.#zk.transaction()
    transaction.set(this.path, bytes, { version: present.version })
    if (names.length === 0 && (await this.#zk.exists(this.#historyPath, limit.call)) === null)
      transaction.create(this.#historyPath, null, { acl: nodeAcl.derive(ofParent) })
    const change = historyChange({ path: this.path, names }, present, bytes, this.#historyMax)
    for (const path of change.deleted) transaction.delete(path)
    for (const entry of change.created) transaction.create(entry.path, entry.bytes, { acl })
    await transaction.commit(limit.call)
  }
}

/** The errors of a transaction that lost to a concurrent writer. */
const conflicts: ReadonlySet<string> = new Set(['BadVersion', 'NodeExists', 'NoNode', 'NotEmpty'])
