/**
 * Applies the administrator's limits to requests.
 *
 * 1. Superusers and the ensemble's agents are exempt. A handshake waits for a second at most and is never refused, so that an
 *    administrator can always connect and authenticate.
 * 2. A request reserves its place in each rate once. A client has one reservation at a time, so clients take turns.
 * 3. A limit that only reports changes nothing for any request.
 * 4. A request without a grant uses only the rates of its client's own identity and address.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32, spanEquals } from '@quorate/protocol/jute/bytes'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { formatSessionId } from '@quorate/protocol/txn/zxid'
import { isSuper } from '@quorate/tree/acl/identity'
import type { ReplicaReport } from '../driver-port.ts'
import { operationOf } from '../front/operations.ts'
import { type AdmittedClient, noLimits, type Reservation } from './admitted-client.ts'
import { EnforcedLimit } from './enforced-limit.ts'
import { type LimitMeasure, LimitsError, parseLimits } from './limits.ts'
import { type Frame, type PathAccess, accessesOf } from '../front/request-view.ts'
import type { TrafficMeter } from './traffic-meter.ts'
import type { AdmissionCounters } from './traffic-report.ts'

export interface EnforcerPorts {
  readonly clock: { readonly nowMs: number }
  readonly counters: AdmissionCounters
  report(report: ReplicaReport): void
}

const briefWaitMsMax = 1_000
const logIntervalMs = 60_000
/** Replies are charged when they are known, so a client whose bytes are limited may have only this many reads unanswered. */
const pacedReadsMax = 4
const unlimited: Reservation = { startAtMs: 0, limits: noLimits, bytes: 0, isRefused: false }

export class LimitEnforcer {
  limits: readonly EnforcedLimit[] = noLimits
  readonly #ports: EnforcerPorts
  readonly #meter: TrafficMeter
  #pathLimits: readonly EnforcedLimit[] = noLimits
  #stored: Uint8Array = new Uint8Array(0)

  constructor(ports: EnforcerPorts, meter: TrafficMeter) {
    this.#ports = ports
    this.#meter = meter
  }

  /**
   * @param stored the value of `limitsPath`; empty if there is none
   * @returns whether the limits have changed
   */
  load(stored: Uint8Array): boolean {
    const before = this.#stored
    if (stored === before) return false
    this.#stored = stored
    if (spanEquals(before, stored, 0, stored.length)) return false
    try {
      const kept = new Map(this.limits.map((it) => [JSON.stringify(it.limit), it]))
      const limits = stored.length === 0 ? [] : parseLimits(utf8Decode(stored))
      this.limits = limits.map((it) => kept.get(JSON.stringify(it)) ?? new EnforcedLimit(it))
    } catch (error) {
      if (!(error instanceof LimitsError)) throw error
      this.#ports.report({ level: 'error', code: 'LIMITS_UNREADABLE', message: error.message })
      return false
    }
    this.#pathLimits = this.limits.filter(({ limit }) => limit.kind === 'path')
    const count = this.limits.length
    const message = `This server now enforces ${count} ${count === 1 ? 'limit' : 'limits'}.`
    this.#ports.report({ level: 'info', code: 'LIMITS_CHANGED', message, fields: { count } })
    return true
  }

  reserveHandshake(client: AdmittedClient, frame: Frame): Reservation {
    return this.#reserve(client, this.#ownLimits(client) ?? noLimits, frame, briefWaitMsMax)
  }

  /** @returns the reservation, or the number of unanswered requests below which the client has to offer the request again */
  reserve(client: AdmittedClient, frame: Frame, isWrite: boolean): Reservation | number {
    const own = this.#ownLimits(client)
    const type = readInt32(frame.bytes, frame.start + 4)
    if (own === undefined) client.lastLimits = noLimits
    if (own === undefined || operationOf(type).isUpkeep) return unlimited
    // Delaying the end of a working session would delay the release of its locks. Other sessions are part of a flood of connections.
    if (type === OpCode.closeSession)
      return client.hasWorked ? unlimited : this.#reserve(client, own, frame, briefWaitMsMax)
    const operations =
      client.isForeign || own.length + this.#pathLimits.length === 0 ? [] : accessesOf(frame)
    const onPaths = this.#pathLimits.filter((limit) =>
      operations.some((it) => limit.isReachedBy(it)),
    )
    const limits = onPaths.length === 0 ? own : [...own, ...onPaths]
    const outstandingMax = this.#outstandingMax(client, limits, operations, isWrite)
    if (client.peer.outstandingCount >= outstandingMax) return outstandingMax
    client.lastLimits = limits
    let isRefused = false
    for (const limit of client.isForeign ? noLimits : limits) {
      const measure = this.#exceededMeasure(client, limit, operations)
      if (measure !== undefined) this.#exceeded(client, limit, measure)
      isRefused ||= measure !== undefined && !limit.limit.isReportOnly
    }
    if (isRefused) this.#ports.counters.refused++
    else for (const limit of limits) limit.watchesAdmitted(client, watchCount(limit, operations))
    // A refused request is paced too, because clients often repeat it at once.
    return this.#reserve(client, limits, frame, Infinity, isRefused)
  }

  replied(client: AdmittedClient, lengthBytes: number): void {
    const { nowMs } = this.#ports.clock
    for (const limit of client.lastLimits)
      if (!limit.limit.isReportOnly || limit.nextAtMs <= nowMs) limit.charge(0, lengthBytes, nowMs)
  }

  /** Returns the client's unused reservation. */
  cancel(client: AdmittedClient): void {
    const { limits = noLimits, bytes = 0 } = client.reservation ?? {}
    for (const limit of limits) limit.charge(-1, -bytes, this.#ports.clock.nowMs)
    client.reservation = undefined
  }

  forget(client: AdmittedClient): void {
    this.cancel(client)
    for (const limit of this.limits) limit.forget(client)
  }

  #ownLimits(client: AdmittedClient): readonly EnforcedLimit[] | undefined {
    const { identities, link } = client.peer
    if (client.matchedIdentities !== identities || client.matchedLimits !== this.limits) {
      client.matchedIdentities = identities
      client.matchedLimits = this.limits
      const isExempt = link.isAgent === true || isSuper(identities)
      client.ownLimits = isExempt ? undefined : this.limits.filter((it) => it.namesClient(client))
    }
    return client.ownLimits
  }

  /** A limit can judge some requests only when the earlier ones have been answered. */
  #outstandingMax(
    client: AdmittedClient,
    limits: readonly EnforcedLimit[],
    operations: readonly PathAccess[],
    isWrite: boolean,
  ): number {
    const { lastLimits, peer } = client
    let outstandingMax = Infinity
    if (peer.outstandingCount === 0) return outstandingMax
    // Replies are charged to the limits of the last request.
    if (lastLimits.some((it) => it.pacesBytes && !limits.includes(it))) return 1
    for (const limit of limits) {
      if (limit.pacesBytes && !lastLimits.includes(limit)) return 1
      if (limit.pacesBytes && !isWrite) outstandingMax = Math.min(outstandingMax, pacedReadsMax)
      const count = limit.limit.isReportOnly ? 0 : watchCount(limit, operations)
      if (count === 0) continue
      const room = limit.watchRoom(client, count + peer.outstandingCount, this.#ports.clock.nowMs)
      if (room >= count) outstandingMax = Math.min(outstandingMax, room - count + 1)
    }
    return outstandingMax
  }

  #exceededMeasure(
    client: AdmittedClient,
    limit: EnforcedLimit,
    operations: readonly PathAccess[],
  ): LimitMeasure | undefined {
    const { valueBytes = Infinity } = limit.limit
    if (!limit.seats(client)) return 'sessions'
    if (operations.some((it) => it.valueBytes > valueBytes && limit.covers(it))) return 'valueBytes'
    const count = watchCount(limit, operations)
    const isOver = count > 0 && limit.watchRoom(client, count, this.#ports.clock.nowMs) < count
    return isOver ? 'watches' : undefined
  }

  #reserve(
    client: AdmittedClient,
    limits: readonly EnforcedLimit[],
    { start, end }: Frame,
    waitMsMax: number,
    isRefused = false,
  ): Reservation {
    if (limits.length === 0) return unlimited
    const { nowMs } = this.#ports.clock
    const bytes = 4 + end - start
    const charged: EnforcedLimit[] = []
    let waitMs = 0
    for (const limit of limits) {
      const { isReportOnly, requestsPerSecond } = limit.limit
      const ownWaitMs = limit.nextAtMs - nowMs
      this.#meter.countsOf(limit).matched++
      if (ownWaitMs > 0)
        this.#exceeded(client, limit, requestsPerSecond ? 'requestsPerSecond' : 'bytesPerSecond')
      if (!isReportOnly) waitMs = Math.max(waitMs, ownWaitMs)
      // A request that goes ahead of the rate is not charged. Otherwise the debt would grow without bound.
      if (ownWaitMs > (isReportOnly ? 0 : waitMsMax)) continue
      limit.charge(1, bytes, nowMs)
      charged.push(limit)
    }
    if (waitMs > 0) this.#ports.counters.delayed++
    return { startAtMs: nowMs + Math.min(waitMs, waitMsMax), limits: charged, bytes, isRefused }
  }

  #exceeded(client: AdmittedClient, enforced: EnforcedLimit, measure: LimitMeasure): void {
    const { name, limit } = enforced
    const { nowMs } = this.#ports.clock
    const isRate = measure === 'requestsPerSecond' || measure === 'bytesPerSecond'
    this.#meter.countsOf(enforced)[isRate ? 'delayed' : 'refused']++
    if (limit.isReportOnly) this.#ports.counters.reported++
    client.exceeded = { name, atMs: nowMs }
    if (nowMs - enforced.loggedAtMs < logIntervalMs) return
    enforced.loggedAtMs = nowMs
    const { link, sessionId } = client.peer
    const what = isRate ? 'the rate' : `${measure}=${limit[measure]}`
    const effect = `${limit.isReportOnly ? 'would be' : 'are'} ${isRate ? 'delayed' : 'refused'}`
    this.#ports.report({
      level: 'warn',
      code: 'LIMIT_EXCEEDED',
      message: `A client exceeds ${what} of the limit on ${name}. Such requests ${effect}. Run "quorate top" to see its traffic.`,
      fields: {
        remote: `${link.remoteAddress}:${link.remotePort}`,
        sessionId: formatSessionId(sessionId),
      },
    })
  }
}

/** The watches that a request sets within a limit on watches. */
function watchCount(limit: EnforcedLimit, operations: readonly PathAccess[]): number {
  if (limit.limit.watches === undefined) return 0
  return operations.filter((it) => it.setsWatch && limit.covers(it)).length
}
