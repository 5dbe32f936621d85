/**
 * Recreates ephemeral nodes that were created with `keep` when a new session replaces a lost one. Each gets the value that this client last
 * wrote. A node is not recreated if this client has deleted it or another client has taken its path.
 */
import { type Acl, CreateMode, type MultiOp, OpCode, type SessionId } from '@quorate/protocol'
import { asOwn } from '../calls/call.ts'
import * as operations from '../calls/operations.ts'
import type { NodePath } from '../calls/operations.ts'
import type { Pauses } from '../connection/pauses.ts'
import type { Session } from './session.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The data and ACL to recreate a node with. */
export interface KeptNode {
  readonly data: Uint8Array | null
  readonly acl: readonly Acl[]
}

interface KeptEntry extends KeptNode {
  readonly path: NodePath
  /** This client's writes to the node that are in flight. */
  readonly writes: Set<Promise<unknown>>
}

/** An ephemeral node, created with `keep`, that could not be recreated in a new session. */
export interface UnrestoredNode {
  readonly path: string
  readonly error: ZooKeeperError
}

/** @deprecated Use {@link UnrestoredNode}. */
export type UnkeptNode = UnrestoredNode

export interface Restoration {
  /** The new session. */
  readonly session: Session
  readonly previousSessionId: SessionId
  readonly pauses: Pauses
}

export class KeptEphemerals {
  readonly #nodesByPath = new Map<string, KeptEntry>()
  /** The sessions lost since the last complete restore. Their nodes may still exist. */
  readonly #lostOwners = new Set<bigint>()
  #isUsed = false
  #creatingCount = 0

  /** Tracks the node once it is created. The data is copied now, as for any call. */
  keeping<T>(created: Promise<T>, path: NodePath, { data, acl }: KeptNode): Promise<T> {
    this.#isUsed = true
    const entry = { path, data: data?.slice() ?? null, acl, writes: new Set<Promise<unknown>>() }
    this.#creatingCount++
    const settled = (): void => void this.#creatingCount--
    created.then(settled, settled)
    return created.then((result) => {
      this.#nodesByPath.set(path.server, entry)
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
      'data' in op ? { ...op, data: op.data?.slice() ?? null } : op,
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
   * Sends the creates for all nodes at once, ahead of any later call. Nodes that fail are no longer kept. A node that was being written
   * when the session was lost waits for the outcome of that write.
   */
  async restore(restoration: Restoration): Promise<readonly UnrestoredNode[]> {
    const unrestored: UnrestoredNode[] = []
    let isLostAgain = false
    this.#lostOwners.add(restoration.previousSessionId)
    await Promise.all(
      [...this.#nodesByPath].map(async ([server, { path }]) => {
        const kept = (): KeptEntry | undefined => this.#nodesByPath.get(server)
        const error = await restore(kept, this.#lostOwners, restoration)
        if (error === undefined) return
        if (isOver(error)) {
          isLostAgain = true
          return
        }
        this.#nodesByPath.delete(server)
        unrestored.push({ path: path.client, error })
      }),
    )
    if (!isLostAgain) this.#lostOwners.clear()
    return unrestored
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
    else if (op.type === OpCode.delete || op.type === OpCode.tryRemove)
      this.#nodesByPath.delete(op.path)
  }
}

/** Also retried: NodeExists ends when the lost session's node is deleted, and NotReadOnly ends when a quorum returns. */
const transientCodes: ReadonlySet<string> = new Set(['NodeExists', 'NotReadOnly'])
/** The pause after an attempt that failed with a transient error. */
const retryPauseMs = 100

/** @param kept returns the node's current entry, or undefined once this client has deleted it */
async function restore(
  kept: () => KeptEntry | undefined,
  lostOwners: ReadonlySet<bigint>,
  { session, pauses }: Restoration,
): Promise<ZooKeeperError | undefined> {
  for (;;) {
    const writes = kept()?.writes
    if (writes !== undefined && writes.size > 0) await Promise.allSettled(writes)
    const entry = kept()
    if (entry === undefined) return undefined
    try {
      await session.submit(asOwn(operations.create(entry.path, createOf(entry))))
      return undefined
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (!error.retryable && !transientCodes.has(error.code)) return error
      if (error.code === 'NodeExists') {
        const verdict = await replaceOwn(entry.path, kept, lostOwners, session)
        if (verdict !== 'again') return verdict === 'restored' ? undefined : error
      }
    }
    await pauses.wait(retryPauseMs)
  }
}

/** If the lost session's node still exists, deletes and recreates it in one transaction. */
async function replaceOwn(
  path: NodePath,
  kept: () => KeptEntry | undefined,
  lostOwners: ReadonlySet<bigint>,
  session: Session,
): Promise<'restored' | 'again' | 'foreign'> {
  try {
    const stat = await session.submit(operations.exists(path, false))
    const entry = kept()
    if (stat === null || entry === undefined) return 'again'
    if (stat.ephemeralOwner === session.identity?.id) return 'restored'
    if (!lostOwners.has(stat.ephemeralOwner)) return 'foreign'
    const results = await session.submit(
      operations.multi([
        { type: OpCode.delete, path: path.server, version: stat.version },
        operations.createBody(path, createOf(entry)),
      ]),
    )
    return results.every(({ type }) => type !== -1) ? 'restored' : 'again'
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
