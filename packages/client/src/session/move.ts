/**
 * Moves a session from an idle connection to another server, while the old connection stays open. No call is sent meanwhile.
 *
 *     pausing ⇄ dialing ⇄ cutting
 *
 * 1. The events of both connections are withheld until the move ends, so the client has seen nothing that the new server lacks.
 * 2. The cut is the zxid at which the new server has restored the last watch. The new connection has every event after it. The old one
 *    has every event up to it once it has answered a ping with that zxid or a later one. Joined at the cut, they have each event once.
 * 3. Without a cut, only the new connection's events count, as after a reconnection, and the move ends with a gap.
 * 4. The session stays on the old connection only if no other server is known to have accepted it.
 * 5. A move ends within a third of the session timeout, so that an ordinary reconnection can still follow.
 */
import type { WatcherEvent } from '@quorate/protocol/client/client-records'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Connection } from '../connection/connection.ts'
import { describeServer, type ServerAddress } from '../world.ts'
import { Dial, type DialListener, type DialParts } from './dial.ts'

export interface MoveOwner {
  isClosing(): boolean
  /** Sends the credentials and the watches. */
  restore(connection: Connection): void
  notified(event: WatcherEvent, zxid: Zxid | undefined): void
  /** {@link Move.dueAtMs} or the session timeout has changed. */
  rescheduled(): void
  /** The session continues on this dial, which may be the old one. @param hasGap whether persistent watches may have missed events */
  ended(dial: Dial, connection: Connection, hasGap: boolean): void
  /** No server has taken the session over, and the old connection is closed. */
  failed(cause: Error): void
}

interface Withheld {
  readonly event: WatcherEvent
  readonly zxid: Zxid | undefined
}

/** What one of the two connections has reported during the move. */
class Reports {
  /** The events that arrived while the watches were being restored. */
  readonly catchUp: Withheld[] = []
  readonly events: Withheld[] = []
  /** The zxid of the latest reply. On the new connection, that is the cut. */
  zxid: Zxid = 0
}

type Stage =
  | { readonly type: 'pausing' | 'ended' }
  | { readonly type: 'dialing'; readonly dial: Dial }
  | { readonly type: 'cutting'; readonly dial: Dial; readonly connection: Connection }

/** The pauses after each round in which all other servers have refused. Together they outlast an election. */
const pausesMs = [25, 50, 100, 200, 400]
/** The pause between two pings to an old server that is behind the cut. */
const cutPollMs = 5
/** A move that would withhold more events of one connection is given up. */
const withheldMax = 100_000

export class Move {
  /** The old connection's dial. */
  readonly from: Dial
  readonly #parts: DialParts
  readonly #owner: MoveOwner
  readonly #oldConnection: Connection
  readonly #oldTimeoutMs: number
  readonly #endMs: number
  readonly #old = new Reports()
  #new = new Reports()
  #stage: Stage = { type: 'pausing' }
  /** The next dial goes to any server but this one. */
  #avoided: ServerAddress
  #untilMs = 0
  #failureCount = 0
  #lastCause: unknown
  #isClaimedElsewhere = false
  /** If so, each server is tried only once, because servers limit the rate of failed logins. */
  #hasLoginFailed = false

  constructor(parts: DialParts, from: Dial, connection: Connection, owner: MoveOwner) {
    this.from = from
    this.#avoided = from.server
    // A read-only server would change the state that the application sees.
    this.#parts = { ...parts, options: { ...parts.options, acceptsReadOnly: false } }
    this.#owner = owner
    this.#oldConnection = connection
    this.#oldTimeoutMs = parts.times.timeoutMs
    this.#endMs = this.#nowMs + parts.times.moveMs
  }

  /** When {@link tick} has something to do. */
  get dueAtMs(): number {
    const stage = this.#stage
    const advancingUntilMs = stage.type === 'dialing' ? stage.dial.advancingUntilMs : 0
    return Math.min(Math.max(this.#untilMs, advancingUntilMs), this.#endMs)
  }

  start(): void {
    this.from.listener = {
      notified: (event, zxid) => void this.#old.events.push({ event, zxid }),
      answered: (zxid) => void (this.#old.zxid = zxid),
      // The old connection is already established, and takes no more calls.
      granted() {},
      established() {},
      sessionRefused() {},
      loginFailed() {},
      confirmed() {},
      capacityFreed() {},
      inputHandled: () => this.#advance(),
      closed: () => this.#advance(),
    }
    // See invariant 1. The streams ask again when the move has ended.
    this.#oldConnection.pushes.interrupt()
    // This renews the session, so that it has the whole timeout left when the move begins.
    this.#oldConnection.sendPing()
    this.#dial()
  }

  tick(): void {
    const stage = this.#stage
    if (stage.type === 'ended') return
    const isOver = this.#nowMs >= this.#endMs
    if (this.#nowMs < this.dueAtMs) this.#owner.rescheduled()
    else if (stage.type === 'dialing') stage.dial.timeOut()
    else if (stage.type === 'cutting' && isOver) this.#finish(stage.dial, stage.connection, false)
    else if (stage.type === 'cutting') {
      codeProbe('client.move-waits-for-cut')
      this.#oldConnection.sendPing()
      this.#enter(stage, Infinity)
    } else if (isOver) this.#giveUp()
    else this.#dial()
  }

  /** Closes both connections without notifying the owner. */
  cancel(): void {
    this.#closeNew()
    this.from.close()
  }

  get #nowMs(): number {
    return this.#parts.world.clock.nowMs()
  }

  /** A closing session stays despite a final request, because it has only its last requests to send. */
  get #canStay(): boolean {
    if (this.from.isClosed || this.#isClaimedElsewhere) return false
    return this.from.moveRequest?.isFinal !== true || this.#owner.isClosing()
  }

  #enter(stage: Stage, forMs: number): void {
    if (isSimulated()) assertInvariant(forMs >= 0, 'each stage of a move has a time limit')
    this.#stage = stage
    this.#untilMs = this.#nowMs + forMs
    this.#owner.rescheduled()
  }

  #dial(): void {
    const { start, times } = this.#parts
    const reports = new Reports()
    const listener: DialListener = {
      granted: () => this.#owner.rescheduled(),
      established: (connection) => {
        this.#owner.restore(connection)
        this.#advance()
      },
      // The session is local to the old server, or has ended. No other server will answer differently.
      sessionRefused: () => this.#giveUp(),
      notified: (event, zxid) => {
        const withheld = dial.connection?.isCatchingUp ? reports.catchUp : reports.events
        withheld.push({ event, zxid })
      },
      answered: (zxid) => void (reports.zxid = zxid),
      loginFailed: () => void (this.#hasLoginFailed = true),
      // The session sends its calls here only once it has moved, and has replaced this listener.
      confirmed() {},
      capacityFreed() {},
      inputHandled: () => this.#advance(),
      closed: (cause) => this.#dialFailed(cause),
    }
    const server = start.servers.nextOtherThan(this.#avoided)
    // The old server may serve again before the only other one does, so the two take turns once the old connection is closed.
    if (this.from.isClosed && start.servers.size === 2) this.#avoided = server
    const dial: Dial = new Dial(this.#parts, server, listener)
    this.#new = reports
    this.#enter({ type: 'dialing', dial }, times.moveMs / 2)
  }

  /** Takes the next step that the input of the two connections allows. */
  #advance(): void {
    const stage = this.#stage
    if (stage.type === 'ended') return
    if (Math.max(this.#old.events.length, this.#new.events.length) > withheldMax)
      return this.#giveUp()
    if (!('dial' in stage) || !stage.dial.isEstablished) return
    const { dial } = stage
    const connection = dial.connection!
    if (!connection.isRestored) return
    if (!connection.hasRestoredWatches) this.#finish(dial, connection, true)
    else if (!this.#canCut(connection)) this.#finish(dial, connection, false)
    else if (this.#old.zxid >= this.#new.zxid) this.#finish(dial, connection, true)
    else if (this.from.isClosed) this.#finish(dial, connection, false)
    else if (stage.type === 'dialing') this.#enter({ type: 'cutting', dial, connection }, 0)
    else if (this.#untilMs === Infinity && !this.#oldConnection.isPinging)
      this.#enter(stage, cutPollMs)
  }

  /** If the timeout has changed, a ping on the old connection would make an Apache ZooKeeper leader adopt the old one again. */
  #canCut(connection: Connection): boolean {
    const isSameTimeout = this.#parts.times.timeoutMs === this.#oldTimeoutMs
    return isSameTimeout && connection.ordersEvents && this.#oldConnection.ordersEvents
  }

  #dialFailed(cause: unknown): void {
    this.#closeNew()
    this.#lastCause = cause
    const otherCount = this.#parts.start.servers.countOtherThan(this.from.server)
    const roundCount = ++this.#failureCount / Math.max(1, otherCount)
    // The only address may be that of a load balancer, so it is worth a second try. A session that can stay does not wait.
    const pauseCountMax =
      this.#canStay || this.#hasLoginFailed ? 0 : otherCount === 0 ? 1 : pausesMs.length
    if (this.#nowMs >= this.#endMs) this.#giveUp()
    else if (!Number.isInteger(roundCount)) this.#dial()
    else if (roundCount > pauseCountMax) this.#giveUp()
    else this.#enter({ type: 'pausing' }, pausesMs[roundCount - 1]!)
  }

  #closeNew(): void {
    const stage = this.#stage
    this.#stage = { type: 'ended' }
    if (!('dial' in stage)) return
    this.#isClaimedElsewhere ||= stage.dial.connection !== undefined
    stage.dial.close()
  }

  /** @param isCut whether the old connection has delivered every event that the new one lacks */
  #finish(dial: Dial, connection: Connection, isCut: boolean): void {
    const { seen } = this.#parts.start
    const { catchUp, events, zxid: cut } = this.#new
    if (isSimulated())
      assertInvariant(connection.isRestored, 'a move ends after its watches are restored')
    if (!isCut) codeProbe('client.move-leaves-gap')
    this.#stage = { type: 'ended' }
    this.from.close()
    const earlier = isCut ? this.#old.events.filter(({ zxid = 0 }) => zxid <= cut) : catchUp
    for (const { event, zxid } of earlier) this.#owner.notified(event, zxid)
    seen.answered(cut)
    this.#deliver(events)
    this.#owner.ended(dial, connection, !isCut)
  }

  #giveUp(): void {
    this.#closeNew()
    this.#deliver(this.#old.events)
    if (this.#canStay) {
      this.from.moveRequest = undefined
      this.#owner.ended(this.from, this.#oldConnection, false)
      return
    }
    this.from.close()
    const message = `the client had to leave ${describeServer(this.from.server)}, and no other server accepted the session in time`
    this.#owner.failed(new Error(message, { cause: this.#lastCause }))
  }

  #deliver(events: readonly Withheld[]): void {
    for (const { event, zxid } of events) {
      if (zxid !== undefined) this.#parts.start.seen.notified(zxid)
      this.#owner.notified(event, zxid)
    }
  }
}
