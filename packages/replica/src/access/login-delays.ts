/**
 * Makes the logins of client connections wait for the throttle. The router parks such a login, and routes it again at its turn.
 *
 * 1. A waiting connection stays open, because kazoo stops if it closes during SASL. Its session stays alive.
 * 2. The session that has lasted longest without a failure goes first. Every server knows a session's age, so a client keeps its place
 *    when it reconnects, and precedes workers that keep failing. Age gives no additional guesses.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnSession, txnType } from '@quorate/protocol/txn/txn-records'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { isSimulated } from '@quorate/protocol/platform/code-probes'
import type { Tree } from '@quorate/tree/tree'
import type { ClientConnection } from '../connection/client-connection.ts'
import type { AuthorityHost } from '../roles/authority.ts'
import type { LoginAttempt, LoginThrottle } from './login-throttle.ts'

interface DelayHost extends Pick<AuthorityHost, 'nowMs' | 'report'> {
  readonly tree: Tree
  readonly input: { considerParked(connection: ClientConnection): void }
  readonly front: { readonly leases: { heard(connection: ClientConnection): void } }
}

type After = Parameters<LoginThrottle['wait']>[2]

export class LoginDelays {
  readonly #host: DelayHost
  readonly #throttle: LoginThrottle
  readonly #after: After
  /** When a session was created, or last failed here. Those that were loaded with the tree are absent. */
  readonly #sinceMsBySession = new Map<SessionId, number>()
  readonly #cancelsByConnection = new Map<ClientConnection, () => void>()
  readonly #due = new WeakSet<ClientConnection>()

  /** @param after outlasts terms */
  constructor(host: DelayHost, throttle: LoginThrottle, after: After) {
    this.#host = host
    this.#throttle = throttle
    this.#after = after
  }

  /** If false, the login must be parked, and must have no effect yet. */
  admits(connection: ClientConnection, login: Omit<LoginAttempt, 'address'>): boolean {
    const { nowMs, tree, input } = this.#host
    const { sessionId, remoteAddress: address } = connection
    const isGlobal = tree.timeoutMsBySession.has(sessionId)
    if (this.#due.delete(connection) || this.#throttle.admits({ ...login, address }, nowMs)) {
      if (login.isWrong && isGlobal) this.#sinceMsBySession.set(sessionId, nowMs)
      return true
    }
    if (isSimulated()) assertInvariant(!this.isWaiting(connection), 'a connection queues one login')
    const sinceMs = isGlobal ? (this.#sinceMsBySession.get(sessionId) ?? 0) : nowMs
    const proceed = (): void => {
      this.#cancelsByConnection.delete(connection)
      this.#due.add(connection)
      input.considerParked(connection)
    }
    const waiter = { ...login, address, sinceMs, proceed }
    this.#cancelsByConnection.set(connection, this.#throttle.wait(waiter, nowMs, this.#after))
    connection.wasLoginDelayed = true
    const message = `A login waits, because ${address} has tried many wrong passwords for its user. Correct or stop that client.`
    this.#host.report({ level: 'warn', code: 'LOGINS_LIMITED', message })
    return false
  }

  /** Whether this address has presented the same wrong password before. A login that has waited is already on record itself. */
  isRepeat(connection: ClientConnection, login: Omit<LoginAttempt, 'address'>): boolean {
    const attempt = { ...login, address: connection.remoteAddress }
    return !this.#due.has(connection) && this.#throttle.isRepeat(attempt)
  }

  isWaiting(connection: ClientConnection): boolean {
    return this.#cancelsByConnection.has(connection)
  }

  forget(connection: ClientConnection): void {
    this.#cancelsByConnection.get(connection)?.()
    this.#cancelsByConnection.delete(connection)
  }

  applied(txn: Uint8Array): void {
    const type = txnType(txn)
    if (type === OpCode.createSession) this.#sinceMsBySession.set(txnSession(txn), this.#host.nowMs)
    else if (type === OpCode.closeSession) this.#sinceMsBySession.delete(txnSession(txn))
  }

  ticked(): void {
    for (const connection of this.#cancelsByConnection.keys())
      this.#host.front.leases.heard(connection)
    this.#throttle.ticked(this.#host.nowMs)
  }
}
