/**
 * Recreates ephemeral nodes that were created with `keep` when a new session replaces a lost one. Each gets the value that this client last
 * wrote. A node is not recreated if this client has deleted it or another client has taken its path.
 */
import type { Acl } from '@quorate/protocol/client/acl'
import { CreateMode } from '@quorate/protocol/client/create-mode'
import type { MultiOp } from '@quorate/protocol/client/multi-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { asOwn } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import type { NodePath } from '../calls/operations.ts'
import type { Pauses } from '../connection/pauses.ts'
import type { Session } from './session.ts'
import type { Pin } from './session-remains.ts'
import { hasEnded } from './session-state.ts'
import { mayPass, Setbacks } from '../passing-errors.ts'
import type { World } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The data and ACL to recreate a node with. */
export interface KeptNode {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
}

interface KeptEntry extends KeptNode {
  readonly path: NodePath
  readonly pin: Pin
  /** This client's writes to the node that are in flight. */
  readonly writes: Set<Promise<unknown>>
}

/** An ephemeral node, created with `keep`, that could not be recreated in a new session. */
export interface UnrestoredNode {
  readonly path: string
  readonly error: ZooKeeperError
}

export interface Restoration {
  /** The new session. */
  readonly session: Session
  readonly pauses: Pauses
  readonly world: World
}

export class KeptEphemerals {
  readonly #nodesByPath = new Map<string, KeptEntry>()
  readonly #pin: (node: NodePath) => Pin
  #isUsed = false
  #creatingCount = 0

  constructor(pin: (node: NodePath) => Pin) {
    this.#pin = pin
  }

  /** The server path of one of the nodes, or undefined if there is none. */
  get example(): string | undefined {
    return this.#nodesByPath.keys().next().value
  }

  /** Tracks the node once it is created. The data is copied now, as for any call. */
  keeping<T>(created: Promise<T>, path: NodePath, { data, acl }: KeptNode): Promise<T> {
    this.#isUsed = true
    const entry = { path, data: operations.copyOf(data), acl, writes: new Set<Promise<unknown>>() }
    this.#creatingCount++
    const settled = (): void => void this.#creatingCount--
    created.then(settled, settled)
    return created.then((result) => {
      this.#forget(path.server)
      this.#nodesByPath.set(path.server, { ...entry, pin: this.#pin(path) })
      return result
    })
  }

  /** Whether a node at or below this server path was created with `keep`, or may be by a create that is in flight. */
  mayKeepIn(root: string): boolean {
    if (this.#creatingCount > 0) return true
    for (const path of this.#nodesByPath.keys())
      if (path === root || path.startsWith(`${root}/`)) return true
    return false
  }

  /** Tracks this client's writes and deletes, so that a node is restored in its latest state. */
  following<T>(
    changed: Promise<T>,
    changes: () => readonly MultiOp[],
    isDone: (result: T) => boolean = () => true,
  ): Promise<T> {
    if (!this.#isUsed) return changed
    const ops = changes().map((op) =>
      'data' in op ? { ...op, data: operations.copyOf(op.data) } : op,
    )
    const followed = changed.then(
      (result) => {
        if (isDone(result)) for (const op of ops) this.#follow(op)
        return result
      },
      (error: ZooKeeperError) => {
        // A delete means that the node is no longer wanted, even if it had already disappeared with its session.
        if (error.code === 'NoNode')
          for (const op of ops) if (op.type === OpCode.delete) this.#follow(op)
        throw error
      },
    )
    for (const { path } of ops) this.#await(followed, path)
    return followed
  }

  /**
   * Sends the creates for all nodes at once, ahead of any later call. A node that was being written when the session was lost waits for
   * the outcome of that write. A shortage or a denial may last, so such a node is reported and then restored in the background. Nodes
   * that fail for good are no longer kept.
   */
  async restore(restoration: Restoration): Promise<readonly UnrestoredNode[]> {
    const { session, world } = restoration
    const unrestoredByPath = new Map<string, UnrestoredNode>()
    const restoreOne = async (path: NodePath, reported: () => void): Promise<void> => {
      const kept = (): KeptEntry | undefined => this.#nodesByPath.get(path.server)
      const report = (error: ZooKeeperError): void => {
        unrestoredByPath.set(path.server, { path: path.client, error })
        reported()
      }
      const setbacks = new Setbacks(world, `The restoration of ${path.client}`)
      const error = await restore({ kept, setbacks, report }, restoration)
      if (hasEnded(session) || (error !== undefined && isOver(error))) return
      kept()?.pin.releaseEarlier()
      if (error === undefined) return void unrestoredByPath.delete(path.server)
      this.#forget(path.server)
      setbacks.gaveUp(error)
      report(error)
    }
    await Promise.all(
      [...this.#nodesByPath.values()].map(
        ({ path }) =>
          new Promise<void>(
            (resolve, reject) => void restoreOne(path, resolve).then(resolve, reject),
          ),
      ),
    )
    return [...unrestoredByPath.values()]
  }

  #await(write: Promise<unknown>, path: string): void {
    const writes = this.#nodesByPath.get(path)?.writes
    if (writes === undefined) return
    writes.add(write)
    const settled = (): void => void writes.delete(write)
    write.then(settled, settled)
  }

  #follow(op: MultiOp): void {
    const entry = this.#nodesByPath.get(op.path)
    if (entry === undefined) return
    if (op.type === OpCode.setData) this.#nodesByPath.set(op.path, { ...entry, data: op.data })
    // The client follows a tryRemove with a check that the node is gone.
    else if (op.type === OpCode.delete || op.type === OpCode.tryRemove) this.#forget(op.path)
  }

  #forget(path: string): void {
    this.#nodesByPath.get(path)?.pin.release()
    this.#nodesByPath.delete(path)
  }
}

interface RestoredNode {
  /** Returns the node's current entry, or undefined once this client has deleted it. */
  readonly kept: () => KeptEntry | undefined
  readonly setbacks: Setbacks
  /** Lets the renewal complete without this node. */
  readonly report: (error: ZooKeeperError) => void
}

async function restore(
  { kept, setbacks, report }: RestoredNode,
  { session, pauses }: Restoration,
): Promise<ZooKeeperError | undefined> {
  for (;;) {
    const writes = kept()?.writes
    if (writes !== undefined && writes.size > 0) await Promise.allSettled(writes)
    const entry = kept()
    if (entry === undefined) return undefined
    entry.pin.extend()
    try {
      await session.submit(asOwn(operations.create(entry.path, createOf(entry))))
      return undefined
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (error.code === 'NodeExists') {
        const verdict = await replaceOwn(entry.path, kept, session)
        if (verdict !== 'again') return verdict === 'restored' ? undefined : error
      } else if (!mayPass(error)) return error
      else if (!mayPass(error, false) && session.state === 'connected') report(error)
      if (hasEnded(session)) return error
      await pauses.wait(setbacks.failed(error))
    }
  }
}

/** If the lost session's node still exists, moves it to the new session. */
async function replaceOwn(
  path: NodePath,
  kept: () => KeptEntry | undefined,
  session: Session,
): Promise<'restored' | 'again' | 'foreign'> {
  try {
    const stat = await session.submit(operations.exists(path, false))
    const entry = kept()
    if (stat === null || entry === undefined) return 'again'
    if (stat.ephemeralOwner === session.identity?.id) return 'restored'
    const replacement = await entry.pin.replace(stat.ephemeralOwner, entry)
    if (replacement === 'replaced') return 'restored'
    return replacement === 'foreign' ? 'foreign' : 'again'
  } catch (error) {
    // If the ACL denies access to the existing node, give up: each new create would fail with NodeExists.
    // Any other error recurs on the next create.
    return error instanceof ZooKeeperError && error.code === 'NoAuth' ? 'foreign' : 'again'
  }
}

function createOf({ data, acl }: KeptNode): operations.CreateArguments {
  return { data, acl, mode: CreateMode.ephemeral, ttl: 0 }
}

function isOver({ code }: ZooKeeperError): boolean {
  return code === 'SessionExpired' || code === 'Closed'
}
