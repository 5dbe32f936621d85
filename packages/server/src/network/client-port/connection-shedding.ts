/**
 * Makes clients move to other servers. Sessions stay alive, except for local sessions.
 *
 * 1. Connections inside this process and connections without a session are never closed.
 * 2. A client that understands move notices gets one, and time to leave by itself. Any other connection is closed when nothing is in
 *    flight on it.
 * 3. Only a drain has a deadline. Shortly before it, the server stops reading, so that it can answer every request that it has accepted.
 * 4. Rebalancing never closes the connection of a client that got a notice, or of a session that is local or owns ephemeral nodes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { shuffled } from '@quorate/client/connection/server-list'
import { drainTimeoutMsDefault } from '@quorate/config/keys/operation-keys'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { ServedConnection } from './client-port.ts'
import type { SocketLink } from './socket-link.ts'

type Link = SocketLink<ServedConnection>

/** The part of the client port that shedding uses. */
export interface SheddingPort {
  isDraining: boolean
  links(): Iterable<Link>
}

export interface SheddingHost {
  /** See {@link ConnectionShedding.timeoutMs}. */
  readonly timeoutMs: number | undefined
  /** Runs an event of the replica or the gateway. */
  enter(event: () => void): void
  /** Whether this server is a member of an ensemble, and is not in read-only mode. */
  isInEnsemble(): boolean
  /** Also true if that is unknown. */
  ownsEphemerals(id: SessionId): boolean | Promise<boolean>
}

/** A server accepts clients again when every cause has ended. */
export type DrainCause = 'leave' | 'maintenance'

export interface DrainOptions {
  /** The time over which the clients are moved. Default: 10 ms per connection, at most half the timeout. */
  readonly durationMs?: number | undefined
  /** The time after which every connection is closed. Default: `quorate.drainTimeout`. */
  readonly timeoutMs?: number
  /** If false, no client gets a notice, and the server stops reading at once. Default true. */
  readonly hasOtherServers?: boolean
  /** Default: `leave`. */
  readonly cause?: DrainCause
}

const pollMs = 10
const drainStepMs = 100
const drainMsPerConnection = 10
/** The time that a client has to leave after its notice. Its connection is idle meanwhile. */
const noticeGraceMs = 3_000
/** The last part of a drain, in which nothing is read. A client has as long to read its last replies. */
const answeringMsMax = 1_000
/** Rebalancing gives up on a connection that is never idle. */
const rebalanceMsMax = 5_000

export class ConnectionShedding {
  /** Connections that were closed or have left on request since the server started. */
  shedCount = 0
  /** The limit for a drain: `quorate.drainTimeout`. */
  timeoutMs: number
  readonly #port: SheddingPort
  readonly #host: SheddingHost
  readonly #causes = new Set<DrainCause>()
  readonly #moving = new Set<Link>()
  #poll: Promise<void> | undefined

  constructor(port: SheddingPort, host: SheddingHost) {
    this.#port = port
    this.#host = host
    this.timeoutMs = host.timeoutMs ?? drainTimeoutMsDefault
  }

  /** Whether the server refuses new clients because it is about to leave or stop. */
  get isDraining(): boolean {
    return this.#port.isDraining
  }

  /** The number of network connections that have a session. */
  get clientCount(): number {
    return this.#clients().length
  }

  /**
   * Closes `percentage` percent of the connections at once, rounded to the nearest whole number, chosen at random.
   * @returns the number closed
   */
  shedPercentage(percentage: number): number {
    const clients = shuffled(this.#clients(), { next: Math.random })
    const chosen = clients.slice(0, Math.round((clients.length * percentage) / 100))
    for (const link of chosen) link.close()
    this.shedCount += chosen.length
    return chosen.length
  }

  /**
   * Begins to move up to `count` clients, chosen at random, first among those that understand notices. If one stays, another takes its
   * place.
   * @returns the number of moves that have begun
   */
  move(count: number): number {
    const movable = shuffled(this.#clients(), { next: Math.random }).filter(
      (link) => link.connection!.session?.isLocal !== true && !this.#moving.has(link),
    )
    // The last is taken first.
    movable.sort((a, b) => Number(a.connection!.canMove) - Number(b.connection!.canMove))
    const untilMs = performance.now() + 2 * rebalanceMsMax
    const moveOne = async (): Promise<void> => {
      while (!this.isDraining && performance.now() < untilMs) {
        const link = movable.pop()
        if (link === undefined) return
        if (link.isClosing || this.#moving.has(link)) continue
        if (await this.#track(link, () => this.#rebalance(link))) return
      }
    }
    const begunCount = Math.min(count, movable.length)
    for (let i = 0; i < begunCount; i++) void moveOne()
    return begunCount
  }

  /** Refuses new clients until {@link resume}. Four-letter words are still answered. */
  refuseClients(cause: DrainCause): void {
    this.#causes.add(cause)
    this.#port.isDraining = true
  }

  /** Refuses new clients, and moves the others away at an even pace. Resolves when no client is left, or after {@link resume}. */
  async drain(options: DrainOptions = {}): Promise<void> {
    const { cause = 'leave', timeoutMs = this.timeoutMs, hasOtherServers = true } = options
    const total = this.clientCount
    const { durationMs = Math.min(timeoutMs / 2, total * drainMsPerConnection) } = options
    const startMs = performance.now()
    const deadlineMs = startMs + timeoutMs
    const answeringMs = hasOtherServers ? Math.min(answeringMsMax, timeoutMs / 4) : timeoutMs
    const readsUntilMs = deadlineMs - answeringMs
    const terms = { cause, hasOtherServers, readsUntilMs, deadlineMs }
    for (this.refuseClients(cause); this.#causes.has(cause); await this.#nextPoll()) {
      const waiting = this.#clients().filter((link) => !this.#moving.has(link))
      const dueShare = (performance.now() - startMs + drainStepMs) / Math.max(1, durationMs)
      const keptCount = Math.max(0, Math.round(total * (1 - dueShare)))
      for (const link of waiting.slice(keptCount))
        void this.#track(link, () => this.#evict(link, terms))
      if (this.clientCount === 0) return
    }
  }

  /** Ends a drain and accepts clients again. */
  resume(cause: DrainCause = 'leave'): void {
    this.#causes.delete(cause)
    this.#port.isDraining = this.#causes.size > 0
  }

  #clients(): Link[] {
    return [...this.#port.links()].filter(
      (link) => link.isCounted && !link.isClosing && (link.connection?.sessionId ?? 0n) !== 0n,
    )
  }

  /** @returns whether the connection has ended */
  async #track(link: Link, move: () => Promise<void>): Promise<boolean> {
    this.#moving.add(link)
    await move()
    this.#moving.delete(link)
    if (link.isClosing) this.shedCount++
    return link.isClosing
  }

  async #evict(
    link: Link,
    terms: Required<Pick<DrainOptions, 'cause' | 'hasOtherServers'>> &
      Readonly<Record<'readsUntilMs' | 'deadlineMs', number>>,
  ): Promise<void> {
    const graceEndMs = terms.hasOtherServers ? this.#notify(link, { isFinal: true }) : 0
    while (!link.isClosing && (this.#causes.has(terms.cause) || link.discardsInput)) {
      const nowMs = performance.now()
      if (nowMs >= terms.readsUntilMs) link.discardsInput = true
      const isDue = nowMs >= graceEndMs || link.discardsInput
      const isUnread = link.queuedBytes > 0 && nowMs >= terms.readsUntilMs + answeringMsMax
      if ((isDue && link.connection!.isIdle) || isUnread || nowMs >= terms.deadlineMs)
        return this.#close(link)
      await this.#nextPoll()
    }
  }

  async #rebalance(link: Link): Promise<void> {
    const connection = link.connection!
    const graceEndMs = this.#notify(link, { isFinal: false })
    const isOpen = (): boolean => !link.isClosing && !this.isDraining
    while (isOpen() && performance.now() < graceEndMs) await this.#nextPoll()
    if (graceEndMs > 0) return
    for (const untilMs = performance.now() + rebalanceMsMax; isOpen(); await this.#nextPoll()) {
      const { receivedCount, isIdle } = connection
      if (isIdle && (await this.#host.ownsEphemerals(connection.sessionId))) return
      // A request that has arrived since may have created an ephemeral node.
      const hasStayedIdle =
        isIdle && connection.isIdle && connection.receivedCount === receivedCount
      if (hasStayedIdle && isOpen()) return this.#close(link)
      if (performance.now() >= untilMs) return
    }
  }

  /** @returns the time until which the client may leave by itself; 0 if it got no notice */
  #notify(link: Link, notice: { readonly isFinal: boolean }): number {
    const connection = link.connection!
    if (!connection.canMove || !this.#host.isInEnsemble()) return 0
    this.#host.enter(() => connection.askToMove(notice))
    return performance.now() + noticeGraceMs
  }

  #close(link: Link): void {
    this.#host.enter(() => link.connection!.close())
    // The server may have stopped, and then runs no events.
    link.close()
  }

  /** All moves share one timer. Polling keeps this class off the path of requests. */
  #nextPoll(): Promise<void> {
    return (this.#poll ??= delay(pollMs).then(() => (this.#poll = undefined)))
  }
}
