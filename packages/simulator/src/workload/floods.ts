/** Clients that send bursts of large requests, and an administrator who keeps changing the limits. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { formatLimits, type Limit, limitsPath } from '@quorate/replica/admission/limits'
import type { ClientSettings } from '../client/client-process.ts'
import type { Operation } from '../client/operation.ts'
import { superCredentials } from '../client/super-user.ts'
import type { Prng } from '../prng.ts'
import { addressOf } from './guarded.ts'
import type { Workload } from './workload.ts'

const root = '/flood'
const nodeCount = 4
/** Writes pace the reads between them, so only a run of reads uses up an event-loop iteration and reaches the fair queue. */
const runLengths = { mixed: 50, reads: 100 }

const floodSettings: Omit<ClientSettings, 'servers'> = {
  sessionTimeoutMs: 3_000,
  acceptsReadOnly: false,
  depthMax: 60,
  burstChance: 0.98,
  thinkMostMs: 1_200,
}

export const administratorSettings: Omit<ClientSettings, 'servers'> = {
  ...floodSettings,
  depthMax: 2,
  burstChance: 0.3,
  thinkMostMs: 200,
}

export interface FloodSize {
  readonly valueBytes: number
  readonly settings: Omit<ClientSettings, 'servers'>
  readonly administratorSettings: Omit<ClientSettings, 'servers'>
}

export const heavyFlood: FloodSize = {
  valueBytes: 30_000,
  settings: floodSettings,
  administratorSettings,
}
/** Cheap enough for default seeds. It fills the queues of servers that have drawn low thresholds. */
export const lightFlood: FloodSize = {
  valueBytes: 600,
  settings: { ...floodSettings, burstChance: 0.95, thinkMostMs: 2_500 },
  administratorSettings: { ...administratorSettings, thinkMostMs: 600 },
}

/** Such a request has had no effect, and has no transaction. No quota applies to the flood's subtree. */
export function isRefusedByLimit(operation: Operation | undefined, err: number): boolean {
  if (err !== ErrorCode.QuotaExceeded || operation === undefined) return false
  return 'path' in operation && operation.path.startsWith(root)
}

/** Whether it writes the limits, the access rules or their parent. The models of the tree leave out `/zookeeper`. */
export function isLimitChange(operation: Operation): boolean {
  return 'path' in operation && operation.path.startsWith('/zookeeper/cluster')
}

export class Floods implements Workload {
  readonly #random: Prng
  readonly #valueBytes: number
  readonly #isOverdue: (client: string) => boolean
  #hasRoot = false
  #requestCount = 0

  constructor(random: Prng, { valueBytes }: FloodSize, isOverdue: (client: string) => boolean) {
    this.#isOverdue = isOverdue
    this.#random = random
    this.#valueBytes = valueBytes
  }

  next(client: string): Operation {
    const random = this.#random
    // A run of reads could outlast the liveness check.
    if (this.#isOverdue(client)) return { type: 'sync', path: '/' }
    if (!this.#hasRoot) return { type: 'create', path: root, data: '', mode: 0 }
    const path = `${root}/n${random.below(nodeCount)}`
    if (this.#requestCount++ % (runLengths.mixed + runLengths.reads) >= runLengths.mixed)
      return { type: 'getData', path, watch: false }
    const largeValue = 'x'.repeat(this.#valueBytes)
    const kind = random.next()
    if (kind < 0.05) return { type: 'create', path, data: largeValue, mode: 0 }
    if (kind < 0.4) return { type: 'setData', path, data: largeValue, version: -1 }
    if (kind < 0.5) return { type: 'setData', path, data: '', version: -1 }
    return { type: 'getData', path, watch: random.chance(0.1) }
  }

  answered({ type }: Operation, err: number): void {
    this.#hasRoot ||= type === 'create' && (err === ErrorCode.Ok || err === ErrorCode.NodeExists)
  }
}

export class LimitChanges implements Workload {
  readonly #random: Prng
  readonly #valueBytes: number
  /** What the last reply has shown to be missing. Each new connection has to authenticate again. */
  #repair: Operation | undefined

  constructor(random: Prng, { valueBytes }: FloodSize) {
    this.#random = random
    this.#valueBytes = valueBytes
  }

  next(): Operation {
    const repair = this.#repair
    this.#repair = undefined
    return repair ?? { type: 'setData', path: limitsPath, data: this.#limits(), version: -1 }
  }

  answered(operation: Operation, err: number): void {
    if (err === ErrorCode.NoAuth) this.#repair = { type: 'auth', credentials: superCredentials }
    else if (err === ErrorCode.NoNode) {
      const path = operation.type === 'create' ? '/zookeeper/cluster' : limitsPath
      this.#repair = { type: 'create', path, data: '', mode: 0 }
    }
  }

  /** Only the flood's subtree has limits that refuse requests, because the other workloads expect no such error. */
  #limits(): string {
    const random = this.#random
    const maybe = (least: number, most: number): number | undefined =>
      random.chance(0.4) ? random.between(least, most) : undefined
    const limits: Omit<Limit, 'isReportOnly'>[] = [
      {
        kind: 'path',
        subject: root,
        requestsPerSecond: maybe(10, 300),
        bytesPerSecond: maybe(10 * this.#valueBytes, 70 * this.#valueBytes),
        sessions: maybe(0, 2),
        watches: maybe(0, 3),
        valueBytes: maybe(0, Math.floor(1.1 * this.#valueBytes)),
      },
      { kind: 'path', subject: '/', requestsPerSecond: maybe(100, 1_000) },
      // At a lower rate, a full pipeline could outlast the liveness check.
      { kind: 'path', subject: `${root}/n0`, requestsPerSecond: maybe(4, 20) },
      { kind: 'address', subject: addressOf('flood1'), requestsPerSecond: maybe(50, 500) },
    ]
    const chosen = limits.filter(() => random.chance(0.6))
    return formatLimits(chosen.map((it) => ({ ...it, isReportOnly: random.chance(0.2) })))
  }
}
