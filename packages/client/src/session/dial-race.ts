/**
 * The dials that compete for a new session. A frozen server looks like a slow one, so the client dials the next server early and keeps
 * waiting for the first, as RFC 8305 does with addresses.
 *
 * 1. Only requests for a new session overlap. Two servers that were offered an existing one would take it from each other.
 * 2. The first grant closes all other dials, before SASL begins. A session that one of them has created owns nothing, and expires.
 * 3. An overtaken dial keeps its full time limit.
 *
 * Compatibility: the Java client waits for one server at a time.
 */
import type { ServerList } from '../connection/server-list.ts'
import { describeServer, type ServerAddress } from '../world.ts'
import type { Dial } from './dial.ts'

const headStartMsMin = 50
const headStartMsMax = 1_000
/** A short list gets this many dials too, because one name or load balancer may stand for several servers. */
const dialsMin = 3

export class DialRace {
  readonly #servers: ServerList
  readonly #untilMsByOvertaken = new Map<Dial, number>()
  #deadlineMs = Infinity

  constructor(servers: ServerList) {
    this.#servers = servers
  }

  /** When the first overtaken dial runs out of time, or Infinity. */
  get timeoutAtMs(): number {
    return Math.min(...this.#untilMsByOvertaken.values())
  }

  /** How long the latest dial runs before another joins it, or Infinity if none may. */
  get headStartMs(): number {
    const dialCount = this.#untilMsByOvertaken.size + 1
    const dialsMax = Math.max(dialsMin, this.#servers.size)
    if (dialCount >= dialsMax) return Infinity
    const shareMs = Math.max(headStartMsMin, this.#deadlineMs / (dialsMax + 1))
    return dialCount < this.#servers.size ? Math.min(shareMs, headStartMsMax) : shareMs
  }

  /** Lets all dials begin within the deadline of a waiting call. @returns whether it is the shortest so far */
  fitInto(deadlineMs: number): boolean {
    const isShortest = deadlineMs < this.#deadlineMs
    if (isShortest) this.#deadlineMs = deadlineMs
    return isShortest
  }

  /** The next server that is not being dialled, if there is one. */
  nextServer(): ServerAddress {
    const busy = [...this.#untilMsByOvertaken.keys()].map(({ server }) => describeServer(server))
    for (let skipped = 0; ; skipped++) {
      const server = this.#servers.next()
      if (skipped >= busy.length || !busy.includes(describeServer(server))) return server
    }
  }

  /** Keeps a dial running beside later ones. */
  add(dial: Dial, untilMs: number): void {
    this.#untilMsByOvertaken.set(dial, untilMs)
  }

  /** Removes a dial that has won or failed. @returns its time limit, or undefined if it was not overtaken */
  take(dial: Dial): number | undefined {
    const untilMs = this.#untilMsByOvertaken.get(dial)
    this.#untilMsByOvertaken.delete(dial)
    return untilMs
  }

  overdue(nowMs: number): readonly Dial[] {
    return [...this.#untilMsByOvertaken].flatMap(([dial, untilMs]) => (nowMs < untilMs ? [] : dial))
  }

  end(): void {
    for (const dial of this.#untilMsByOvertaken.keys()) dial.close()
    this.#untilMsByOvertaken.clear()
    this.#deadlineMs = Infinity
  }
}
