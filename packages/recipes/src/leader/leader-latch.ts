/**
 * Elects one leader among the participants. It leads until it leaves, fails or is partitioned.
 *
 * 1. At most one participant is elected at a time, in the order of joining. A partitioned leader may briefly believe that it still leads
 *    (`lossPolicy` decides how long), so its writes must use `leadership.guarded` or carry `leadership.token`.
 * 2. A latch whose lease ends keeps its node, as a lock does, so no rival leads before its session could have expired. If the node
 *    survives the outage, nobody else has led, and the latch leads again.
 * 3. A latch that resigns or loses its node rejoins at the end of the queue.
 * 4. A latch ends on `close`, or when its client fails permanently. In that case `states` throws the error, and so do the getters unless
 *    the client was closed.
 * 5. Once it has read the queue, it outlasts refusals. It does not lead while it may not read its own node.
 *
 * Layout: Curator's LeaderLatch, `_c_<uuid>-latch-NNNNNNNNNN` with the id as data. It shares its queue with the locks and leader tasks on
 * the same path.
 */
import {
  type CallOptions,
  type ClientCodec,
  type ZooKeeper,
  ZooKeeperError,
} from '@quorate/client/core'
import { type AbortSource, abortSource, onAbort } from '../foundation/abort-source.ts'
import { type BytesClient, bytesClient } from '../foundation/bytes-client.ts'
import { Condition } from '../foundation/condition.ts'
import { Feed } from '../foundation/feed.ts'
import { Limit } from '../foundation/limit.ts'
import {
  mayPass,
  mayResume,
  pause,
  pauseBeforeRetry,
  sessionOf,
  Setbacks,
  throwIfFailed,
} from '../foundation/outcome.ts'
import { type LossPolicy, OwnNode } from '../foundation/own-node.ts'
import { curatorPrefix } from '../foundation/protected-create.ts'
import { endBlock, removeProtected } from '../foundation/removal.ts'
import { HeldLock } from '../lock/held-lock.ts'
import {
  type Contender,
  contendersOf,
  idValue,
  type Place,
  reachFront,
} from '../lock/contenders.ts'
import { checkLockOptions } from '../lock/lock.ts'
import { latchKind, lockKinds } from '../lock/lock-names.ts'

/** Options of a {@link LeaderLatch}. */
export interface LeaderLatchOptions {
  /** Identifies this participant in `participants()` and `leader()`. Default: `HOST:PID`. */
  readonly id?: string
  /** When a disconnected leader treats its leadership as lost. Default 'lease'. */
  readonly lossPolicy?: LossPolicy
}

/** Whether a latch is the leader, with its leadership if it is. */
export type LatchState<C extends ClientCodec> =
  | { readonly isLeader: false; readonly leadership?: undefined }
  | {
      readonly isLeader: true
      /**
       * The fencing token, guarded writer and loss signal. Releasing it moves the latch to the end
       * of the queue, unless the latch has lost it and leads again.
       */
      readonly leadership: HeldLock<C>
    }

const following = { isLeader: false } as const

/**
 * Elects one leader among the participants, in the order in which they joined. A leader stays in
 * office until it resigns, closes the latch or loses its session. During an outage it steps down,
 * and it leads again with the same token if its session survives. Otherwise it rejoins the election.
 * Unlike `LeaderSelector`, it does not wait for this process's work to stop. Compatible with Curator's
 * LeaderLatch.
 */
export class LeaderLatch<C extends ClientCodec = 'utf8'> implements AsyncDisposable {
  readonly path: string
  readonly #zk: ZooKeeper<C>
  readonly #client: BytesClient
  readonly #options: LeaderLatchOptions
  readonly #closing: AbortSource = abortSource()
  readonly #states = new Feed<LatchState<C>>(following)
  readonly #election: Condition
  #running: Promise<void> | undefined
  #joined: Promise<void> | undefined
  /** The name prefix of the latch's latest node. */
  #prefix: string | undefined
  /** The node with that prefix, once its create has been answered. */
  #node: OwnNode | undefined
  #hasRun = false
  /** The error that ended the latch. */
  #failure: unknown

  constructor(zk: ZooKeeper<C>, path: string, options: LeaderLatchOptions = {}) {
    checkLockOptions(zk, options, 'LeaderLatch')
    this.path = path
    this.#zk = zk
    this.#client = bytesClient(zk)
    this.#options = options
    this.#election = new Condition(this.#client.world, path)
  }

  /**
   * Joins the election. Resolves when the latch's node exists, whether or not it is the leader.
   * @throws ZooKeeperError if the latch fails before that
   */
  async start(): Promise<void> {
    if (this.#running === undefined) {
      const joined = Promise.withResolvers<void>()
      this.#joined = joined.promise
      this.#running = this.#run(joined.resolve)
      this.#running.then(joined.resolve, joined.reject)
    }
    await this.#joined
  }

  /**
   * Whether this latch is the leader, as far as this process knows. It checks the clock, so it
   * detects a long process pause at once.
   * @throws the error that ended the latch, unless the latch or its client was closed
   */
  get isLeader(): boolean {
    return this.leadership !== undefined
  }

  /**
   * The current leadership, or undefined if this latch is not the leader.
   * @throws the error that ended the latch, unless the latch or its client was closed
   */
  get leadership(): HeldLock<C> | undefined {
    throwIfFailed(this.#failure)
    const { leadership } = this.#states.value
    return leadership?.isHeld ? leadership : undefined
  }

  /**
   * Yields the current state and each later one until the latch ends. A slow reader skips states
   * but always gets the latest.
   */
  states(): AsyncGenerator<LatchState<C>, undefined, undefined> {
    return this.#states.values()
  }

  /**
   * Waits until this latch is the leader. Call `start()` first.
   * @throws ZooKeeperError OperationTimeout, Aborted, Closed if the latch was closed, or the error
   *   that ended the latch
   */
  async untilLeader(options: CallOptions = {}): Promise<HeldLock<C>> {
    using limit = this.#limit('untilLeader', options)
    for (;;) {
      await this.#election.within(limit, () => this.isLeader)
      // The leadership may have been lost again before this continuation runs.
      const { leadership } = this
      if (leadership !== undefined) return leadership
    }
  }

  /** Lists the participants in queue order, leader first. */
  async participants(options: CallOptions = {}): Promise<readonly Contender[]> {
    using limit = this.#limit('participants', options)
    return await contendersOf(this.#client, this.path, lockKinds, limit)
  }

  /** Reads the current leader from the server. Returns undefined if there are no participants. */
  async leader(options: CallOptions = {}): Promise<Contender | undefined> {
    using limit = this.#limit('leader', options)
    return (await contendersOf(this.#client, this.path, lockKinds, limit, 1))[0]
  }

  /** Leaves the election. Resolves when the latch's node is deleted or its session has ended. */
  async close(): Promise<void> {
    this.#closing.abort()
    await this.#running?.catch(() => {})
    // Delete the node, whether it was leading, waiting, or created by a call that was just aborted.
    if (this.#node !== undefined) await this.#node.remove().catch(() => {})
    else if (this.#prefix !== undefined && sessionOf(this.#client) !== undefined)
      await removeProtected(this.#client, this.path, this.#prefix)
    this.#end()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await endBlock(this.#client, this.close())
  }

  async #run(onQueued: () => void): Promise<void> {
    using limit = this.#limit('start', { signal: this.#closing.signal })
    const end = await this.#participate(onQueued, limit)
    this.#failure = end
    this.#states.publish(following)
    this.#end(end)
    if (end !== undefined) throw end
  }

  /** @param error undefined for a latch that was closed */
  #end(error?: unknown): void {
    this.#states.end(error)
    this.#election.fail(error ?? this.#closedError())
  }

  /** Returns the error that ended the latch, or undefined if it was closed. */
  async #participate(onQueued: () => void, limit: Limit): Promise<unknown> {
    const setbacks = new Setbacks(this.#client.world, `The leader latch on ${this.path}`)
    for (;;) {
      try {
        let node: OwnNode | undefined = await reachFront(this.#client, this.#place(onQueued), limit)
        while (node !== undefined) node = await this.#lead(node, limit)
      } catch (error) {
        if (limit.isOver) return undefined
        if (!mayResume(this.#client, error, this.#hasRun)) {
          if (this.#hasRun) setbacks.gaveUp(error)
          // The failed attempt removes its own node.
          this.#prefix = undefined
          this.#node = undefined
          return error
        }
        await pause(this.#client, setbacks.failed(error), limit.signal)
      }
    }
  }

  /**
   * Leads until the leadership is lost or given up.
   * @returns the node, if it has survived the loss. Otherwise it is removed.
   */
  async #lead(node: OwnNode, limit: Limit): Promise<OwnNode | undefined> {
    this.#node = node
    node.hold(this.#options.lossPolicy)
    const resigned = abortSource()
    const leadership = new HeldLock(this.#zk, node, () => {
      resigned.abort()
      return node.remove()
    })
    this.#states.publish({ isLeader: true, leadership })
    this.#election.check()
    try {
      await limit.wait((wake) => [onAbort(node.lost, wake), onAbort(resigned.signal, wake)])
      this.#states.publish(following)
      using part = limit.within(resigned.signal, () => resigned.signal.reason)
      return await regained(node, part)
    } finally {
      // This leaves a regained node alone.
      node.abandon()
    }
  }

  #place(onQueued: () => void): Place {
    const { id } = this.#options
    const value = idValue(this.#client, id)
    return {
      parent: this.path,
      name: latchKind,
      prefixOf: (uuid) => {
        this.#node = undefined
        return (this.#prefix = curatorPrefix(uuid))
      },
      value,
      kinds: lockKinds,
      waitsFor: () => true,
      onQueued: (node) => {
        this.#node = node
        onQueued()
      },
      onListed: () => void (this.#hasRun = true),
    }
  }

  #closedError(): ZooKeeperError {
    const message = `The leader latch on ${this.path} is closed. Create a new latch to rejoin the election.`
    return new ZooKeeperError('Closed', { op: 'untilLeader', path: this.path, message })
  }

  #limit(op: string, options: CallOptions): Limit {
    return Limit.ofCall(this.#client.world, options, { op, path: this.path })
  }
}

/**
 * Takes a lost node over once the servers have confirmed that it still exists.
 * @returns undefined if the node is gone or cannot be read, its session has ended, or the limit is reached
 */
async function regained(lost: OwnNode, limit: Limit): Promise<OwnNode | undefined> {
  // The end of a lease has no cause. The end of the session and a refused watch have one.
  if (limit.isOver || (lost.lost.reason as Error).cause !== undefined) return undefined
  const node = new OwnNode(lost.zk, lost)
  using part = limit.within(node.lost, () => node.lost.reason)
  const isRegained = (await survives(node, part)) && !part.isOver
  if (isRegained) lost.supersede()
  else node.supersede()
  return isRegained ? node : undefined
}

/** Outlasts an outage, and leaves enough of the lease to hold the node. */
async function survives(node: OwnNode, limit: Limit): Promise<boolean> {
  for (;;) {
    try {
      if (!(await node.exists(limit))) return false
      await node.confirm(limit)
      return true
    } catch (error) {
      if (limit.isOver || !mayPass(error, false)) return false
      await pauseBeforeRetry(node.zk)
    }
  }
}
