/**
 * Shows a client that the server is alive while the gateway holds its request. A move takes seconds on slow disks, and the client's pings
 * wait behind that request.
 *
 * 1. A heartbeat is sent only after a sixth of the session timeout without a reply, so a short wait causes none.
 * 2. A heartbeat waits while the root group is unavailable, because the session may be expiring.
 * 3. Further heartbeats are more than a third of the timeout apart. kazoo 2.8 pings only after that much silence, and would lose its session.
 * 4. A connection has at most one timer, however many of its requests are held.
 */
import type { ClientOutput } from './client-output.ts'
import type { ClientSession } from './client-session.ts'
import type { Task } from './tasks.ts'

/** As fractions of the session timeout. Together they stay below the two thirds after which a client leaves. */
const firstPause = 1 / 6
const laterPause = 5 / 12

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
    let pause = firstPause
    while (this.#isOwed) {
      this.#hasReplied = false
      yield* session.tasks.sleep(Math.ceil(session.timeoutMs * pause))
      yield* session.tasks.until(() => session.isServed)
      const isDue = !this.#hasReplied
      if (isDue) this.#output.heartbeat()
      pause = isDue ? laterPause : firstPause
    }
    this.#isRunning = false
  }
}
