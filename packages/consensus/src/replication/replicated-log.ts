/**
 * This server's log, with its newest entries in memory. An entry is identified by its zxid alone: two logs that hold the same zxid
 * are equal up to it, because each epoch has one leader and a log is only ever extended by a copy of a leader's log.
 *
 * 1. Zxids increase.
 * 2. Between roles the whole log is durable, so a server votes with exactly what a restart would load.
 * 3. The log is truncated or replaced only while no fsync is in flight.
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import type { EngineOptions } from '../engine/engine-options.ts'
import type { EnginePorts, LogStore } from '../engine/engine-ports.ts'
import type { Proposal } from '../engine/terms.ts'
import { LogSync } from '../parts/log/log-sync.ts'
import { applyTail, truncateTail } from '../parts/log/log-tail.ts'
import { ProposalWindow } from '../parts/log/proposal-window.ts'
import type { Configurations } from './configurations.ts'

export class ReplicatedLog {
  readonly window: ProposalWindow
  readonly syncs: LogSync
  readonly #store: LogStore
  readonly #configurations: Configurations

  constructor(options: EngineOptions, ports: EnginePorts, configurations: Configurations) {
    this.#store = ports.log
    this.#configurations = configurations
    this.syncs = new LogSync(ports.log, ports.clock, () => this.window.lastDelivered)
    this.window = new ProposalWindow(options.commitLogCount, this.syncs, options.commitLogBytesMax)
    this.window.reset(ports.log.recent, ports.log.lastZxid)
  }

  get lastZxid(): Zxid {
    return this.#store.lastZxid
  }

  /** Copies `bytes[start, end)`. */
  append(zxid: Zxid, bytes: Uint8Array, start: number, end: number): Proposal {
    assertInvariant(
      zxid > this.#store.lastZxid,
      'zxids increase in the log',
      zxid,
      this.#store.lastZxid,
    )
    const entry = this.window.push(zxid, bytes, start, end)
    this.#store.append(entry)
    this.syncs.delay.appended(entry.bytes)
    return entry
  }

  /** The greatest zxid of this log that is not above `zxid`. Undefined if that is older than the entries in memory. */
  greatestNotAbove(zxid: Zxid): Zxid | undefined {
    const { window } = this
    if (zxid < window.floor) return undefined
    const outstanding = window.outstanding().findLast((entry) => entry.zxid <= zxid)
    return outstanding?.zxid ?? window.lastNotAfter(zxid) ?? window.floor
  }

  /** Applies entries while this server is not serving, so no client sees them. */
  applyUpTo(zxid: Zxid): void {
    applyTail(this.window, this.#store, zxid)
  }

  /** Removes the entries after `zxid`, or none if the store cannot. */
  truncate(zxid: Zxid, done: () => void, progressed: () => void): void {
    assertInvariant(zxid < this.lastZxid, 'a truncation removes something', zxid)
    codeProbe('replication.truncation-begins')
    const truncated = (isDone: boolean): void => {
      if (isDone) {
        this.syncs.reset()
        this.#configurations.reloaded()
      }
      done()
    }
    truncateTail(this.window, this.#store, zxid, truncated, progressed)
  }

  /** The store has installed a snapshot. */
  reloaded(): void {
    this.syncs.reset()
    this.window.reset(this.#store.recent, this.#store.lastZxid)
    this.#configurations.reloaded()
  }
}
