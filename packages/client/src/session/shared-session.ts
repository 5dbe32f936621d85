/**
 * One session and what all its views share: the watches, the streams and the state events. This class replaces a lost session with a new
 * one, as the {@link RenewalPolicy} allows.
 *
 * Each view receives a watch event once, with the path relative to its chroot, and passes it to the listeners that waited for it.
 */
import type { WatcherEvent } from '@quorate/protocol/client/client-records'
import type { WatcherType } from '@quorate/protocol/client/watch-event'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { CallOptions } from '../calls/call.ts'
import { CallBudget } from '../calls/call-budget.ts'
import { type ChangeListener, type ChangeType, changeType } from '../watches/change.ts'
import { XidSequence } from '../connection/xid-sequence.ts'
import { defer, Emitter } from '../emitter.ts'
import { type DataLoss, DataLossCheck } from './data-loss-check.ts'
import { LossAlarm } from './loss-alarm.ts'
import { PlainEphemerals } from './plain-ephemerals.ts'
import { Pin, type RemainsOwner, SessionRemains } from './session-remains.ts'
import { SideSessions } from './side-sessions.ts'
import type { NodePath } from '../calls/operations.ts'
import { KeptEphemerals } from './kept-ephemerals.ts'
import { giveUpLastWrites, settleLastWrites } from '../calls/last-writes.ts'
import { OpenCalls } from '../calls/open-calls.ts'
import { Pauses } from '../connection/pauses.ts'
import { rebuilt, renew, type RenewalPolicy, type SessionRenewal } from './renewal.ts'
import { SeenZxids } from './seen-zxids.ts'
import { ServerList } from '../connection/server-list.ts'
import { Session } from './session.ts'
import type { SessionOptions, SessionStart } from './session-options.ts'
import type { SessionIdentity, StateChange } from './session-state.ts'
import type { LastWrites } from '../calls/unresolved-writes.ts'
import { WatchRegistry } from '../watches/watch-registry.ts'
import type { Alarm, ServerAddress, World } from '../world.ts'
import { messageOf, ZooKeeperError } from '../zookeeper-error.ts'

/** A client or chroot view that receives watch events. The events have server paths, which include the chroot. */
export interface WatchingView {
  changed(
    type: ChangeType,
    serverPath: string,
    zxid: Zxid | undefined,
    listeners: readonly ChangeListener[],
  ): void
}

/** A listener and the view that it belongs to. */
export interface Watcher {
  readonly view: WatchingView
  readonly listener: ChangeListener
  /** Whether the listener feeds a {@link Follower}, which is told of gaps. */
  readonly isFollower?: boolean
  /** Whether a stream, a promise or a recipe owns the watch, so that `removeWatches` leaves it. */
  readonly isOwned?: boolean
  /** Set if `listener` is bound to the context of one call: the watcher that all calls with that function share. */
  readonly unbound?: Watcher
}

/** A consumer that waits for changes, such as a watch stream. */
export interface Follower {
  /** Called when persistent watches may have missed changes, such as after a reconnection. */
  pushGap(): void
  /** Called when no more changes will come, because of the error or because the client was closed. */
  finish(error?: ZooKeeperError): void
}

export interface SharedEvents {
  readonly state: StateChange
  readonly unreachable: ZooKeeperError
  readonly renewed: SessionRenewal
}

const unreachableAfterMs = 2_000

export class SharedSession {
  readonly world: World
  readonly servers: ServerList
  readonly watches: WatchRegistry<Watcher> = new WatchRegistry<Watcher>((it) => it.unbound ?? it)
  readonly followers: Set<Follower> = new Set<Follower>()
  readonly events: Emitter<SharedEvents> = new Emitter()
  readonly kept: KeptEphemerals = new KeptEphemerals((node) => this.pin(node))
  readonly plain: PlainEphemerals = new PlainEphemerals()
  readonly lossAlarm: LossAlarm
  readonly openCalls: OpenCalls = new OpenCalls()
  readonly pauses: Pauses
  readonly streamIds: XidSequence = new XidSequence()
  /** Servers before 3.5 do not support `removeWatches`, and close the connection of a client that sends it. */
  canRemoveWatches = true
  readonly #xids: XidSequence
  readonly #closeListeners = new Set<() => void>()
  readonly #options: SessionOptions
  readonly #renewal: RenewalPolicy
  readonly #sides: SideSessions
  readonly #dataLossCheck: DataLossCheck
  #session: Session
  /** Collects the pins of the current session. */
  #remains!: SessionRemains
  /** Resolved, and replaced, at each change of the state. */
  #stateChange = Promise.withResolvers<void>()
  /** Whether a session has expired without being replaced. */
  #isOver = false
  /** Whether the client is closing: open calls may finish, and new ones are rejected. */
  #isClosing = false
  /** Whether the client has stopped waiting for open calls. */
  #isLeaving = false
  #wasConnected = false
  /** Fires if the first connection takes too long. */
  #unreachableTimer: Alarm | undefined
  #hasReportedUnreachable = false
  /** The codes of the failed logins that were reported since the last connection. */
  readonly #reportedLoginCodes = new Set<string>()
  #isRenewing = false
  #connecting: PromiseWithResolvers<boolean> | undefined
  #rebuilding: Promise<void> = Promise.resolve()
  /** The session in which the application's `onExpired` function is running. */
  #hookedSession: Session | undefined
  /** The writes of lost sessions whose outcomes are being queried. */
  readonly #lastWrites: Set<LastWrites> = new Set<LastWrites>()
  /** An extra session that asks whether a lost session's unanswered writes were applied. Used only if renewal is disabled. */
  #querySession: Session | undefined

  constructor(
    options: SessionOptions,
    servers: readonly ServerAddress[],
    world: World,
    renewal: RenewalPolicy,
  ) {
    this.world = world
    this.pauses = new Pauses(world.clock)
    this.servers = new ServerList(servers, world.random)
    this.#xids = XidSequence.ofClient(options.identity !== undefined, world.random)
    this.#options = options
    this.#renewal = renewal
    this.lossAlarm = new LossAlarm(world.clock)
    this.#sides = new SideSessions({
      options,
      world,
      servers: this.servers,
      xids: this.#xids,
      current: () => this.#session,
      loginFailed: (error) => this.#reportLoginFailure(error),
    })
    this.#dataLossCheck = new DataLossCheck({
      clock: world.clock,
      probe: (server) => this.#sides.probe(server),
      seenZxid: () => this.#session.seen.last,
      dataLost: (evidence) => this.#dataLost(evidence),
    })
    this.#session = this.#start(options, {
      credentials: [],
      seen: new SeenZxids(),
      isRenewal: false,
    })
  }

  /** The current session. With renewal, it is replaced as soon as it is lost. */
  get session(): Session {
    return this.#session
  }

  /** Whether a lost session is replaced. */
  get isRenewed(): boolean {
    if (this.#renewal === 'end' || this.#isClosing || this.#isOver) return false
    return this.#renewal !== 'default' || this.plain.isEmpty
  }

  /** Whether there is a session, or a lost one is being replaced. */
  get hasSession(): boolean {
    return this.#session.identity !== undefined || this.#isRenewing
  }

  /** Whether the client is closing and waits for the calls that have already begun. */
  get isFinishing(): boolean {
    return this.#isClosing && !this.#isLeaving
  }

  /** Keeps the current session from being closed after the client has given it up. */
  pin(node: NodePath): Pin {
    return new Pin(node, () => this.#remains)
  }

  /** Calls the listener as soon as the client begins to close, before any server can know. @returns a function that removes it */
  onClosing(listener: () => void): () => void {
    if (this.#isClosing) listener()
    else this.#closeListeners.add(listener)
    return () => this.#closeListeners.delete(listener)
  }

  /** Lets the open calls finish, and ends the session. */
  async close(options: CallOptions): Promise<void> {
    this.lossAlarm.noticed()
    const budget = new CallBudget(this.world.clock, options)
    this.#beginClosing()
    if (!this.openCalls.isEmpty) await this.#finishCalls(options)
    await this.#leave(budget.limits)
  }

  /** @see Session.handOver */
  async handOver(options: CallOptions): Promise<SessionIdentity | undefined> {
    const budget = new CallBudget(this.world.clock, options)
    this.#beginClosing()
    if (!this.openCalls.isEmpty) await this.#finishCalls(options)
    this.#isLeaving = true
    const identity = await this.#session.handOver(budget.limits)
    await this.#leave(budget.limits)
    return identity
  }

  #beginClosing(): void {
    if (this.#isClosing) return
    this.#isClosing = true
    for (const listener of this.#closeListeners) listener()
    this.#session.leases.end()
  }

  /**
   * Resolves when no call is open, at the deadline, or when the signal aborts. Without a deadline it waits for up to the session timeout,
   * or a third of that while disconnected.
   */
  async #finishCalls(options: CallOptions): Promise<void> {
    if (options.deadlineMs === 0) return
    const { clock } = this.world
    const { timeoutMs, state } = this.#session
    const finished = Promise.withResolvers<void>()
    void this.openCalls.settled().then(finished.resolve)
    let alarm: Alarm | undefined
    const stateChanged = (change: StateChange): void => {
      if (change.state === 'connected' || options.deadlineMs !== undefined) {
        alarm?.cancel()
        alarm = undefined
      } else alarm ??= clock.wakeAfter(timeoutMs / 3, finished.resolve)
    }
    stateChanged({ state })
    const stopListening = this.events.on('state', stateChanged)
    const budget = new CallBudget(clock, {
      ...options,
      deadlineMs: options.deadlineMs ?? timeoutMs,
    })
    await budget.join(finished.promise, { op: 'close', path: '/' }).catch(() => {})
    stopListening()
    alarm?.cancel()
  }

  async #leave(options: CallOptions, cause?: unknown): Promise<void> {
    this.#beginClosing()
    this.#isLeaving = true
    await Promise.all([this.#session.close(options, cause), this.#sides.close(options)])
    for (const last of this.#lastWrites) giveUpLastWrites(last)
    this.pauses.end()
  }

  /** Removes and notifies the listeners that `removeWatches` names. */
  forgetWatches(serverPath: string, type: WatcherType): void {
    for (const [removed, watchers] of this.watches.remove(serverPath, type, (it) => !it.isOwned))
      notifyViews(removed, serverPath, undefined, watchers)
  }

  #start(
    options: SessionOptions,
    before: Pick<SessionStart, 'credentials' | 'seen' | 'isRenewal'>,
  ): Session {
    const { servers, openCalls } = this
    const remains = (this.#remains = new SessionRemains(this.#remainsOwner()))
    const start = { ...before, servers, openCalls, xids: this.#xids }
    const session: Session = new Session(options, start, this.world, this.watches, {
      stateChanged: (change) => this.#stateChanged(change),
      loginFailed: (error) => this.#reportLoginFailure(error),
      turnedAway: (server) => {
        if (this.isRenewed) this.#dataLossCheck.turnedAway(server)
      },
      // Deferred, so that the session loss is reported before another session is created to query the outcomes of these writes.
      leftWrites: (last) => defer(() => void this.#settle(last, remains)),
      // If `onExpired` is still running, let its reads fail. Otherwise it would continue in the next session, which calls it again.
      successor: () =>
        session === this.#session || session === this.#hookedSession ? undefined : this.#session,
      canReportGap: () => [...this.watches.persistentListeners()].every((it) => it.isFollower),
      reportGap: () => this.#pushGaps(),
      notified: (event, zxid) => this.#notified(event, zxid),
    })
    return session
  }

  async #settle(last: LastWrites, remains: SessionRemains): Promise<void> {
    if (this.#isLeaving) return giveUpLastWrites(last)
    if (!this.isRenewed) this.#querySession = this.#sides.open()
    this.#lastWrites.add(last)
    await settleLastWrites(last, {
      session: () => this.#sessionForQueries(),
      remains: remains.id === undefined ? undefined : remains,
      serverCount: () => this.servers.size,
      clock: this.world.clock,
      pauses: this.pauses,
    })
    this.#lastWrites.delete(last)
    await this.#querySession?.close()
  }

  #sessionForQueries(): Session {
    if (this.#querySession?.state === 'expired' && !this.#isLeaving)
      this.#querySession = this.#sides.open()
    return this.#querySession ?? this.#session
  }

  #notified(event: WatcherEvent, zxid: Zxid | undefined): void {
    const type = changeType(event.type)
    const watchers = this.watches.fire(event.type, event.path)
    if (type !== undefined) notifyViews(type, event.path, zxid, watchers)
  }

  #pushGaps(): void {
    for (const follower of this.followers) defer(() => follower.pushGap())
  }

  #stateChanged(change: StateChange): void {
    this.events.emit('state', change)
    this.world.tracer?.stateChanged({ ...change, sessionId: this.#session.identity?.id })
    this.#unreachableTimer?.cancel()
    this.#stateChange.resolve()
    this.#stateChange = Promise.withResolvers<void>()
    switch (change.state) {
      case 'connecting':
        if (!this.#wasConnected && !this.#hasReportedUnreachable)
          this.#unreachableTimer = this.world.clock.wakeAfter(unreachableAfterMs, () =>
            this.#reportUnreachable(),
          )
        return
      case 'connected':
        if (this.#wasConnected) this.#pushGaps()
        this.#wasConnected = true
        this.#dataLossCheck.connected()
        this.openCalls.answerCount++
        this.#reportedLoginCodes.clear()
        this.#connecting?.resolve(true)
        return
      case 'idle':
        // A new client dials again at its next call. One that had a session keeps dialling, to restore its nodes and watches.
        if (this.#wasConnected || this.#isRenewing) defer(() => this.#session.open())
        return
      case 'expired':
        this.#connecting?.resolve(false)
        if (this.isRenewed) this.#renew(change.cause)
        else this.#stayExpired(change.cause)
        return
      case 'closed':
        this.#connecting?.resolve(false)
        // A client that has closed itself has a cause.
        this.#endFollowers(
          change.cause === undefined
            ? undefined
            : new ZooKeeperError('Closed', { cause: change.cause }),
        )
        return
      default:
    }
  }

  /** Warns early, and once, because a wrong address looks like a slow server until the calls time out. */
  #reportUnreachable(): void {
    this.#hasReportedUnreachable = true
    const cause = this.#session.whyNoServer()
    const why = cause instanceof Error ? messageOf(cause) : String(cause)
    const error = new ZooKeeperError('ConnectionLoss', {
      message: `No ZooKeeper server was reached within ${unreachableAfterMs / 1000} s. The client keeps trying. Cause: ${why}.`,
      cause,
    })
    this.#warn(error)
  }

  #reportLoginFailure(cause: ZooKeeperError): void {
    const { code } = cause
    if (this.#reportedLoginCodes.has(code)) return
    this.#reportedLoginCodes.add(code)
    const why =
      code === 'ThrottledOp'
        ? 'The server is limiting logins. Look for clients at this address that use a wrong password.'
        : cause.message.slice(`${code}: `.length)
    const message = `The client cannot log in again. It keeps trying, and gives up its session if that takes too long. ${why}`
    this.#warn(new ZooKeeperError(code, { message, cause }))
  }

  #warn(error: ZooKeeperError): void {
    if (this.events.isHeard('unreachable')) this.events.emit('unreachable', error)
    else this.world.warn?.(error)
  }

  #stayExpired(cause: unknown): void {
    this.#isOver = true
    this.#endFollowers(new ZooKeeperError('SessionExpired', { cause }))
    const path = this.plain.example
    if (this.#renewal !== 'default' || path === undefined) return
    this.lossAlarm.arm(cause)
    this.lossAlarm.nodeLost(path)
  }

  #dataLost(cause: DataLoss): void {
    if (!this.isRenewed) return
    const message = `The client has closed itself, because ${cause.message}.`
    this.world.warn?.(new ZooKeeperError('Closed', { message, cause }))
    this.lossAlarm.arm(cause)
    const path = this.kept.example
    if (path !== undefined) this.lossAlarm.nodeLost(path)
    void this.#leave({}, cause)
  }

  #remainsOwner(): RemainsOwner {
    return {
      world: this.world,
      pauses: this.pauses,
      current: () => this.#session,
      resume: (identity) => this.#sides.open(identity),
      connected: async () => {
        while (!this.#isLeaving && !this.#isOver) {
          if (this.#session.state === 'connected') return true
          await this.#stateChange.promise
        }
        return false
      },
    }
  }

  /** Runs synchronously while the lost session ends, so that all later calls go to the new one. */
  #renew(cause: unknown): void {
    const { identity, credentials, seen } = this.#session
    if (identity === undefined) return
    if (isSimulated()) {
      assertInvariant(this.#session.state === 'expired', 'only a lost session is replaced')
      assertInvariant(!this.#isLeaving, 'a closed client starts no session')
    }
    codeProbe('client.session-is-renewed')
    this.#leaveRemains(identity, cause)
    const before = { credentials, seen, isRenewal: true }
    const session = this.#start({ ...this.#options, identity: undefined }, before)
    this.#session = session
    this.#isRenewing = true
    this.#connecting = Promise.withResolvers<boolean>()
    const renewed = renew({
      lost: { id: identity.id, cause },
      session,
      connected: this.#connecting.promise,
      kept: this.kept,
      world: this.world,
      pauses: this.pauses,
    })
    this.#rebuilding = this.#finishRenewal(this.#rebuilding, renewed, session)
  }

  #leaveRemains(identity: SessionIdentity, cause: unknown): void {
    const path = this.plain.example
    // The client cannot know when the work under a plain ephemeral node has stopped, so this pin is never released.
    if (path !== undefined) this.pin({ server: path, client: path })
    this.plain.clear()
    this.#remains.abandoned(identity, cause)
  }

  /** Runs one `onExpired` call at a time. The previous call ends when it notices that its session is over. */
  async #finishRenewal(
    before: Promise<void>,
    renewed: Promise<SessionRenewal | undefined>,
    session: Session,
  ): Promise<void> {
    const renewal = await renewed
    await before
    if (renewal === undefined || session !== this.#session) return
    this.#isRenewing = false
    try {
      const hook = (): Promise<void> => this.#runHook(renewal, session)
      await rebuilt(hook, { session, world: this.world, pauses: this.pauses })
      if (session === this.#session && this.isRenewed) this.events.emit('renewed', renewal)
    } catch (error) {
      // Close a half-rebuilt client, because its ephemeral nodes would signal that it is healthy. If the client is already closing, the
      // hook's failure is expected, and the other calls must be allowed to finish.
      if (session === this.#session && !this.#isClosing) await this.#leave({}, error)
    }
  }

  async #runHook(renewal: SessionRenewal, session: Session): Promise<void> {
    if (isSimulated())
      assertInvariant(this.#hookedSession === undefined, 'one onExpired call runs at a time')
    this.#hookedSession = session
    try {
      if (typeof this.#renewal === 'function') await this.#renewal(renewal)
    } finally {
      this.#hookedSession = undefined
    }
  }

  #endFollowers(error?: ZooKeeperError): void {
    for (const follower of this.followers) defer(() => follower.finish(error))
    this.followers.clear()
    defer(() => this.pauses.end())
  }
}

function notifyViews(
  type: ChangeType,
  serverPath: string,
  zxid: Zxid | undefined,
  watchers: Iterable<Watcher>,
): void {
  const listenersByView = new Map<WatchingView, ChangeListener[]>()
  for (const { view, listener } of watchers) {
    const listeners = listenersByView.get(view)
    if (listeners === undefined) listenersByView.set(view, [listener])
    else listeners.push(listener)
  }
  for (const [view, listeners] of listenersByView) view.changed(type, serverPath, zxid, listeners)
}
