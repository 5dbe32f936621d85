/**
 * Makes a client see a disconnect before its session can expire (ADR 54). A stock client sends something every third of its timeout, and
 * disconnects two thirds after the last byte that it received. So each byte promises that the session lasts for another two thirds.
 *
 * 1. Activity is confirmed when a leader has heard of it, and a quorum has followed that leader since.
 * 2. Output is sent until a third of the timeout after the last confirmed activity. Later output waits for a confirmation.
 * 3. If a confirmation takes a third of the timeout, the connection is closed, so that the client can move in time.
 * 4. No confirmation helps a client that has stopped sending. It gets its output, but is disconnected before its timeout has passed.
 * 5. A confirmation names no session, and a leader ignores those that it has expired. So one that arrives a whole timeout after the last
 *    confirmed activity proves nothing, and the connection is closed.
 */
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { codeProbe, isSimulated } from '@quorate/protocol/platform/code-probes'
import type { ClientLink } from '../driver-port.ts'

/** A leader in an ensemble adds this to every session's timeout. It covers the delay on the client's link, and clock drift. */
export function expiryGraceMs(tickTimeMs: number): number {
  return Math.floor(tickTimeMs / 4)
}

export interface LeasedConnection {
  readonly link: ClientLink
  readonly lease: ConnectionLease
  readonly sessionTimeoutMs: number
  readonly isClosed: boolean
  readonly isInputPaused: boolean
}

export interface LeasePorts<Connection> {
  readonly clock: { readonly nowMs: number }
  readonly queuedReplyBytesMax: number
  /** Calls `run` after the input that has arrived by then. */
  after(delayMs: number, run: () => void): void
  /** Records activity of the session. @returns whether another server could expire it */
  touch(connection: Connection): boolean
  /** Whether the current term has the session's activity. */
  isInTerm(connection: Connection): boolean
  /** See `Authority.confirmTouches`. */
  confirmTouches(confirmed: (graceMs: number) => void): void
  /** The output that waited has been sent, and the link has no backlog. */
  drained(connection: Connection): void
  drop(connection: Connection, code: LogCode, reason: string): void
}

/** The state of one connection. Only `ConnectionLeases` changes it. */
export class ConnectionLease {
  /** Output may be sent until this time. There is no limit without a session. */
  untilMs: number = Infinity
  /** The session's last activity, the last for which a confirmation was requested, and the last that is confirmed. */
  heardMs: number = Infinity
  askedMs = 0
  confirmedMs = 0
  /** When its handshake began, and in which term. A confirmation in that term shows that the leader had not been deposed. */
  handshakeMs = 0
  handshakeTerm = 0
  /** When output was last sent under rule 4, until a confirmation covers that. */
  overdrawnMs: number | undefined
  withheld: Uint8Array[] | undefined
  withheldBytes = 0
  needsConfirmation = false

  /** Sends a shared body, or withholds it with the output that it follows. */
  writeShared(link: ClientLink, bytes: Uint8Array): void {
    if (this.withheld === undefined) return link.writeShared!(bytes)
    this.withheld.push(bytes)
    this.withheldBytes += bytes.length
  }

  /** Passes the withheld output to the link. Without a link, it is discarded. */
  release(link?: ClientLink): void {
    for (const bytes of this.withheld ?? [])
      if (link?.writeShared) link.writeShared(bytes)
      else link?.write(bytes, 0, bytes.length)
    this.withheld = undefined
    this.withheldBytes = 0
  }
}

/** One request for a confirmation, with the time of each connection's activity. */
type Round<Connection> = Map<Connection, number>

/** How often withheld output looks for a term. */
const retryMs = 20

export class ConnectionLeases<Connection extends LeasedConnection> {
  readonly #ports: LeasePorts<Connection>
  /** The connections with activity for the next round. */
  #active = new Set<Connection>()
  readonly #rounds = new Set<Round<Connection>>()
  #nextRoundMs = Infinity
  /** No later leader had started by this time. */
  #leaderMs = -Infinity
  /** A part of the leader's grace, so that a slightly late ping need not wait. */
  #slackMs = 0
  /** The number of terms that have ended. */
  #term = 0

  constructor(ports: LeasePorts<Connection>) {
    this.#ports = ports
  }

  /**
   * A leader has accepted the connection's session.
   * @param handshake when it began, and whether it included a commit. If not, that leader may have been deposed.
   */
  begin(
    connection: Connection,
    handshake: { readonly atMs: number; readonly isCommitted: boolean },
  ): void {
    const { atMs, isCommitted } = handshake
    const { lease } = connection
    if (isSimulated()) assertInvariant(lease.untilMs === Infinity, 'a lease begins once')
    lease.heardMs = -Infinity
    lease.handshakeMs = atMs
    lease.handshakeTerm = this.#term
    lease.askedMs = isCommitted ? atMs : Math.min(atMs, this.#leaderMs)
    this.#extend(connection, lease.askedMs)
    this.heard(connection)
  }

  /** The client has shown that it is alive. */
  heard(connection: Connection): void {
    const { lease } = connection
    const { nowMs } = this.#ports.clock
    if (nowMs <= lease.heardMs || connection.isClosed) return
    lease.heardMs = nowMs
    lease.needsConfirmation = this.#ports.touch(connection)
    if (lease.needsConfirmation) this.#enlist(connection)
    else this.#extend(connection, nowMs)
  }

  /** Like `ClientLink.write`. */
  write(connection: Connection, bytes: Uint8Array, length: number): boolean {
    const { lease, link } = connection
    const { nowMs } = this.#ports.clock
    if (lease.withheld === undefined && (nowMs <= lease.untilMs || this.#maySendLate(connection)))
      return link.write(bytes, 0, length)
    codeProbe('lease.output-withheld')
    lease.withheld ??= []
    lease.withheld.push(new Uint8Array(bytes.subarray(0, length)))
    lease.withheldBytes += length
    return true
  }

  /** The rounds in flight will not be answered. */
  termEnded(): void {
    this.#term++
    for (const round of this.#rounds) {
      codeProbe('lease.round-abandoned')
      for (const connection of round.keys()) {
        connection.lease.askedMs = connection.lease.confirmedMs
        this.#enlist(connection)
        if (connection.lease.withheld !== undefined) this.#askIn(retryMs)
      }
      round.clear()
    }
    this.#rounds.clear()
  }

  /** If not, it arranges for the output to be sent later. */
  #maySendLate(connection: Connection): boolean {
    const { lease } = connection
    if (connection.isInputPaused) this.heard(connection)
    if (!lease.needsConfirmation) this.#overdraw(connection)
    else if (lease.heardMs > lease.confirmedMs) this.#hurry(connection)
    // After a pause of this server, the ping of a client that seems silent may still be unread.
    else
      this.#ports.after(0, () => {
        if (connection.isClosed || lease.withheld === undefined) return
        if (lease.heardMs > lease.confirmedMs || !this.#ports.isInTerm(connection))
          return this.#hurry(connection)
        this.#overdraw(connection)
        this.#release(connection)
      })
    return !lease.needsConfirmation
  }

  #overdraw(connection: Connection): void {
    codeProbe('lease.silent-client-served')
    if (connection.lease.overdrawnMs === undefined) this.#awaitClient(connection)
    connection.lease.overdrawnMs = this.#ports.clock.nowMs
  }

  #awaitClient(connection: Connection): void {
    const { lease, sessionTimeoutMs } = connection
    const { confirmedMs } = lease
    const limitMs = Math.floor((sessionTimeoutMs * 15) / 16)
    this.#ports.after(Math.max(0, confirmedMs + limitMs - this.#ports.clock.nowMs), () => {
      if (lease.untilMs >= lease.overdrawnMs!) lease.overdrawnMs = undefined
      else if (lease.confirmedMs > confirmedMs) this.#awaitClient(connection)
      else
        this.#drop(
          connection,
          'CLIENT_OVERDUE',
          `The client has missed its pings, and its session timeout of ${sessionTimeoutMs} ms is about to pass`,
        )
    })
  }

  /** Output is withheld. The client may be waiting for it before it pings again, so it counts as active. */
  #hurry(connection: Connection): void {
    const { askedMs, confirmedMs } = connection.lease
    if (askedMs > confirmedMs && this.#ports.clock.nowMs <= this.#endOf(connection, askedMs)) return
    this.heard(connection)
    this.#active.add(connection)
    this.#askIn(0)
  }

  #enlist(connection: Connection): void {
    this.#active.add(connection)
    this.#askIn(Math.ceil(connection.sessionTimeoutMs / 12))
  }

  #askIn(delayMs: number): void {
    const atMs = this.#ports.clock.nowMs + delayMs
    if (atMs >= this.#nextRoundMs) return
    this.#nextRoundMs = atMs
    this.#ports.after(delayMs, () => {
      if (this.#nextRoundMs === atMs) this.#ask()
    })
  }

  #ask(): void {
    const { nowMs } = this.#ports.clock
    const active = this.#active
    const round: Round<Connection> = new Map()
    this.#active = new Set()
    this.#nextRoundMs = Infinity
    for (const connection of active) {
      const { lease, isClosed } = connection
      if (isClosed) continue
      if (this.#ports.isInTerm(connection)) round.set(connection, (lease.askedMs = lease.heardMs))
      else {
        this.#enlist(connection)
        if (lease.withheld !== undefined) this.#askIn(retryMs)
      }
    }
    if (round.size === 0) return
    this.#rounds.add(round)
    this.#awaitAnswer(round, nowMs)
    this.#ports.confirmTouches((graceMs) => {
      if (!this.#rounds.delete(round)) return
      if (isSimulated()) assertInvariant(nowMs >= this.#leaderMs, 'rounds are answered in order')
      this.#leaderMs = nowMs
      this.#slackMs = Math.floor(graceMs / 4)
      for (const [connection, heardMs] of round) this.#confirmed(connection, heardMs)
      round.clear()
    })
  }

  #awaitAnswer(round: Round<Connection>, askedMs: number): void {
    const waitedMs = this.#ports.clock.nowMs - askedMs
    let nextMs = Infinity
    for (const connection of round.keys()) {
      const leftMs = Math.ceil(connection.sessionTimeoutMs / 3) - waitedMs
      if (leftMs > 0) nextMs = Math.min(nextMs, leftMs)
      else
        this.#drop(
          connection,
          'SESSION_UNCONFIRMED',
          `The leader and its quorum have not confirmed the session's activity for ${waitedMs} ms`,
        )
    }
    if (nextMs === Infinity) return round.clear()
    const check = (): void => this.#awaitAnswer(round, askedMs)
    // The second timer lets this server handle an answer that arrived while it was paused.
    this.#ports.after(nextMs, () => {
      if (round.size > 0) this.#ports.after(retryMs, check)
    })
  }

  #confirmed(connection: Connection, heardMs: number): void {
    const { lease, isClosed } = connection
    assertInvariant(heardMs >= lease.confirmedMs, 'confirmations arrive in order', heardMs)
    if (this.#hasLapsed(connection))
      return this.#drop(
        connection,
        lease.confirmedMs < lease.handshakeMs ? 'SESSION_UNCONFIRMED' : 'CLIENT_OVERDUE',
        `The session may have expired, because no activity was confirmed within its timeout of ${connection.sessionTimeoutMs} ms`,
      )
    this.#extend(connection, heardMs)
    if (isClosed || lease.withheld === undefined) return
    if (this.#ports.clock.nowMs > lease.untilMs) this.#hurry(connection)
    else this.#release(connection)
  }

  #hasLapsed({ lease, sessionTimeoutMs }: Connection): boolean {
    const acceptedMs = lease.handshakeTerm === this.#term ? lease.handshakeMs : -Infinity
    return this.#ports.clock.nowMs >= Math.max(lease.confirmedMs, acceptedMs) + sessionTimeoutMs
  }

  #release(connection: Connection): void {
    const { lease, link } = connection
    if (isSimulated())
      assertInvariant(
        lease.overdrawnMs !== undefined || this.#ports.clock.nowMs <= lease.untilMs,
        'late output is followed by a confirmation or a disconnect',
      )
    lease.release(link)
    if (link.queuedBytes <= this.#ports.queuedReplyBytesMax) this.#ports.drained(connection)
  }

  #extend(connection: Connection, confirmedMs: number): void {
    if (isSimulated())
      assertInvariant(confirmedMs <= this.#ports.clock.nowMs, 'only past activity is confirmed')
    connection.lease.confirmedMs = confirmedMs
    connection.lease.untilMs = this.#endOf(connection, confirmedMs)
  }

  #endOf({ sessionTimeoutMs }: Connection, confirmedMs: number): number {
    return confirmedMs + Math.floor(sessionTimeoutMs / 3) + this.#slackMs
  }

  #drop(connection: Connection, code: LogCode, reason: string): void {
    if (connection.isClosed) return
    codeProbe('lease.connection-closed')
    this.#ports.drop(connection, code, reason)
  }
}
