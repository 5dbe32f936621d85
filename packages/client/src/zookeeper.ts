/**
 * The client's public API: one object per session, or per view of a session. The calls are declared and documented here, and implemented
 * in `nodes/`, `watches/` and `changes/`. Every returned promise settles. Asynchronous methods do not throw: invalid arguments reject the promise.
 */
import { type Acl, openAcl } from '@quorate/protocol/client/acl'
import type { ClientInfo } from '@quorate/protocol/client/client-records'
import { Capability } from '@quorate/protocol/client/connect-records'
import type { Stat } from '@quorate/protocol/client/stat'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import * as optionsOf from './arguments/call-options.ts'
import { clientOptions, viewOptions } from './arguments/client-options.ts'
import type { OptionTable } from './arguments/option-check.ts'
import type { AuthSource } from './auth/credential.ts'
import type { CallOptions } from './calls/call.ts'
import { Caller, callerKey } from './calls/caller.ts'
import type { Rebuild, RenewalPolicy, SessionRenewal } from './session/renewal.ts'
import type { SessionIdentity, SessionState } from './session/session-state.ts'
import type { ChangeStream, ChangeStreamOptions } from './changes/change-stream.ts'
import { type HistoryOptions, type NodeHistory, readHistory } from './changes/node-history.ts'
import { OpenStream } from './changes/open-stream.ts'
import {
  type ChildrenPage,
  type ChildrenPageOptions,
  readChildrenPage,
  readChildrenPages,
} from './nodes/child-pages.ts'
import { type Child, readChildren } from './nodes/children-values.ts'
import {
  type ChildPath,
  type ClientCodec,
  type CodecOption,
  PathCodecs,
  type ValueAt,
} from './codecs/codecs-by-path.ts'
import { CreateCalls, type CreatedNode } from './nodes/create-calls.ts'
import type { LazyChildren } from './nodes/lazy-children.ts'
import { Emitter } from './emitter.ts'
import { checkListener, type ZooKeeperEvents } from './events.ts'
import { type Membership, readMembership, reconfigure } from './nodes/membership-calls.ts'
import type { ReadRequest, ReadResults } from './nodes/multi-read.ts'
import { type NodeType, ReadCalls, type ValueWithStat } from './nodes/read-calls.ts'
import { isViewOrigin, newSession, type ViewOrigin } from './session/new-session.ts'
import type { Watched } from './watches/one-shot-watch.ts'
import * as operations from './calls/operations.ts'
import type {
  AddWatchOptions,
  ClientOptions,
  CreateOptions,
  DeleteOptions,
  ReadOptions,
  ReconfigOptions,
  RemoveWatchesOptions,
  SetOptions,
  ViewOptions,
  WatchOptions,
  WatchStreamOptions,
} from './options.ts'
import type { Session } from './session/session.ts'
import type { SessionLease } from './session/session-lease.ts'
import { subtreeOf } from './nodes/subtree-calls.ts'
import { Transaction } from './nodes/transaction.ts'
import { commitConditional } from './nodes/transaction-commit.ts'
import {
  type Change as ValueChange,
  update,
  type UpdateCreateOptions,
  type Updated,
  type UpdateOptions,
} from './nodes/update-calls.ts'
import { WriteCalls } from './nodes/write-calls.ts'
import { WatchCalls } from './watches/watch-calls.ts'
import type { WatchStream } from './watches/watch-stream.ts'
import type { ServerAddress, World } from './world.ts'
import { ZooKeeperError } from './zookeeper-error.ts'

/** Rebuilds the application's state in a new session. See {@link ZooKeeperOptions.onExpired}. */
export type OnExpired<C extends ClientCodec> = (
  zk: ZooKeeper<C>,
  renewal: SessionRenewal,
) => Promise<void> | void

/** The options of a client. */
export interface ZooKeeperOptions<C extends ClientCodec> extends ClientOptions<C> {
  /**
   * What to do when the session expires. The default is `'renew'`, but `'end'` for a session that was taken over, or that has ephemeral
   * nodes without `keep` which no recipe owns. The loss of such a node becomes an unhandled rejection after two seconds, unless the
   * program listens to `state`, has had a call rejected, or has closed the client.
   *
   * - `'renew'`: the client opens a new session, restores its watches and recreates the ephemeral nodes that were created with `keep`.
   *   Watch streams receive a gap.
   * - `'end'`: the client stays expired and rejects every call.
   * - A function: as `'renew'`, and the function is then called to rebuild any other state. Other calls do not wait for it. If it throws a
   *   `retryable` error, it is called again. Any other error closes the client.
   */
  readonly onExpired?: 'end' | 'renew' | OnExpired<C>
}

/** A ZooKeeper client that runs on the transport, clock and random numbers of a {@link World}. It connects on the first call. */
export class ZooKeeper<C extends ClientCodec = 'utf8'> implements AsyncDisposable {
  readonly #world: World
  readonly #caller: Caller
  readonly #codecs: PathCodecs
  readonly #creates: CreateCalls
  readonly #watchCalls: WatchCalls
  readonly #reads: ReadCalls
  readonly #writes: WriteCalls
  readonly #changes = new Emitter<Pick<ZooKeeperEvents, 'change'>>()
  readonly #streams = new Set<OpenStream>()
  readonly #isView: boolean

  /** For {@link chroot}, whose view shares the session. @internal */
  constructor(origin: ViewOrigin, options: ZooKeeperOptions<C>, world: World)
  /**
   * @param connectString the servers and an optional chroot, such as `host1:2181,host2:2181/app`
   * @throws ZooKeeperError `BadArguments` if the connect string or an option is invalid
   */
  constructor(connectString: string, options: ZooKeeperOptions<C>, world: World)
  constructor(origin: string | ViewOrigin, options: ZooKeeperOptions<C>, world: World) {
    clientOptions.check(options, 'ZooKeeper', world)
    this.#world = world
    this.#isView = isViewOrigin(origin)
    const { shared, chroot } = isViewOrigin(origin)
      ? origin
      : newSession(origin, options, this.#renewalPolicy(options), world)
    this.#caller = new Caller(shared, chroot, options.deadlineMs, options.defaultAcl ?? openAcl)
    Object.defineProperty(this, callerKey, { value: this.#caller })
    this.#codecs = new PathCodecs(options.codec ?? 'utf8')
    this.#creates = new CreateCalls(this.#caller, this.#codecs)
    this.#watchCalls = new WatchCalls(this.#caller, (change) =>
      this.#changes.emit('change', change),
    )
    this.#reads = new ReadCalls(this.#caller, this.#codecs, this.#watchCalls)
    this.#writes = new WriteCalls(this.#caller, this.#codecs)
  }

  /** The environment that the client runs in. Recipes use its clock and random numbers. */
  get world(): World {
    return this.#world
  }

  /** The ACL of nodes that are created without one. */
  get defaultAcl(): readonly Acl[] {
    return this.#caller.defaultAcl
  }

  /** The current state of the session. */
  get state(): SessionState {
    return this.#session.state
  }

  /** The connected server, or undefined if there is none. It can change without a `state` event, when the client moves. */
  get server(): ServerAddress | undefined {
    return this.#session.server
  }

  /** The session ID, or undefined before the first connection. */
  get sessionId(): SessionId | undefined {
    return this.#session.identity?.id
  }

  /**
   * The session password, or undefined before the first connection. Keep it secret: with the ID, it lets any client take over the session.
   */
  get sessionPassword(): Uint8Array | undefined {
    return this.#session.identity?.password
  }

  /** The negotiated session timeout in milliseconds. Before the first connection, it is the requested timeout. */
  get timeout(): number {
    return this.#session.timeoutMs
  }

  /** Whether the connected server is in read-only mode. */
  get isReadOnly(): boolean {
    return this.#session.isReadOnly
  }

  /** False if the connected server lacks {@link changes} and {@link history}, as Apache ZooKeeper does. True while none is connected. */
  get offersChanges(): boolean {
    return !this.#session.lacks(Capability.changes)
  }

  /**
   * The ID of the latest transaction that a server has reported. Later reads by this client never return an older state. On a partitioned
   * ensemble it names a checkpoint, which cannot be compared with the zxids in Stats.
   */
  get lastZxid(): Zxid {
    return this.#session.seen.last
  }

  /**
   * The ID of the latest transaction for which all watch events have been received. One transaction can fire several watches, so this value
   * can trail {@link lastZxid} until the next reply arrives.
   */
  get completeZxid(): Zxid {
    return this.#session.seen.complete
  }

  /**
   * The time on `world.clock` at which the latest answered request was sent. Replies from a read-only server do not count. A follower may
   * not have passed that request on, so use {@link sessionLease} to learn how long the session lasts.
   */
  get confirmedAtMs(): number {
    return this.#session.confirmedAtMs
  }

  /**
   * Calls `ended` once, before the current session can time out or is closed, or when it has ended otherwise. Until then, the client sends frequent
   * heartbeats and leaves a silent server early. Locks and elections use this; so can any owner of an ephemeral node.
   *
   * Call it right after a successful write or `sync`. Without a recent one, the lease may end at once.
   * @param ended receives the time until the session can time out
   * @param notice the part of the timeout by which `ended` comes earlier, from 0 to 0.25
   * @throws ZooKeeperError `BadArguments` if `notice` is out of range
   */
  sessionLease(ended: (leftMs: number) => void, notice = 0): SessionLease {
    return this.#session.openLease(ended, notice)
  }

  /**
   * Adds a listener for an event. It runs in the asynchronous context of this call. An unknown event causes a warning.
   * @returns a function that removes the listener
   */
  on<E extends keyof ZooKeeperEvents>(
    event: E,
    listener: (value: ZooKeeperEvents[E]) => void,
  ): () => void {
    checkListener(event, listener, this.#world)
    const untyped = listener as (value: unknown) => void
    const call = this.#world.bindContext?.(untyped)
    return event === 'change'
      ? this.#changes.on('change', untyped, call)
      : this.#caller.listen(event, untyped, call)
  }

  /**
   * Resolves when the pending calls are at or below half of both `pendingMax` and `pendingBytesMax`, or when the session has ended. Await
   * it in a loop that issues calls faster than the server answers them.
   */
  drained(): Promise<void> {
    return this.#session.drained()
  }

  /** Starts to connect without waiting for the first call. */
  connect(): void {
    this.#session.open()
  }

  /**
   * Returns a view: a client that shares this session and treats `path` as its root. The view has its own codec (`'utf8'` by default) and
   * emits `change` only for its own watches. Closing it removes its watches and rejects its later calls, but does not end the session.
   * @throws ZooKeeperError `BadArguments` if the path or an option is invalid
   */
  chroot<V extends ClientCodec = 'utf8'>(path: string, options: ViewOptions<V> = {}): ZooKeeper<V> {
    viewOptions.check(options, 'chroot', this.#world)
    const { shared, chroot } = this.#caller
    const origin = { shared, chroot: chroot.below(path) }
    const { codec, deadlineMs = this.#caller.deadlineMs, defaultAcl = this.defaultAcl } = options
    const own = {
      ...(codec !== undefined && { codec }),
      ...(deadlineMs !== undefined && { deadlineMs }),
      defaultAcl,
    }
    return new ZooKeeper<V>(origin, own, this.world)
  }

  /**
   * Waits for the calls already made, then ends the session. The session's ephemeral nodes are deleted, its watch streams end, and later
   * calls are rejected with `Closed`. Its locks and leases are lost at once. On a view from {@link chroot}, only the view is closed.
   *
   * The wait ends at `deadlineMs` (0 means at once) or when the signal aborts. The client then drops the connection and rejects the
   * remaining calls with `Closed`. Without a deadline it waits for up to the session timeout, or a third of that while it is disconnected.
   * If the request to close does not reach a server, the session expires after its timeout.
   */
  async close(options: CallOptions = {}): Promise<void> {
    // The client closes despite invalid options, such as the name that a signal handler receives.
    optionsOf.call.problemOf(options, 'close', this.#world)
    if (!this.#isView) return this.#caller.shared.close(this.#caller.limited(options))
    this.#caller.close()
    for (const stream of this.#streams) void stream.return()
    await this.#watchCalls.close()
  }

  /**
   * Closes this client like {@link close}, but leaves the session and its ephemeral nodes alive until the session timeout. Pass the result
   * to another client as its `session` option. Never use one session in two clients at once: they disconnect each other repeatedly.
   * @throws ZooKeeperError `Closed` if there is no session to hand over
   */
  async handOver(options: CallOptions = {}): Promise<SessionIdentity> {
    optionsOf.call.check(options, 'handOver', this.#world)
    const identity = await this.#caller.shared.handOver(this.#caller.limited(options))
    if (identity !== undefined && this.state === 'closed') return identity
    throw new ZooKeeperError('Closed', { message: 'There is no session to hand over.' })
  }

  /** Closes the client at the end of an `await using` scope. It stops waiting once the servers have answered no call for three seconds. */
  async [Symbol.asyncDispose](): Promise<void> {
    const isClosed = await this.#caller.shared.openCalls.whileAnswered(
      this.close(),
      this.world.clock,
    )
    if (!isClosed) await this.close({ deadlineMs: 0 })
  }

  /**
   * Creates a node. If `value` is omitted, the node is empty, whatever the codec.
   * @returns the path of the new node, including the number of a sequential node
   * @throws ZooKeeperError `NodeExists`; `NoNode` if the parent is missing and `createParents` is not set; `NoChildrenForEphemerals`;
   *   `NoAuth`; `InvalidValue`; `BadArguments` for conflicting options
   */
  create<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: CreateOptions & CodecOption<K> = {},
  ): Promise<string> {
    return (
      this.#refusal(optionsOf.create, options, 'create') ??
      this.#creates.create(path, value, options)
    )
  }

  /** Like {@link create}, but also returns the new node's Stat. */
  createWithStat<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: CreateOptions & CodecOption<K> = {},
  ): Promise<CreatedNode> {
    return (
      this.#refusal(optionsOf.create, options, 'createWithStat') ??
      this.#creates.createWithStat(path, value, options)
    )
  }

  /**
   * Like {@link create}, but an existing node is not an error. That node keeps its value, ACL and type, and `keep` does not apply to it.
   * @returns whether this call created the node
   */
  createIfAbsent<P extends string, K extends ClientCodec = C>(
    path: P,
    value?: ValueAt<K, P>,
    options: Omit<CreateOptions, 'sequential' | 'protected'> & CodecOption<K> = {},
  ): Promise<boolean> {
    return (
      this.#refusal(optionsOf.create, options, 'createIfAbsent') ??
      this.#creates.createIfAbsent(path, value, options)
    )
  }

  /**
   * Reads a node's value. Use {@link getWithStat} to get its version too.
   * @throws ZooKeeperError `NoNode`; `NoAuth`; `InvalidValue` if the codec cannot decode the data
   */
  get<P extends string, K extends ClientCodec = C>(
    path: P,
    options: WatchOptions & CodecOption<K> = {},
  ): Promise<ValueAt<K, P>> {
    return this.#refusal(optionsOf.get, options, 'get') ?? this.#reads.get(path, options)
  }

  /** Reads a node's value and its Stat. Throws the same errors as {@link get}. */
  getWithStat<P extends string, K extends ClientCodec = C>(
    path: P,
    options: WatchOptions & CodecOption<K> = {},
  ): Promise<ValueWithStat<ValueAt<K, P>>> {
    return (
      this.#refusal(optionsOf.get, options, 'getWithStat') ?? this.#reads.getWithStat(path, options)
    )
  }

  /**
   * Writes a node's value. With `version`, the write succeeds only if the node has that version.
   * @returns the new Stat
   * @throws ZooKeeperError `NoNode`; `BadVersion`; `NoAuth`; `InvalidValue`, in which case nothing is sent
   */
  set<P extends string, K extends ClientCodec = C>(
    path: P,
    value: ValueAt<K, P>,
    options: SetOptions & CodecOption<K> = {},
  ): Promise<Stat> {
    return (
      this.#refusal(optionsOf.set, optionsOf.versionOptions(options), 'set') ??
      this.#writes.set(path, value, options)
    )
  }

  /**
   * Updates a value with a compare-and-set loop. `change` receives the current value and returns the new one, or undefined to leave the
   * node unchanged. It is called again after a concurrent write, so it should have no side effects. The deadline and the signal apply to
   * the whole loop, including the time spent in `change`.
   * @returns the value that was written or left unchanged, and its Stat
   * @throws ZooKeeperError `BadVersion` after `triesMax` attempts; `NoNode`; any error that `change` throws
   */
  update<P extends string, K extends ClientCodec = C>(
    path: P,
    change: ValueChange<ValueAt<K, P>, ValueAt<K, P>, Stat>,
    options?: UpdateOptions & CodecOption<K> & { readonly create?: false },
  ): Promise<Updated<ValueAt<K, P>>>
  /**
   * Updates a value with a compare-and-set loop, and creates the node if it is missing. In that case `change` receives undefined.
   * @returns the value that was written or left unchanged, and its Stat
   * @throws ZooKeeperError `BadVersion` after `triesMax` attempts; `NoNode` if the node is missing and `change` returns undefined; any
   *   error that `change` throws
   */
  update<P extends string, K extends ClientCodec = C>(
    path: P,
    change: ValueChange<ValueAt<K, P>, ValueAt<K, P> | undefined, Stat | undefined>,
    options: UpdateOptions & CodecOption<K> & { readonly create: boolean | UpdateCreateOptions },
  ): Promise<Updated<ValueAt<K, P>>>
  update<V>(
    path: string,
    change: ValueChange<V, V, Stat>,
    options: UpdateOptions & { readonly create?: boolean | UpdateCreateOptions } = {},
  ): Promise<Updated<V>> {
    const untyped = change as ValueChange<unknown, unknown, Stat | undefined>
    return update(this.#caller, this.#codecs, path, untyped, options) as Promise<Updated<V>>
  }

  /**
   * Deletes a node. With `version`, the delete succeeds only if the node has that version.
   *
   * With `recursive`, the descendants are deleted first, in transactions of up to `batchSize` nodes. If a transaction fails, the earlier
   * ones are not undone, and the error has `applied: 'unknown'`. A Quorate server chooses the nodes of each transaction itself; for other
   * servers the client lists the subtree first.
   * @throws ZooKeeperError `NoNode`; `BadVersion`; `NotEmpty` if the node has children and `recursive` is not set; `NoAuth`
   */
  delete(path: string, options: DeleteOptions = {}): Promise<void> {
    return (
      this.#refusal(optionsOf.remove, optionsOf.versionOptions(options), 'delete') ??
      this.#writes.delete(path, options)
    )
  }

  /**
   * Like {@link delete}, but a missing node is not an error.
   * @returns whether the node existed
   */
  deleteIfExists(path: string, options: DeleteOptions = {}): Promise<boolean> {
    return (
      this.#refusal(optionsOf.remove, optionsOf.versionOptions(options), 'deleteIfExists') ??
      this.#writes.deleteIfExists(path, options)
    )
  }

  /** Returns a node's Stat, or null if the node does not exist. A watch on a missing node reports its creation. */
  exists(path: string, options: WatchOptions = {}): Promise<Stat | null> {
    return (
      this.#refusal(optionsOf.watchedRead, options, 'exists') ?? this.#reads.exists(path, options)
    )
  }

  /**
   * Lists the names of a node's children, in no particular order. The whole list arrives in one reply, which `replyBytesMax` limits.
   * @throws ZooKeeperError `NoNode`; `NoAuth`; `ReplyTooLarge`
   */
  children(path: string, options: WatchOptions = {}): Promise<readonly string[]> {
    return (
      this.#refusal(optionsOf.watchedRead, options, 'children') ??
      this.#reads.children(path, options)
    )
  }

  /** Like {@link children}, but also returns the parent's Stat. */
  childrenWithStat(
    path: string,
    options: WatchOptions = {},
  ): Promise<{ readonly children: readonly string[]; readonly stat: Stat }> {
    return (
      this.#refusal(optionsOf.watchedRead, options, 'childrenWithStat') ??
      this.#reads.childrenWithStat(path, options)
    )
  }

  /**
   * Lists the next names of a node's children, in ascending order. Pass the page's `next` as `after` to continue. A server without paging,
   * such as Apache ZooKeeper, sends the whole list for each call; {@link childrenPages} reads it only once.
   * @throws ZooKeeperError `NoNode`; `NoAuth`; `BadArguments`
   */
  childrenPage(path: string, options: ChildrenPageOptions = {}): Promise<ChildrenPage> {
    return (
      this.#refusal(optionsOf.page, options, 'childrenPage') ??
      readChildrenPage(this.#caller, path, options)
    )
  }

  /**
   * Iterates over all pages of a node's children. A child that exists throughout is listed exactly once; one that is created or deleted
   * meanwhile is listed at most once. The deadline applies to each page. Throws the same errors as {@link childrenPage}.
   */
  childrenPages(path: string, options: ChildrenPageOptions = {}): AsyncIterable<ChildrenPage> {
    optionsOf.page.check(options, 'childrenPages', this.#world)
    return readChildrenPages(this.#caller, path, options)
  }

  /**
   * Like {@link childrenWithStat}, but decodes each name only when it is iterated. A caller can then process a very long list in slices,
   * without blocking the event loop.
   */
  lazyChildren(path: string, options: ReadOptions = {}): Promise<LazyChildren> {
    return (
      this.#refusal(optionsOf.read, options, 'lazyChildren') ??
      this.#reads.lazyChildren(path, options)
    )
  }

  /**
   * Reads a node's children and their values, sorted by name. This can take several requests, and is then not atomic. Children that are
   * deleted in the meantime are omitted. A server with `quorate.keeperApi` usually answers in one request.
   * @throws ZooKeeperError `NoNode` if the parent does not exist; `InvalidValue` or `NoAuth` if a child cannot be read
   */
  childrenWithValues<P extends string, K extends ClientCodec = C>(
    path: P,
    options: ReadOptions & CodecOption<K> = {},
  ): Promise<readonly Child<ValueAt<K, ChildPath<P>>>[]> {
    return (
      this.#refusal(optionsOf.readValue, options, 'childrenWithValues') ??
      (readChildren(this.#caller, this.#codecs, path, options) as Promise<
        readonly Child<ValueAt<K, ChildPath<P>>>[]
      >)
    )
  }

  /**
   * Lists the paths of a node and all its descendants, each after its parent. This takes several requests and is not atomic.
   * @throws ZooKeeperError `NoNode`; `NoAuth`
   */
  subtree(path: string, options: CallOptions = {}): Promise<readonly string[]> {
    return (
      this.#refusal(optionsOf.call, options, 'subtree') ?? subtreeOf(this.#caller, path, options)
    )
  }

  /**
   * Reads a node's access control list and Stat. Pass `stat.aversion` to {@link setAcl} for a conditional update.
   * @throws ZooKeeperError `NoNode`; `NoAuth`
   */
  getAcl(
    path: string,
    options: ReadOptions = {},
  ): Promise<{ readonly acl: readonly Acl[]; readonly stat: Stat }> {
    return this.#refusal(optionsOf.read, options, 'getAcl') ?? this.#reads.getAcl(path, options)
  }

  /**
   * Replaces a node's access control list. `version` refers to the version of the ACL (`aversion`), not of the data.
   * @throws ZooKeeperError `NoNode`; `BadVersion`; `InvalidACL`; `NoAuth`
   */
  setAcl(path: string, acl: readonly Acl[], options: SetOptions = {}): Promise<Stat> {
    return (
      this.#refusal(optionsOf.versioned, optionsOf.versionOptions(options), 'setAcl') ??
      this.#writes.setAcl(path, acl, options)
    )
  }

  /** Resolves when the connected server has applied every transaction that the leader had committed when it received this request. */
  sync(path = '/', options: CallOptions = {}): Promise<void> {
    return (
      this.#refusal(optionsOf.call, options, 'sync') ??
      this.#caller.call(options, () => operations.sync(this.#caller.chroot.resolve(path)))
    )
  }

  /** Starts a transaction: several changes that are applied together or not at all. Nothing is sent before `commit()`. */
  transaction(): Transaction<C> {
    return new Transaction<C>({
      chroot: this.#caller.chroot,
      codecs: this.#codecs,
      defaultAcl: this.defaultAcl,
      world: this.#world,
      multi: (ops, options) => this.#caller.multi(ops, options),
      commitConditional: (steps, options) => commitConditional(this.#caller, steps, options),
    })
  }

  /**
   * Sends several reads in one request. The results are in request order. Each read can fail separately (`NoNode`, `NoAuth`,
   * `InvalidValue`), so check its `error` first.
   */
  multiRead<const R extends readonly ReadRequest[]>(
    requests: R,
    options: ReadOptions = {},
  ): Promise<ReadResults<C, R>> {
    return (
      this.#refusal(optionsOf.read, options, 'multiRead') ??
      this.#reads.multiRead(requests, options)
    )
  }

  /**
   * Adds credentials to the session, for example `addAuth('digest', 'user:password')`. The client sends them again on every later
   * connection, and uses no connection on which they are refused. If `auth` is a function, it is called for each connection. If that
   * function is asynchronous, await this call before making calls that need the identity.
   * @throws ZooKeeperError `AuthFailed` if the server does not know the scheme or rejects the credentials, or if the function throws or
   *   takes more than a third of the session timeout
   */
  async addAuth(scheme: string, auth: AuthSource, options: CallOptions = {}): Promise<void> {
    optionsOf.call.check(options, 'addAuth', this.#world)
    await this.#caller.authenticate(scheme, auth, options)
  }

  /**
   * Lists the identities that the server has authenticated on this connection.
   * @throws ZooKeeperError `Unimplemented` on ZooKeeper before 3.7
   */
  whoAmI(options: CallOptions = {}): Promise<readonly ClientInfo[]> {
    return (
      this.#refusal(optionsOf.call, options, 'whoAmI') ??
      this.#caller.call(options, () => operations.whoAmI())
    )
  }

  /**
   * Sends one JSON request of `quorate partitions`, and returns the JSON reply. `AdminCalls` in `@quorate/partition` gives their shapes.
   * @throws ZooKeeperError `NoAuth`; `Unimplemented` unless the ensemble is partitioned, and that server then closes the connection
   */
  partitionAdmin(request: string, options: CallOptions = {}): Promise<string> {
    return (
      this.#refusal(optionsOf.call, options, 'partitionAdmin') ??
      this.#caller.call(options, () => operations.partitionAdmin(request))
    )
  }

  /** Lists the paths of this session's ephemeral nodes that start with the string `prefix`. Requires ZooKeeper 3.6 or later. */
  ephemerals(prefix = '/', options: CallOptions = {}): Promise<readonly string[]> {
    return (
      this.#refusal(optionsOf.call, options, 'ephemerals') ??
      this.#reads.ephemerals(prefix, options)
    )
  }

  /**
   * Reads a node's type. A Stat does not show whether a node is a container or a TTL node.
   * @throws ZooKeeperError `NoNode`; `NoAuth`; `Unimplemented` on Apache ZooKeeper and Quorate 0.1.0
   */
  nodeType(path: string, options: CallOptions = {}): Promise<NodeType> {
    return this.#refusal(optionsOf.call, options, 'nodeType') ?? this.#reads.nodeType(path, options)
  }

  /** Counts all descendants of a node. Requires ZooKeeper 3.6 or later. */
  allChildrenNumber(path: string, options: ReadOptions = {}): Promise<number> {
    return (
      this.#refusal(optionsOf.read, options, 'allChildrenNumber') ??
      this.#reads.allChildrenNumber(path, options)
    )
  }

  /**
   * Reads a value and returns it with `changed`, a promise for the next change. No change is missed between the read and the watch.
   * Disposing of the result removes the watch.
   *
   *     await using config = await zk.getAndWatch('/config')
   *     apply(config.value)
   *     await config.changed
   */
  getAndWatch<P extends string, K extends ClientCodec = C>(
    path: P,
    options: ReadOptions & CodecOption<K> = {},
  ): Promise<ValueWithStat<ValueAt<K, P>> & Watched> {
    return (
      this.#refusal(optionsOf.readValue, options, 'getAndWatch') ??
      this.#watchCalls.once(path, 'data', (watch) =>
        this.getWithStat<P, K>(path, { ...options, watch }),
      )
    )
  }

  /** Like {@link getAndWatch}, but reads only the Stat. If the node does not exist, `stat` is null and `changed` reports its creation. */
  existsAndWatch(
    path: string,
    options: ReadOptions = {},
  ): Promise<{ readonly stat: Stat | null } & Watched> {
    return (
      this.#refusal(optionsOf.read, options, 'existsAndWatch') ??
      this.#watchCalls.once(path, 'data', async (watch) => ({
        stat: await this.exists(path, { ...options, watch }),
      }))
    )
  }

  /** Like {@link getAndWatch}, but lists the children. `changed` reports a change of the list or the deletion of the node. */
  childrenAndWatch(
    path: string,
    options: ReadOptions = {},
  ): Promise<{ readonly children: readonly string[]; readonly stat: Stat } & Watched> {
    return (
      this.#refusal(optionsOf.read, options, 'childrenAndWatch') ??
      this.#watchCalls.once(path, 'child', (watch) =>
        this.childrenWithStat(path, { ...options, watch }),
      )
    )
  }

  /**
   * Sets a persistent watch, which stays until it is removed. Changes that happen while the client is disconnected are not reported.
   * {@link watch} provides the same watch as a stream that marks such gaps. Requires ZooKeeper 3.6 or later.
   */
  addWatch(path: string, options: AddWatchOptions = {}): Promise<void> {
    return (
      this.#refusal(optionsOf.addWatch, options, 'addWatch') ??
      this.#watchCalls.addWatch(path, options)
    )
  }

  /**
   * Removes the watches of a type on a path that were set with {@link addWatch} or a `watch` option, in any view of the session. Streams,
   * `changed` promises and recipes keep their watches until you end or dispose of them.
   * @throws ZooKeeperError `NoWatcher` if the session has no watch of that type on the path
   */
  removeWatches(path: string, options: RemoveWatchesOptions = {}): Promise<void> {
    return (
      this.#refusal(optionsOf.removeWatches, options, 'removeWatches') ??
      this.#watchCalls.removeWatches(path, options)
    )
  }

  /**
   * Returns the changes of a node, or of a subtree, as an async iterable. Ending the iteration removes the watch. The watch is set before
   * any later call of this client, so a read after `watch` misses no change. Requires ZooKeeper 3.6 or later.
   */
  watch(path: string, options: WatchStreamOptions = {}): WatchStream {
    optionsOf.watch.check(options, 'watch', this.#world)
    return this.#watchCalls.watch(path, options)
  }

  /**
   * Streams every committed change of a node or a subtree, in order and exactly once, with its value, its Stat and a cursor to resume from.
   * The node need not exist. The stream starts before any later call of this client, and has no deadline.
   *
   *     for await (const change of zk.changes('/app', { recursive: true, from: savedCursor })) apply(change)
   *
   * The iteration throws `CursorExpired`, `CursorForeign` or `CursorInvalid` rather than skip a change; `SessionExpired` unless the session
   * is renewed; and `Unimplemented` on Apache ZooKeeper.
   */
  changes<K extends ClientCodec = C>(
    path: string,
    options: ChangeStreamOptions & CodecOption<K> = {},
  ): ChangeStream<ValueAt<K, string>> {
    const view = { caller: this.#caller, codecs: this.#codecs, streams: this.#streams }
    return new OpenStream(view, path, options) as ChangeStream<ValueAt<K, string>>
  }

  /**
   * Lists a node's retained changes, newest first, with their values and who made them. The node need not exist any more.
   * @throws ZooKeeperError `NoAuth` without a verified login; `Unimplemented` on Apache ZooKeeper; `CursorInvalid`, `CursorExpired` or `CursorForeign` for the option `before`
   */
  history<P extends string, K extends ClientCodec = C>(
    path: P,
    options: HistoryOptions & CodecOption<K> = {},
  ): Promise<NodeHistory<ValueAt<K, P>>> {
    return (
      this.#refusal(optionsOf.history, options, 'history') ??
      readHistory(this.#caller, this.#codecs, path, options)
    )
  }

  /** Reads the ensemble's membership from `/zookeeper/config`. */
  getConfig(options: WatchOptions = {}): Promise<Membership> {
    return (
      this.#refusal(optionsOf.watchedRead, options, 'getConfig') ??
      readMembership(this.#caller, this.#watchCalls, options)
    )
  }

  /**
   * Changes the ensemble's membership, either incrementally (`joining`, `leaving`) or as a whole (`members`).
   * @returns the new membership
   * @throws ZooKeeperError `ReconfigDisabled`; `NoAuth`; `BadVersion`; `NewConfigNoQuorum`; `ReconfigInProgress`; `BadArguments`
   */
  reconfig(options: ReconfigOptions): Promise<Membership> {
    return (
      this.#refusal(optionsOf.reconfig, options, 'reconfig') ?? reconfigure(this.#caller, options)
    )
  }

  get #session(): Session {
    return this.#caller.shared.session
  }

  /** A rejected promise if the options are invalid. */
  #refusal<O>(
    table: OptionTable<O>,
    options: NoInfer<O>,
    call: string,
  ): Promise<never> | undefined {
    const problem = table.problemOf(options, call, this.#world)
    return problem && Promise.reject(problem)
  }

  #renewalPolicy({ onExpired, session }: ZooKeeperOptions<C>): RenewalPolicy {
    // The client does not know the ephemeral nodes of a session that it takes over.
    if (typeof onExpired !== 'function') return onExpired ?? (session ? 'end' : 'default')
    const rebuild: Rebuild = (renewal) => onExpired(this, renewal)
    return this.#world.bindContext?.(rebuild) ?? rebuild
  }
}
