/**
 * Passes the passwords of HTTP requests through the throttle of the client ports, and records the wrong ones.
 *
 * 1. A connection may repeat its last password without waiting. Any other password ends that, because a proxy shares its connections.
 * 2. At most one request of a connection waits.
 */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { noPolicy } from '@quorate/replica/access/access-policy'
import { LoginThrottle } from '@quorate/replica/access/login-throttle'
import { digestAttempt } from '@quorate/replica/access/logins'
import type { AdminContext } from '../admin-context.ts'
import { HttpError } from '../http-error.ts'

export class HttpLogins {
  /** The requests that have repeated a wrong password. */
  readonly repeats: WeakSet<IncomingMessage> = new WeakSet()
  readonly #context: AdminContext
  /** Used while the server loads its data. */
  readonly #earlyThrottle = new LoginThrottle()
  readonly #lastIdBySocket = new WeakMap<Socket, string>()
  readonly #waiting = new WeakSet<Socket>()

  constructor(context: AdminContext) {
    this.#context = context
  }

  /**
   * Resolves when the request may be answered, and never if its connection closes first.
   * @param id the presented `digest` identity
   * @throws HttpError TOO_MANY_LOGINS
   */
  async admit(request: IncomingMessage, address: string, id: string): Promise<void> {
    const { socket } = request
    if (this.#waiting.has(socket)) {
      const message = 'An earlier login on this connection is still waiting. Wait for its reply.'
      throw new HttpError(429, 'TOO_MANY_LOGINS', message, { retryAfterSeconds: 1 })
    }
    const { log } = this.#context
    const { inspection, security } = this.#context.parts()?.core ?? {}
    const access = inspection?.access
    const { throttle = this.#earlyThrottle, policy = noPolicy } = access ?? {}
    const checked = digestAttempt(id, policy, this.#context.superDigest(), Date.now())
    // Only ACLs know the passwords of other names, so each new one counts as a guess.
    const attempt = { name: id.split(':', 1)[0]!, guess: id, isWrong: true, ...checked, address }
    if (checked !== undefined && throttle.isRepeat(attempt)) this.repeats.add(request)
    const sinceMs = Math.floor(performance.now())
    if (this.#lastIdBySocket.get(socket) !== id && !throttle.admits(attempt, sinceMs)) {
      const message = `A request waits, because ${address} has tried many wrong passwords for its user.`
      log.write({ level: 'warn', code: 'ADMIN_LOGINS_LIMITED', message })
      const { promise, resolve: proceed } = Promise.withResolvers<void>()
      const cancel = throttle.wait({ ...attempt, sinceMs, proceed }, sinceMs, (delayMs, run) =>
        setTimeout(run, delayMs),
      )
      this.#waiting.add(socket.once('close', cancel))
      await promise
      this.#waiting.delete(socket.off('close', cancel))
    }
    this.#lastIdBySocket.set(socket, id)
    if (checked?.isWrong !== true) return
    access?.loginFailed(
      { scheme: 'http', ip: address, name: checked.name },
      security?.audit?.record,
    )
    const message = `An HTTP request from ${address} has a wrong password for ${JSON.stringify(checked.name)}.`
    log.write({ level: 'warn', code: 'AUTH_FAILED', message })
  }
}
