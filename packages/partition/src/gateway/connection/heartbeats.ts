/**
 * Shows a client that the server is alive while the gateway holds its request. A move takes seconds on slow disks, and the client's pings
 * wait behind that request.
 *
 * 1. A heartbeat is sent only after a sixth of the session timeout without a reply, so a short wait causes none.
 * 2. No heartbeat is sent while the root group is unavailable, because the session may be expiring.
 * 3. A connection has at most one timer, however many of its requests are held.
 */
import type { ClientOutput } from './client-output.ts'
import type { ClientSession } from './client-session.ts'
import type { Task } from './tasks.ts'

const heartbeatsPerTimeout = 6

export class Heartbeats {
  readonly #output: ClientOutput
  readonly #session: ClientSession
  /** Whether a request has been held since the last reply. */
  #isOwed = false
  #hasReplied = false
  #isRunning = false

  constructor(output: ClientOutput, session: ClientSession) {
    this.#output = output
    this.#session = session
  }

  /** Heartbeats continue until the next reply, even if the request is sent to a group meanwhile. */
  requestHeld(): void {
    this.#isOwed = true
    if (!this.#isRunning) this.#session.tasks.run(this.#send())
  }

  replied(): void {
    this.#isOwed = false
    this.#hasReplied = true
  }

  *#send(): Task {
    const session = this.#session
    this.#isRunning = true
    while (this.#isOwed) {
      this.#hasReplied = false
      yield* session.tasks.sleep(Math.ceil(session.timeoutMs / heartbeatsPerTimeout))
      if (!this.#hasReplied && session.isServed) this.#output.heartbeat()
    }
    this.#isRunning = false
  }
}
