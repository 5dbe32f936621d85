/**
 * An ephemeral node that is recreated after it is deleted or the session is renewed (Curator's PersistentNode).
 *
 * 1. At most one such node exists: it is recreated only when it is known to be gone.
 * 2. A node of an earlier session of this client is replaced in one transaction. For another client's node, it waits for the deletion.
 * 3. After {@link PersistentNode.close}, no node is created, and the existing one is gone or will be deleted with its session.
 * 4. A rejected value fails only the call that set it. The node keeps its previous value.
 * 5. Once the node has existed, it outlasts every error that can pass.
 */
import {
  type Acl,
  type CallOptions,
  type CodecChoice,
  type SessionId,
  type Stat,
  Perms,
  type ValueCodec,
  type ValueOf,
} from '@quorate/client/core'
import { valueCodecOf } from '@quorate/client/codecs/value-codec'
import { callerOf } from '@quorate/client/calls/caller'
import type { Pin } from '@quorate/client/session/session-remains'
import { type AbortSource, abortSource } from '../foundation/abort-source.ts'
import { type AnyZooKeeper, type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { encodeValue } from '../foundation/coded-value.ts'
import { Condition } from '../foundation/condition.ts'
import { ensureContainer, parentOf } from '../foundation/container.ts'
import { onDeleted, untilDeleted } from '../foundation/deletion-watches.ts'
import { changeAcl, isWorld, openPermsOf } from '../foundation/derived-acl.ts'
import { Limit } from '../foundation/limit.ts'
import {
  codeOf,
  hasEnded,
  mayHaveBeenApplied,
  mayResume,
  ownerOf,
  pause,
  pinOf,
  refusalOf,
  sessionOf,
  Setbacks,
  throwIfFailed,
} from '../foundation/outcome.ts'
import { endBlock, removeNode, removeNodeIf } from '../foundation/removal.ts'

/** Options of {@link persistentNode}. */
export interface PersistentNodeOptions<C extends CodecChoice> {
  /** The codec of the value. Default 'utf8'. */
  readonly codec?: C
  /** The node's ACL. Default: the client's `defaultAcl`. */
  readonly acl?: readonly Acl[]
}

/**
 * Creates an ephemeral node and maintains it until it is closed. Missing parents are created as
 * containers.
 * @throws ZooKeeperError InvalidValue if the codec rejects the value
 */
export function persistentNode<C extends CodecChoice = 'utf8'>(
  zk: AnyZooKeeper,
  path: string,
  value: ValueOf<C>,
  options: PersistentNodeOptions<C> = {},
): PersistentNode<ValueOf<C>> {
  const client = bytesClient(zk)
  const codec = valueCodecOf(options.codec ?? 'utf8')
  const { acl } = options
  return new PersistentNode(client, path, value, {
    codec: codec as ValueCodec<ValueOf<C>>,
    mode: { ephemeral: true, ...(acl === undefined ? {} : { acl }) },
  })
}

export interface KeptNodeSettings<V> {
  readonly codec: ValueCodec<V>
  readonly mode: {
    readonly ephemeral?: boolean
    readonly container?: boolean
    readonly acl?: readonly Acl[]
  }
  /** A TTL node to create in the same transaction. Default: none. */
  readonly with?: { readonly path: string; readonly ttlMs: number; readonly acl?: readonly Acl[] }
}

/** A requested value. Requests are compared by identity, even if their bytes are equal. */
interface Wanted {
  readonly bytes: Uint8Array | null
  refusal?: { readonly error: unknown }
}

/** Represents the node's value after a write whose outcome is unknown. */
const unknownValue: Wanted = { bytes: null }

/**
 * An ephemeral node that is recreated after it is deleted or the session is renewed, like Curator's
 * PersistentNode. Create one with {@link persistentNode}.
 */
export class PersistentNode<V> implements AsyncDisposable {
  readonly path: string
  readonly #zk: BytesClient
  readonly #settings: KeptNodeSettings<V>
  readonly #condition: Condition
  readonly #closing: AbortSource = abortSource()
  readonly #keeping: Promise<void>
  readonly #pin: Pin
  #wanted: Wanted
  /** The values that calls of {@link set} are waiting for, oldest first. */
  readonly #awaited = new Set<Wanted>()
  /** The value last written, even if the node is gone. */
  #written: Wanted | undefined
  /** The node's value as far as this process knows, or undefined if the node does not exist. */
  #held: Wanted | undefined
  #owner: SessionId | undefined
  #mayBeOurs = false
  #hasRun = false
  /** The error that ended the maintenance. */
  #error: unknown
  #wake = (): void => {}
  #closed: Promise<void> | undefined

  constructor(zk: BytesClient, path: string, value: V, settings: KeptNodeSettings<V>) {
    this.path = path
    this.#zk = zk
    this.#settings = settings
    this.#condition = new Condition(zk.world, path)
    this.#wanted = { bytes: this.#encode(value) }
    this.#pin = pinOf(zk, path)
    this.#keeping = this.#keep()
  }

  /**
   * Whether the node exists, as far as this process knows.
   * @throws ZooKeeperError the error that has ended its maintenance
   */
  get exists(): boolean {
    throwIfFailed(this.#error)
    const isOwned = !this.#settings.mode.ephemeral || this.#owner === sessionOf(this.#zk)
    return this.#held !== undefined && isOwned
  }

  /**
   * Resolves when the node is no longer maintained: it was closed, the client has ended, or it
   * cannot be created.
   */
  get ended(): Promise<void> {
    return this.#keeping
  }

  /**
   * Resolves when the node exists. If another client owns a node at this path, it waits until that
   * node is deleted.
   * @throws ZooKeeperError if the node cannot be created
   */
  ready(options: CallOptions = {}): Promise<void> {
    return this.#condition.until(() => this.exists, 'ready', options)
  }

  /**
   * Sets the value. Resolves when the node contains this value or a later one.
   * @throws ZooKeeperError InvalidValue, or the error that rejected the write. The node then keeps
   *   its previous value.
   */
  async set(value: V, options: CallOptions = {}): Promise<void> {
    const wanted: Wanted = { bytes: this.#encode(value) }
    this.#wanted = wanted
    this.#awaited.add(wanted)
    this.#wake()
    const isDone = (): boolean => {
      if (wanted.refusal !== undefined) throw wanted.refusal.error
      return this.#held === this.#wanted
    }
    try {
      await this.#condition.until(isDone, 'set', options)
    } finally {
      this.#awaited.delete(wanted)
    }
  }

  /** Deletes the node. Resolves when it is deleted or its session has ended. */
  close(): Promise<void> {
    this.#closed = this.#closed?.catch(() => this.#close()) ?? this.#close()
    return this.#closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#zk, this.close())
  }

  async #close(): Promise<void> {
    this.#closing.abort()
    await this.#keeping
    this.#error = undefined
    await this.#remove().finally(() => this.#pin.release())
  }

  async #remove(): Promise<void> {
    // The reply to a create may have been lost, so only the servers know whether this client owns a node.
    if (!this.#mayBeOurs || hasEnded(this.#zk)) return
    const { mode, with: other } = this.#settings
    if (mode.ephemeral && sessionOf(this.#zk) === undefined) return
    if (other !== undefined) await removeNode(this.#zk, other.path)
    await removeNodeIf(this.#zk, this.path, (stat) => this.#isOurs(stat))
  }

  #encode(value: V): Uint8Array | null {
    return encodeValue(this.#settings.codec, this.path, value)
  }

  #isOurs(stat: Stat): boolean {
    return !this.#settings.mode.ephemeral || ownerOf(stat) === sessionOf(this.#zk)
  }

  async #keep(): Promise<void> {
    const { clock } = this.#zk.world
    const subject = { op: 'keep', path: this.path }
    using limit = new Limit(clock, { signal: this.#closing.signal }, subject)
    const setbacks = new Setbacks(this.#zk.world, `The persistent node ${this.path}`)
    // A TTL node is not refreshed during a pause.
    const pauseMsMax = (this.#settings.with?.ttlMs ?? Infinity) / 4
    while (!limit.isOver) {
      try {
        await this.#put(limit)
        this.#pin.releaseEarlier()
        this.#hasRun = true
        this.#condition.check()
        await this.#untilRepairNeeded(limit)
      } catch (error) {
        if (limit.isOver) break
        if (!mayResume(this.#zk, error, this.#hasRun)) {
          if (this.#hasRun) setbacks.gaveUp(error)
          return this.#fail(error)
        }
        await pause(this.#zk, Math.min(setbacks.failed(error), pauseMsMax), limit.signal)
      }
    }
    this.#held = undefined
    this.#condition.fail(limit.errorOf(undefined))
  }

  #fail(error: unknown): void {
    if (this.#hasRun) callerOf(this.#zk).shared.lossAlarm.nodeLost(this.path)
    this.#held = undefined
    this.#error = error
    this.#pin.release()
    this.#condition.fail(error)
  }

  /** Resolves when the node exists with a requested value. */
  async #put(limit: Limit): Promise<void> {
    for (;;) {
      const wanted = this.#wanted
      try {
        if (!(await this.#tryPut(wanted, limit))) continue
        this.#held = this.#written = wanted
        if (wanted === this.#wanted) this.#awaited.clear()
        return
      } catch (error) {
        if (limit.isOver) throw error
        if (this.exists && wanted !== this.#held && mayHaveBeenApplied(error))
          this.#held = unknownValue
        // A value that was accepted before is not the reason for a refusal.
        const isKept = mayResume(this.#zk, error, wanted === this.#written)
        if (hasEnded(this.#zk) || isKept || !this.#dropRefusedValue(wanted, error)) throw error
      }
    }
  }

  /** Falls back to the previously requested value. @returns false if there is none */
  #dropRefusedValue(refused: Wanted, error: unknown): boolean {
    refused.refusal = { error }
    this.#awaited.delete(refused)
    if (refused === this.#written) this.#written = undefined
    if (refused === this.#wanted) {
      const before = [...this.#awaited].at(-1) ?? this.#written
      if (before === undefined) return false
      this.#wanted = before
    }
    this.#condition.check()
    return true
  }

  /** @returns false if another attempt is needed */
  async #tryPut(wanted: Wanted, limit: Limit): Promise<boolean> {
    // A server that is short of space may refuse a create before it finds that the node exists.
    if (this.exists && (await this.#takeOver(wanted, limit))) return true
    this.#held = undefined
    const mayHaveBeenOurs = this.#mayBeOurs
    try {
      // If the reply is lost, the next attempt finds the node and recognizes it as this client's.
      this.#mayBeOurs = true
      this.#pin.extend()
      await this.#create(wanted.bytes, limit)
      return true
    } catch (error) {
      if (limit.isOver) throw error
      const code = codeOf(error)
      if (code === 'NodeExists') return await this.#takeOver(wanted, limit)
      if (refusalOf(error) && !mayHaveBeenApplied(error)) this.#mayBeOurs = mayHaveBeenOurs
      if (code !== 'NoNode') throw error
      await ensureContainer(this.#zk, parentOf(this.path), limit)
      return false
    }
  }

  async #create(bytes: Uint8Array | null, limit: Limit): Promise<void> {
    const { mode, with: other } = this.#settings
    if (other === undefined) {
      const { stat } = await this.#zk.createWithStat(this.path, bytes, { ...mode, ...limit.call })
      this.#owner = ownerOf(stat)
      return
    }
    const { path, ttlMs: ttl, ...acl } = other
    const both = this.#zk
      .transaction()
      .create(this.path, bytes, mode)
      .create(path, null, { ttl, ...acl })
    await both.commit(limit.call)
  }

  /** Handles an existing node. Returns true if this client owns it and it now holds the value. */
  async #takeOver(wanted: Wanted, limit: Limit): Promise<boolean> {
    try {
      const stat = await this.#zk.exists(this.path, limit.call)
      if (stat === null) return false
      this.#mayBeOurs = this.#isOurs(stat)
      if (this.#mayBeOurs) {
        this.#owner = ownerOf(stat)
        const { acl } = this.#settings.mode
        if (acl !== undefined && this.#held === undefined)
          await changeAcl(this.#zk, this.path, limit, (found, version) =>
            closedAcl(found, version, acl),
          )
        if (this.#held !== wanted) await this.#zk.set(this.path, wanted.bytes, limit.call)
        return true
      }
      this.#held = undefined
      return await this.#replace(stat, wanted, limit)
    } catch (error) {
      const code = codeOf(error)
      if (limit.isOver || !(code === 'NoNode' || code === 'BadVersion')) throw error
    }
    return false
  }

  /** Moves the node of an earlier session of this client to the current one, or waits until another session's node is gone. */
  async #replace({ ephemeralOwner }: Stat, { bytes }: Wanted, limit: Limit): Promise<boolean> {
    const { acl = this.#zk.defaultAcl } = this.#settings.mode
    const session = sessionOf(this.#zk)
    this.#mayBeOurs = true
    const replacement = await this.#pin.replace(ephemeralOwner, { data: bytes, acl }, limit.call)
    if (replacement === 'replaced') this.#owner = session
    else if (replacement !== 'again') {
      this.#mayBeOurs = false
      this.#pin.releaseEarlier()
      await untilDeleted(this.#zk, this.path, limit)
    }
    return replacement === 'replaced'
  }

  async #untilRepairNeeded(limit: Limit): Promise<void> {
    if (this.#wanted !== this.#held) return
    await limit.wait((wake, fail) => {
      const lost = (): void => {
        this.#held = undefined
        wake()
      }
      this.#wake = wake
      return [
        () => (this.#wake = (): void => {}),
        onDeleted(this.#zk, this.path, { deleted: lost, failed: fail }),
        this.#zk.on('state', ({ state }) => {
          const isEnd = state === 'expired' || state === 'closed'
          const isOther = state === 'connected' && sessionOf(this.#zk) !== this.#owner
          if (isEnd || (isOther && this.#settings.mode.ephemeral)) lost()
        }),
      ]
    })
  }
}

/**
 * The ACL for an existing node that is more open to the world than `wanted`. Named identities keep their entries. So does the world if
 * an operator has set the ACL, unless anyone could have done that.
 */
function closedAcl(
  found: readonly Acl[],
  version: number,
  wanted: readonly Acl[],
): readonly Acl[] | undefined {
  const openPerms = openPermsOf(found)
  const isDeliberate = version !== 0 && (openPerms & Perms.admin) === 0
  if (isDeliberate || (openPerms & ~openPermsOf(wanted)) === 0) return undefined
  return [...wanted, ...found.filter((entry) => !isWorld(entry))]
}
