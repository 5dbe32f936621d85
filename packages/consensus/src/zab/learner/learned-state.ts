/**
 * Truncates or replaces a learner's ledger at its leader's request, before any new transaction is accepted.
 *
 * 1. The disk is changed first, and memory then matches it (ZOOKEEPER-3642, 5094). There is no intermediate state that the server could
 *    serve or vote with.
 * 2. If a truncation is impossible, the learner reconnects and asks for a snapshot (ZOOKEEPER-1549). It does the same after a DIFF with a
 *    gap or a malformed transaction, which the leader would send again and again (ZOOKEEPER-4352, 4925).
 */
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { codeProbe } from '@quorate/protocol/platform/code-probes'
import { transferLimitsOf } from '../../engine/transfer-limits.ts'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { truncateTail } from '../../parts/log/log-tail.ts'
import { describeRefusal } from '../../parts/catch-up/state-transfer.ts'
import { alignMembershipWithLedger } from '../ledger-membership.ts'
import { awaitsFirstSync } from '../first-sync.ts'
import type { RoleParts } from '../role-parts.ts'
import type { StateReceiver } from '../../engine/engine-ports.ts'

export interface LearnedStateOwner {
  /** Processes no packets until the operation is done. */
  busy(operation: (done: () => void) => void, then: () => void): void
  hold(): void
  release(): void
  /** Reconnects to ask for a snapshot: {@link LearnedState.needsSnapshot}. */
  reconnect(): void
  broken(code: LogCode, reason: string): void
  /** Tells the leader that this server is still loading its state. */
  keepAlive(): void
}

export class LearnedState {
  readonly #parts: RoleParts
  readonly #owner: LearnedStateOwner
  #receiver: StateReceiver | undefined
  #needsSnapshot = false
  #hadGap = false
  #keptAliveAtMs = 0

  constructor(parts: RoleParts, owner: LearnedStateOwner) {
    this.#parts = parts
    this.#owner = owner
  }

  /** The leader asked for an impossible truncation or sent a ledger with a gap, or this server has lost its state. */
  get needsSnapshot(): boolean {
    const { options, ports } = this.#parts
    return this.#needsSnapshot || ports.ledger.needsSnapshot || awaitsFirstSync(options, ports)
  }

  /** Handles TRUNC. */
  truncate(zxid: Zxid): void {
    codeProbe('zab.truncation-begins')
    const { window, ports } = this.#parts
    this.#owner.busy(
      (done) =>
        truncateTail(
          window,
          ports.ledger,
          zxid,
          (isDone) => {
            if (isDone) this.#logChanged()
            else codeProbe('zab.truncation-refused')
            this.#needsSnapshot = !isDone
            done()
          },
          () => this.#loadProgressed(),
        ),
      () => {
        if (this.#needsSnapshot) this.#owner.reconnect()
      },
    )
  }

  /**
   * Asks for a snapshot because the synchronisation has a gap. It does so without ending the role: the leader may need this server in order
   * to serve, and a learner that asks for a snapshot does not count towards a new epoch.
   * @returns false if this was already tried and did not help
   */
  recoverFromGap(code: LogCode, reason: string): boolean {
    if (this.#hadGap) return false
    this.#hadGap = true
    this.#needsSnapshot = true
    const { ports, logSync } = this.#parts
    ports.report({ level: 'warn', code, message: reason })
    this.#owner.busy(
      (done) => logSync.flush(done),
      () => this.#owner.reconnect(),
    )
    return true
  }

  /** Handles SNAP, which the snapshot stream follows. */
  begin(zxid: Zxid): void {
    assertInvariant(this.#receiver === undefined, 'one snapshot is received at a time')
    if (this.#parts.ports.ledger.needsSnapshot) codeProbe('zab.repair-begins')
    else codeProbe('zab.snapshot-transfer-begins')
    this.#receiver = this.#parts.ports.ledger.receiveState(zxid)
  }

  /** Consumes bytes of the stream. @returns the offset after its last byte when it is complete, else −1 */
  take(bytes: Uint8Array, start: number, end: number): number {
    const receiver = this.#receiver!
    let at: number
    try {
      at = receiver.push(bytes, start, end)
    } catch (error) {
      this.#owner.broken(...describeRefusal(error as Error))
      return -1
    }
    if (at !== -1) this.#install(receiver)
    else if (
      receiver.queuedBytes > transferLimitsOf(this.#parts.options).unwrittenSnapshotBytesMax
    ) {
      this.#owner.hold()
      receiver.onDrained = () => this.#owner.release()
    }
    return at
  }

  /** Discards an interrupted stream. */
  abort(): void {
    if (this.#receiver !== undefined) codeProbe('zab.partial-snapshot-discarded')
    this.#receiver?.abort()
    this.#receiver = undefined
  }

  #install(receiver: StateReceiver): void {
    this.#receiver = undefined
    receiver.onDrained = undefined
    let refusal: Error | undefined
    this.#owner.busy(
      (done) =>
        receiver.install(
          (error) => {
            refusal = error
            if (refusal === undefined) this.#replaced()
            done()
          },
          () => this.#loadProgressed(),
        ),
      () => {
        if (refusal === undefined) this.#needsSnapshot = false
        else this.#owner.broken(...describeRefusal(refusal))
      },
    )
  }

  /** A load may outlast initLimit. It is reported every half tick, but only while it advances: a stuck learner is still dropped. */
  #loadProgressed(): void {
    const { ports, options } = this.#parts
    if (ports.clock.nowMs - this.#keptAliveAtMs < options.tickTimeMs / 2) return
    this.#keptAliveAtMs = ports.clock.nowMs
    this.#owner.keepAlive()
  }

  /** Resets the in-memory ledger from the reloaded state, even if the role has ended meanwhile. */
  #replaced(): void {
    const { ports, window } = this.#parts
    window.reset(ports.ledger.recent, ports.ledger.lastZxid)
    this.#logChanged()
  }

  #logChanged(): void {
    const { ports, options, logSync } = this.#parts
    logSync.reset()
    if (options.reconfigEnabled) alignMembershipWithLedger(ports)
  }
}
