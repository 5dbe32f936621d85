/**
 * Waits for the deletion of nodes, with one watch per node.
 *
 * 1. The client has one listener per node, however many callers wait for it and however many waits are cancelled.
 * 2. It uses a child watch, set by the call that finds the node. Such a watch ignores data changes, is not set on a missing node, and needs
 *    no codec.
 * 3. A waiter's listing of the node is at least as recent as every event that this client has received so far.
 * 4. The end of the session fails all waiters, because no more events will arrive. After a reconnection the client restores its watches,
 *    and reports the deletions that it missed.
 * 5. The node is also read periodically, which finds a deletion whose event was dropped. A refusal of that read fails the waiters.
 */
import { type Change, type StateChange, ZooKeeperError } from '@quorate/client/core'
import type { BytesClient } from './bytes-client.ts'
import type { Limit } from './limit.ts'
import { codeOf, isTransient, pauseBeforeRetry, refusalOf } from './outcome.ts'
import { recheck } from './rechecks.ts'

export interface DeletionListener {
  /**
   * The node was deleted, or does not exist.
   * @param isSeen whether the client's zxid includes the deletion, so that it reads no earlier state even on another server
   */
  deleted(isSeen: boolean): void
  /** The node's state is unknown, because the watch could not be set or the session has ended. */
  failed(error: unknown): void
}

interface Watched {
  readonly waiters: Set<DeletionListener>
  /** Whether the watch is set on the server, or has been requested. */
  isArmed: boolean
  stopChecking?: () => void
}

class DeletionWatches {
  readonly #zk: BytesClient
  readonly #watchedByPath = new Map<string, Watched>()
  /** Removes the session listener, which would otherwise keep an unused view in memory for as long as the session lives. */
  #leaveSession: (() => void) | undefined

  constructor(zk: BytesClient) {
    this.#zk = zk
  }

  /** Returns a function that stops listening. */
  listen(path: string, listener: DeletionListener): () => void {
    let watched = this.#watchedByPath.get(path)
    if (watched === undefined) {
      watched = { waiters: new Set(), isArmed: false }
      this.#watchedByPath.set(path, watched)
      this.#leaveSession ??= this.#zk.on('state', (change) => this.#stateChanged(change))
    }
    const { waiters } = watched
    if (waiters.size === 0) watched.stopChecking = recheck(this.#zk, () => this.check(path))
    waiters.add(listener)
    if (!watched.isArmed) void this.#arm(path, watched)
    return () => {
      if (waiters.delete(listener) && waiters.size === 0) watched.stopChecking?.()
    }
  }

  async check(path: string): Promise<void> {
    const watched = this.#watchedByPath.get(path)
    if (watched === undefined) return
    try {
      await this.#zk.children(path)
    } catch (error) {
      if (codeOf(error) === 'NoNode') this.#notifyDeleted(path, watched)
      else if (refusalOf(error) !== undefined) this.#fail(path, watched, error)
    }
  }

  #stateChanged({ state, cause }: StateChange): void {
    if (state !== 'expired' && state !== 'closed') return
    const code = state === 'expired' ? 'SessionExpired' : 'Closed'
    for (const [path, watched] of this.#watchedByPath)
      this.#fail(path, watched, new ZooKeeperError(code, { path, cause }))
  }

  async #arm(path: string, watched: Watched): Promise<void> {
    watched.isArmed = true
    const watch = ({ type, zxid }: Change): void => {
      if (type === 'nodeDeleted') this.#notifyDeleted(path, watched, zxid !== undefined)
      // A child was created or deleted (never the case for an ephemeral node). That event consumed the watch, so set it again.
      else this.#armAgain(path, watched)
    }
    try {
      await this.#zk.children(path, { watch })
    } catch (error) {
      if (codeOf(error) === 'NoNode') this.#notifyDeleted(path, watched)
      else if (!isTransient(error)) this.#fail(path, watched, error)
      else {
        await pauseBeforeRetry(this.#zk)
        this.#armAgain(path, watched)
      }
    }
  }

  #armAgain(path: string, watched: Watched): void {
    if (watched.waiters.size === 0) this.#forget(path, watched)
    else if (this.#watchedByPath.get(path) === watched) void this.#arm(path, watched)
  }

  #notifyDeleted(path: string, watched: Watched, isSeen = true): void {
    this.#forget(path, watched)
    for (const waiter of watched.waiters) waiter.deleted(isSeen)
  }

  #fail(path: string, watched: Watched, error: unknown): void {
    this.#forget(path, watched)
    for (const waiter of watched.waiters) waiter.failed(error)
  }

  #forget(path: string, watched: Watched): void {
    watched.stopChecking?.()
    if (this.#watchedByPath.get(path) === watched) this.#watchedByPath.delete(path)
    if (this.#watchedByPath.size > 0) return
    this.#leaveSession?.()
    this.#leaveSession = undefined
  }
}

const watchesByClient = new WeakMap<BytesClient, DeletionWatches>()

/** Notifies the listener once when the node is deleted. Returns a function that stops listening. */
export function onDeleted(zk: BytesClient, path: string, listener: DeletionListener): () => void {
  let watches = watchesByClient.get(zk)
  if (watches === undefined) {
    watches = new DeletionWatches(zk)
    watchesByClient.set(zk, watches)
  }
  return watches.listen(path, listener)
}

/** Reads a watched node ahead of its periodic check, because another call was refused. */
export async function checkWatched(zk: BytesClient, path: string): Promise<void> {
  await watchesByClient.get(zk)?.check(path)
}

/**
 * Resolves when there is no such node.
 * @throws ZooKeeperError, or the limit's error
 */
export async function untilDeleted(zk: BytesClient, path: string, limit: Limit): Promise<void> {
  await limit.wait((wake, fail) => [onDeleted(zk, path, { deleted: wake, failed: fail })])
}
