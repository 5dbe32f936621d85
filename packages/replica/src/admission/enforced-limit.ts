/** The state of one limit on this server: its rates, its sessions and its counts of watches. */
import { slash } from '@quorate/protocol/client/path'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import {
  type IpNetwork,
  networkContains,
  parseIpNetwork,
  parsePeerAddress,
} from '@quorate/tree/acl/ip-match'
import { isWithin } from '@quorate/tree/partition/subtree-order'
import type { DescribedClient } from './client-description.ts'
import { type Limit, limitName } from './limits.ts'
import type { Frame, PathAccess } from '../front/request-view.ts'

/** After a pause, this much of a second's allowance may be used at once. It also makes up for late timers. */
const burstMs = 100
/** A session's watches are counted again after one millisecond for this many, which bounds the share of time that counting takes. */
const watchesPerRecountMs = 200

/** Spaces out amounts at a rate, with the generic cell rate algorithm. */
class Pacer {
  readonly #msPerUnit: number
  /** When the amounts so far end at the rate. */
  #paidAtMs = -Infinity

  constructor(perSecond: number | undefined) {
    this.#msPerUnit = perSecond === undefined ? 0 : 1_000 / perSecond
  }

  get paidAtMs(): number {
    return this.#paidAtMs
  }

  add(amount: number, nowMs: number): void {
    this.#paidAtMs = Math.max(this.#paidAtMs, nowMs - burstMs) + amount * this.#msPerUnit
  }
}

interface WatchCount {
  readonly count: number
  /** `watchCountMax` and the time when they were counted. */
  readonly total: number
  readonly atMs: number
  /** The watches that may have been set since. */
  addedCount: number
}

export class EnforcedLimit {
  readonly limit: Limit
  readonly name: string
  loggedAtMs: number = -Infinity
  readonly #network: IpNetwork | undefined
  readonly #root: Uint8Array | undefined
  readonly #requests: Pacer
  readonly #bytes: Pacer
  readonly #sessions = new Set<DescribedClient>()
  readonly #watchCounts = new Map<DescribedClient, WatchCount>()

  constructor(limit: Limit) {
    const { kind, subject } = limit
    this.limit = limit
    this.name = limitName(limit)
    this.#network = kind === 'address' ? parseIpNetwork(subject) : undefined
    this.#root = kind === 'path' && subject !== '/' ? utf8Encode(subject) : undefined
    this.#requests = new Pacer(limit.requestsPerSecond)
    this.#bytes = new Pacer(limit.bytesPerSecond)
  }

  /** Whether it delays requests for the size of earlier replies. */
  get pacesBytes(): boolean {
    return this.limit.bytesPerSecond !== undefined && !this.limit.isReportOnly
  }

  /** When the next request may start. */
  get nextAtMs(): number {
    return Math.max(this.#requests.paidAtMs, this.#bytes.paidAtMs)
  }

  namesClient(client: DescribedClient): boolean {
    const { kind, subject } = this.limit
    if (kind === 'identity') return client.identityNames.includes(subject)
    const address = this.#network && parsePeerAddress(client.peer.link.remoteAddress)
    return address !== undefined && networkContains(this.#network!, address)
  }

  /** True for every path unless the limit is on a subtree. */
  covers({ bytes, start, end }: Frame): boolean {
    return this.#root === undefined || isWithin(this.#root, bytes, start, end)
  }

  /** Like {@link covers}, but also for an operation that reaches the subtree from above. */
  isReachedBy(operation: PathAccess): boolean {
    const { bytes, start, end, depth = 0 } = operation
    const isCovered = this.covers(operation)
    if (isCovered || depth === 0) return isCovered
    const root = this.#root!
    // The root's path is the only one that ends in a slash.
    const above = bytes.subarray(start, end - start === 1 ? start : end)
    if (!isWithin(above, root, 0, root.length)) return false
    return root.subarray(above.length).filter((byte) => byte === slash).length <= depth
  }

  /** Negative amounts return an unused reservation. */
  charge(requests: number, bytes: number, nowMs: number): void {
    this.#requests.add(requests, nowMs)
    this.#bytes.add(bytes, nowMs)
  }

  /** Whether the client has one of the places for sessions, or can take one now. It keeps the place until it disconnects. */
  seats(client: DescribedClient): boolean {
    const { sessions } = this.limit
    if (sessions === undefined || this.#sessions.has(client)) return true
    return this.#sessions.size < sessions && this.#sessions.add(client).size > 0
  }

  /** How many more watches the client may set. It is a lower bound if that is above `wantedCount`. */
  watchRoom(client: DescribedClient, wantedCount: number, nowMs: number): number {
    const { watches = Infinity } = this.limit
    const { peer, host } = client
    const total = host.watchCountMax()
    if (watches - total > wantedCount) return watches - total
    let known = this.#watchCounts.get(client)
    const leastRoom = known === undefined ? 0 : watches - known.count - known.addedCount
    if (leastRoom > wantedCount) return leastRoom
    if (known === undefined || nowMs - known.atMs >= Math.floor(total / watchesPerRecountMs)) {
      let count = 0
      for (const path of host.watchedPaths()) if (this.covers(path)) count++
      known = { count, total, atMs: nowMs, addedCount: peer.outstandingCount }
      this.#watchCounts.set(client, known)
    }
    return watches - known.count - Math.min(known.addedCount, total - known.total)
  }

  watchesAdmitted(client: DescribedClient, count: number): void {
    const known = this.#watchCounts.get(client)
    if (known !== undefined) known.addedCount += count
  }

  forget(client: DescribedClient): void {
    this.#sessions.delete(client)
    this.#watchCounts.delete(client)
  }
}
