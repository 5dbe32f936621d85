/**
 * The calls of one channel. Commands go to the leader in order. A query runs once the channel's earlier commands have been answered, so
 * it sees their effects.
 */
import type { GroupService } from '@quorate/replica/group/group-service'
import { decodeCall, encodeOutcome, refused } from '../channel/call-codec.ts'
import type { CallName, Outcome } from '../model/commands.ts'
import { type AnyQueries, hasQuery, runQuery } from './queries/query-table.ts'
import type { ServedGroup } from './served-group.ts'

/** Further calls are refused as busy. */
const openCountMax = 16_384
const commandBytesMax = 64 * 1_048_576
const noLeader = refused('unavailable', 'The group has no leader.')

export interface CallHost {
  /** Undefined while the replica neither serves nor holds its lanes. */
  readonly served: ServedGroup | undefined
  /** The queries that need no term. */
  readonly queries: AnyQueries
  later(run: () => void): void
}

export class ChannelCalls {
  readonly #host: CallHost
  readonly #send: (id: number, outcome: Uint8Array) => void
  readonly #openIds = new Set<number>()
  #commandBytes = 0
  /** The queries that wait for the last command; undefined if no command is in flight. */
  #waiting: (() => void)[] | undefined

  constructor(host: CallHost, send: (id: number, outcome: Uint8Array) => void) {
    this.#host = host
    this.#send = send
  }

  /**
   * @param body valid during the call
   * @throws JuteError
   */
  take(id: number, body: Uint8Array): void {
    const { served, queries } = this.#host
    const call = decodeCall(body)
    const answer = (outcome: Outcome<CallName>): void => this.#answer(id, encodeOutcome(outcome))
    if (this.#openIds.add(id).size > openCountMax || this.#commandBytes > commandBytesMax)
      return answer(refused('busy', 'Too many calls are in flight.'))
    const table = [queries, served?.queries ?? {}].find((each) => hasQuery(each, call.name))
    if (table !== undefined) {
      if (this.#waiting === undefined) runQuery(table, call, answer)
      else this.#waiting.push(() => this.#openIds.has(id) && runQuery(table, call, answer))
    } else if (served === undefined || served.isHeld) answer(noLeader)
    else if (call.payload !== undefined && served.service.tree.storage?.isFull === true)
      answer(refused('busy', 'The store is behind with its writes.'))
    else this.#command(served.service, id, body)
  }

  /** Answers a call as if its channel had ended. */
  refuse(id: number): void {
    this.#send(id, encodeOutcome(noLeader))
  }

  /** The calls in flight would never complete. Their callers repeat them. */
  abandon(): void {
    for (const id of this.#openIds) this.refuse(id)
    this.#openIds.clear()
    this.#commandBytes = 0
    this.#waiting = undefined
  }

  #answer(id: number, outcome: Uint8Array): void {
    if (this.#openIds.delete(id)) this.#send(id, outcome)
  }

  #command(service: GroupService, id: number, body: Uint8Array): void {
    const waiting: (() => void)[] = []
    const { length } = body
    this.#waiting = waiting
    this.#commandBytes += length
    service.command(body, (result) => {
      if (!this.#openIds.has(id)) return
      this.#commandBytes -= length
      const failure = 'The replica cannot write, or its leader is not partitioned.'
      this.#answer(id, result ?? encodeOutcome(refused('unavailable', failure)))
      if (this.#waiting === waiting) this.#waiting = undefined
      // This is in the middle of a delivery, and a query may propose a reconfiguration.
      for (const run of waiting) this.#host.later(run)
    })
  }
}
