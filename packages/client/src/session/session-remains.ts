/**
 * Cleans up after a session that the client has given up and replaced. Servers that return from an outage give that session a fresh
 * timeout, so its ephemeral nodes would block the client's own recipes for that long.
 *
 * 1. The session is closed once no {@link Pin} is left in it. Until then a job may be running under one of its locks.
 * 2. Meanwhile, the node of each released pin is deleted.
 * 3. The old session itself makes these requests, on a short connection of its own. They fail once it has expired, so they cannot touch
 *    a node that another session has created at the same path since.
 */
import { CreateMode } from '@quorate/protocol/client/create-mode'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { CallOptions } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import type { CreateArguments, NodePath } from '../calls/operations.ts'
import type { Pauses } from '../connection/pauses.ts'
import { isTransient, refusalOf, Setbacks } from '../passing-errors.ts'
import type { World } from '../world.ts'
import { hasCode, unless, ZooKeeperError } from '../zookeeper-error.ts'
import type { Session } from './session.ts'
import { SessionLoss } from './session-loss.ts'
import type { SessionIdentity } from './session-state.ts'

/** The client that has replaced the session. */
export interface RemainsOwner {
  readonly world: World
  readonly pauses: Pauses
  current(): Session
  /** Resolves to true once the current session is connected, or to false if the client ends first. */
  connected(): Promise<boolean>
  /** Returns a second holder of the old session, which connects at its first call. */
  resume(identity: SessionIdentity): Session
}

/** The data and ACL to recreate an ephemeral node with. */
export type NodeContent = Pick<CreateArguments, 'data' | 'acl'>

/**
 * - `again`: the node has changed meanwhile.
 * - `expiring`: its session cannot be resumed, or the servers refuse the move. It will be deleted, at the latest with that session.
 * - `foreign`: it belongs to another client.
 */
export type Replacement = 'replaced' | 'again' | 'expiring' | 'foreign'

/** The results within a failed move that another attempt can overcome. */
const raceErrors: ReadonlySet<number> = new Set([
  ErrorCode.Ok,
  ErrorCode.RuntimeInconsistency,
  ErrorCode.NoNode,
  ErrorCode.BadVersion,
])

export class SessionRemains {
  readonly #owner: RemainsOwner
  readonly #pins = new Set<Pin>()
  /** The server paths of the pins that were released after the session was given up. */
  readonly #leftovers = new Set<string>()
  /** Defined from when the session is given up until it is known to have ended. */
  #identity: SessionIdentity | undefined
  #id: SessionId | undefined
  #resumed: Session | undefined
  #userCount = 0
  #isCleaning = false

  constructor(owner: RemainsOwner) {
    this.#owner = owner
  }

  /** The ID of the session, once the client has replaced it. */
  get id(): SessionId | undefined {
    return this.#id
  }

  add(pin: Pin): void {
    this.#pins.add(pin)
  }

  release(pin: Pin): void {
    if (!this.#pins.delete(pin) || this.#identity === undefined) return
    this.#leftovers.add(pin.node.server)
    void this.#cleanUp()
  }

  /** The client has replaced the session. @param cause why it was lost */
  abandoned(identity: SessionIdentity, cause: unknown): void {
    this.#id = identity.id
    if (isRefusal(cause)) return
    this.#identity = identity
    void this.#cleanUp()
  }

  /**
   * Moves a pin's node to the client's current session. A move that the servers refuse is not repeated, because each attempt keeps the old
   * session alive. The pin is released instead.
   * @throws ZooKeeperError
   */
  async replace(pin: Pin, content: NodeContent, limits: CallOptions): Promise<Replacement> {
    if (!this.#pins.has(pin)) return 'expiring'
    try {
      const outcome = await this.whileResumed((old) => this.#move(old, pin.node, content, limits))
      if (outcome !== 'refused') return outcome
    } catch (error) {
      if (hasCode(error, 'NoNode') || hasCode(error, 'BadVersion')) return 'again'
      if (this.#identity !== undefined && refusalOf(error) === undefined) throw error
    }
    this.release(pin)
    return 'expiring'
  }

  /** Gives `work` a connection to the session, which lasts only as long as the work, because it keeps the session alive. */
  async whileResumed<T>(work: (old: Session) => Promise<T>): Promise<T> {
    if (this.#identity === undefined) throw new ZooKeeperError('SessionExpired')
    const old = (this.#resumed ??= this.#owner.resume(this.#identity))
    const current = this.#owner.current()
    this.#userCount++
    try {
      return await work(old)
    } catch (error) {
      // Servers that were available for longer than the timeout, but had no room for this connection, have expired the session.
      const hasLapsed = old.state === 'expired' && current.state === 'connected'
      if (hasLapsed || isRefusal((error as Error).cause)) this.#identity = undefined
      throw error
    } finally {
      if (--this.#userCount === 0) {
        this.#resumed = undefined
        old.drop()
      }
    }
  }

  /** Deletes the session's nodes at these server paths, unless a pin needs them. Call it within {@link whileResumed}. */
  async removeUnpinned(old: Session, paths: readonly string[]): Promise<void> {
    const pinned = new Set(Array.from(this.#pins, ({ node }) => node.server))
    const unpinned = paths.filter((path) => !pinned.has(path))
    await Promise.all(unpinned.map((path) => removeOwn(old, path)))
  }

  /**
   * Deletes and creates the node in one transaction, so that no reader finds it missing.
   *
   * A transaction can check only a node's version, not its owner. So the old session first writes the node, which proves that it lives and
   * raises the version above that of a new node. It then stays connected until the transaction is answered, and that is never resent.
   */
  async #move(
    old: Session,
    node: NodePath,
    { data, acl }: NodeContent,
    limits: CallOptions,
  ): Promise<'replaced' | 'again' | 'refused'> {
    const current = this.#owner.current()
    const found = await old.submit(operations.exists(node, false), limits)
    if (found === null || found.ephemeralOwner !== old.identity?.id) return 'again'
    const write = old.submit(operations.setData(node, data, found.version), limits)
    const { version } = (await unless(write, 'NoAuth')) ?? found
    const create = { data, acl, mode: CreateMode.ephemeral, ttl: 0 }
    const swap = operations.multi([
      { type: OpCode.delete, path: node.server, version },
      operations.createBody(node, create),
    ])
    codeProbe('client.node-moves-to-new-session')
    const results = await current.submit(swap, { ...limits, resend: false })
    const errors = results.flatMap((result) => (result.type === -1 ? [result.err] : []))
    if (errors.length === 0) return 'replaced'
    return errors.every((err) => raceErrors.has(err)) ? 'again' : 'refused'
  }

  get #needsCleaning(): boolean {
    return this.#identity !== undefined && (this.#pins.size === 0 || this.#leftovers.size > 0)
  }

  async #cleanUp(): Promise<void> {
    if (this.#isCleaning) return
    this.#isCleaning = true
    const { world, pauses } = this.#owner
    const setbacks = new Setbacks(world, 'The cleanup of an expired session')
    while (this.#needsCleaning && (await this.#owner.connected())) {
      try {
        if (this.#needsCleaning) await this.whileResumed((old) => this.#clean(old))
      } catch (error) {
        // The servers expire the session by themselves.
        if (!isTransient(error) && !hasCode(error, 'SessionExpired')) this.#identity = undefined
        else if (this.#identity !== undefined) await pauses.wait(setbacks.failed(error))
      }
    }
    this.#isCleaning = false
  }

  async #clean(old: Session): Promise<void> {
    if (this.#pins.size === 0) {
      codeProbe('client.abandoned-session-is-closed')
      await old.submit(operations.headerOnly('closeSession', OpCode.closeSession))
      this.#identity = undefined
      return
    }
    const paths = [...this.#leftovers]
    await this.removeUnpinned(old, paths)
    for (const path of paths) this.#leftovers.delete(path)
  }
}

async function removeOwn(old: Session, path: string): Promise<void> {
  const node = { server: path, client: path }
  const found = await unless(old.submit(operations.exists(node, false)), 'NoAuth', 'QuotaExceeded')
  if (found && found.ephemeralOwner === old.identity?.id)
    await unless(old.submit(operations.remove(node, -1)), 'NoNode', 'NoAuth')
}

/** Whether a server has said that the session does not exist. */
function isRefusal(cause: unknown): boolean {
  return cause instanceof SessionLoss && cause.server !== undefined
}

/**
 * Shows that the client still needs an ephemeral node: a job may be running under it, or it has yet to be moved to a new session. A pin
 * begins in the client's current session.
 */
export class Pin {
  readonly node: NodePath
  readonly #current: () => SessionRemains
  readonly #sessions = new Set<SessionRemains>()

  constructor(node: NodePath, current: () => SessionRemains) {
    this.node = node
    this.#current = current
    this.extend()
  }

  /** Call this before the node is created again. The earlier sessions stay pinned. */
  extend(): void {
    const remains = this.#current()
    this.#sessions.add(remains)
    remains.add(this)
  }

  /** See {@link SessionRemains.replace}. @param owner the session that owns the node now */
  async replace(
    owner: bigint,
    content: NodeContent,
    limits: CallOptions = {},
  ): Promise<Replacement> {
    this.extend()
    const remains = [...this.#sessions].find(({ id }) => id === owner)
    return (await remains?.replace(this, content, limits)) ?? 'foreign'
  }

  /** Call this when no earlier session owns the node any more. */
  releaseEarlier(): void {
    const latest = [...this.#sessions].at(-1)
    for (const remains of this.#sessions) if (remains !== latest) this.#leave(remains)
  }

  release(): void {
    for (const remains of this.#sessions) this.#leave(remains)
  }

  #leave(remains: SessionRemains): void {
    this.#sessions.delete(remains)
    remains.release(this)
  }
}
