/**
 * What grants keep from one connection: the events that it is owed, and the watches that it has restored without a grant.
 *
 *     record = int right · int eventType (`none` for a watch) · buffer path
 *
 * 1. Events are released in their order, each as soon as the client may see it.
 * 2. A client has to reconnect instead if events did not fit, or if new rules permit a watch that it could not restore. In that case, it
 *    was refused when it read again after its last reconnect, and an earlier connection may have been owed events.
 */
import { EventType } from '@quorate/protocol/client/watch-event'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { type AccessPolicy, Principal } from '../access/access-policy.ts'
import { Right } from '../access/grant-tree.ts'
import type { Frame } from '../front/request-view.ts'

export interface Release {
  readonly events: readonly { readonly type: EventType; readonly path: Uint8Array }[]
  readonly mustReconnect: boolean
}

/** Stands for a watch whose read was refused, so that it is in no table. */
export const refusedWatch = 0

const checkedBytesMax = 65_536

/** The span is its path. */
interface HeldRecord extends Frame {
  readonly right: Right
  readonly type: EventType | typeof refusedWatch
}

export class HeldWatches {
  /** The last one by which the records were judged. */
  principal: Principal
  /** The memory of the watches in the tables and here, with one event for each. */
  watchBytes = 0
  eventBytes = 0
  refusedCount = 0
  hasLostEvents = false
  readonly #firstPolicy: AccessPolicy
  #records = new JuteWriter()

  constructor(principal: Principal) {
    this.principal = principal
    this.#firstPolicy = principal.policy
  }

  /** Whether the client may have missed an event. For a restored watch, this does not reveal whether its node has changed. */
  get isOwed(): boolean {
    return this.watchBytes + this.eventBytes > 0 || this.hasLostEvents
  }

  add(right: Right, type: EventType | typeof refusedWatch, { bytes, start, end }: Frame): void {
    this.#records.writeInt(right)
    this.#records.writeInt(type)
    this.#records.writeSpan(bytes, start, end)
    if (type === refusedWatch) this.refusedCount++
    else if (type === EventType.none) this.watchBytes += 192 + 5 * (end - start)
    else this.eventBytes += 128 + end - start
  }

  /** The present records. Later changes do not affect the result. */
  records(): Iterable<HeldRecord> {
    return readRecords(new JuteReader(this.#records.written()))
  }

  /** Removes the records that the connection's new principal permits. */
  release(principal: Principal, wallMs: number): Release {
    const isLogin = principal.policy === this.principal.policy
    const first = new Principal(this.#firstPolicy, principal.identities, wallMs)
    const records = this.records()
    const events: Release['events'][number][] = []
    // With many records, comparing the grants is faster than checking each. That misses what a new user gives to an earlier login.
    const isCompared =
      isLogin ||
      (this.watchBytes + this.eventBytes > checkedBytesMax &&
        principal.policy.rules.users.length === this.principal.policy.rules.users.length)
    const isGain = (isCompared || this.hasLostEvents) && hasGained(principal, this.principal)
    let mustReconnect = this.hasLostEvents && isGain
    this.principal = principal
    // Any client can repeat a login that gains nothing.
    if (isCompared && !isGain) return { events, mustReconnect }
    this.#records = new JuteWriter()
    this.watchBytes = this.eventBytes = this.refusedCount = 0
    for (const path of records) {
      const { right, type } = path
      if (!permits(principal, right, path)) this.add(right, type, path)
      else if (type !== refusedWatch && type !== EventType.none)
        events.push({ type, path: path.bytes.subarray(path.start, path.end) })
      else mustReconnect ||= !isLogin || !permits(first, right, path)
    }
    // After a change of the rules, the next connection reports the events. The reads that they cause would fail on this one.
    return { events: mustReconnect && !isLogin ? [] : events, mustReconnect }
  }
}

function* readRecords(reader: JuteReader): Iterable<HeldRecord> {
  while (reader.remaining > 0) {
    const right = reader.readInt() as Right
    const type = reader.readInt() as EventType
    const length = reader.skipBuffer()
    yield {
      right,
      type,
      bytes: reader.bytes,
      start: reader.position - length,
      end: reader.position,
    }
  }
}

export function permits(principal: Principal, right: Right, { bytes, start, end }: Frame): boolean {
  if (principal.isRevoked) return false
  return principal.policy.mode !== 'enforce' || principal.has(right, bytes, start, end)
}

function hasGained(principal: Principal, before: Principal): boolean {
  const { policy, identities, isSuper } = principal
  const subjects = policy.subjectsOf(identities)
  if (isSuper || policy.mode !== 'enforce') return true
  return policy.rules.grants.some(({ subject, path }) => {
    const bytes = subjects.includes(subject) ? utf8Encode(path) : undefined
    return bytes !== undefined && !before.has(Right.read, bytes, 0, bytes.length)
  })
}
