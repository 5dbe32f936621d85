/**
 * Lets recipes verify what their watches imply. A server drops an event that a grant or an ACL hides, and does not tell a client that it
 * has lost its access. A recipe that only waited for events would wait for ever.
 *
 * 1. A client has one timer, and only while it is connected and has checks.
 * 2. Each round starts a bounded number of checks, in rotation. A check never overlaps itself.
 * 3. A check should set no watch, because a server at its limit refuses even one that exists.
 */
import type { Alarm } from '@quorate/client/core'
import * as LockTimes from '@quorate/client/session/lock-times'
import type { BytesClient } from './bytes-client.ts'
import type { Limit } from './limit.ts'
import type { OneTimeEvent } from './one-time-event.ts'
import { refusalOf } from './outcome.ts'

interface Check {
  readonly read: () => Promise<void> | void
  readonly refused: (error: unknown) => void
  isRunning: boolean
}

const checksPerRoundMax = 128

export function recheckIntervalMs(zk: BytesClient): number {
  return zk.timeout * LockTimes.recheck
}

class Rechecks {
  readonly #zk: BytesClient
  readonly #checks = new Set<Check>()
  #alarm: Alarm | undefined
  #stopListening: (() => void) | undefined

  constructor(zk: BytesClient) {
    this.#zk = zk
  }

  add(check: Check): () => void {
    this.#checks.add(check)
    if (this.#checks.size === 1) {
      this.#stopListening = this.#zk.on('state', this.#runRound)
      this.#schedule()
    }
    return () => {
      if (!this.#checks.delete(check) || this.#checks.size > 0) return
      this.#stopListening?.()
      this.#alarm?.cancel()
    }
  }

  #schedule(): void {
    const zk = this.#zk
    this.#alarm?.cancel()
    if (zk.state === 'connected' && this.#checks.size > 0)
      this.#alarm = zk.world.clock.wakeAfter(recheckIntervalMs(zk), this.#runRound)
  }

  readonly #runRound = (): void => {
    this.#schedule()
    if (this.#zk.state !== 'connected') return
    for (const check of [...this.#checks].slice(0, checksPerRoundMax)) {
      if (!this.#checks.delete(check)) continue
      this.#checks.add(check)
      if (!check.isRunning) void this.#run(check)
    }
  }

  async #run(check: Check): Promise<void> {
    check.isRunning = true
    try {
      await check.read()
    } catch (error) {
      if (refusalOf(error) !== undefined && this.#checks.has(check)) check.refused(error)
    }
    check.isRunning = false
  }
}

const rechecksByClient = new WeakMap<BytesClient, Rechecks>()

/**
 * Calls `read` periodically, and after each reconnection. Returns a function that stops this.
 * @param refused receives a server's refusal of `read`. Other errors are left to the next round.
 */
export function recheck(
  zk: BytesClient,
  read: Check['read'],
  refused: Check['refused'] = () => {},
): () => void {
  let rechecks = rechecksByClient.get(zk)
  if (rechecks === undefined) rechecksByClient.set(zk, (rechecks = new Rechecks(zk)))
  return rechecks.add({ read, refused, isRunning: false })
}

/**
 * Waits for the event of a watch, or until `isMissed` finds the change that it should have reported.
 * @throws a refusal of `isMissed`, or the limit's error
 */
export function untilEvent(
  zk: BytesClient,
  event: OneTimeEvent,
  isMissed: () => Promise<boolean>,
  limit: Limit,
): Promise<void> {
  return limit.wait((wake, fail) => {
    const read = async (): Promise<void> => {
      if (await isMissed()) wake()
    }
    return [event.listen(wake), recheck(zk, read, fail)]
  })
}
