/**
 * Decides when each client's next request is executed. The replica and the partition gateway both offer every request here, and keep it
 * in their input until it is admitted. A request passes, in this order:
 *
 * - the grants, which refuse it;
 * - the bounds on the length of ClickHouse's requests, which refuse it;
 * - the administrator's limits, which delay or refuse it;
 * - the memory budget, which refuses new load while it is used up;
 * - the bounds on requests in flight, the client's own and the server's;
 * - a store that is behind, which delays the changes of heavy writers;
 * - its fair share: of one log's window for a write, and of this event-loop iteration for any other request.
 *
 * 1. Only a client's next request is ever offered, so the order of each session is unchanged.
 * 2. A client waits for one thing at a time, and is woken once for it, and only from {@link Admission.release} or {@link Admission.turnEnded}.
 * 3. What a server does by itself, such as expiry and elections, does not pass here. Neither does the resumption of a session.
 */
import { connectRequest } from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { readInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import { txnType } from '@quorate/protocol/txn/txn-records'
import type { Tree } from '@quorate/tree/tree'
import type { AccessGate } from '../access/access-gate.ts'
import type { RefusalReport } from '../access/refusals.ts'
import type { AuditSink } from '../audit/audit-event.ts'
import { auditRefusal } from '../audit/auditor.ts'
import { changesTree, isWrite, operationOf } from '../front/operations.ts'
import { hasLostBody } from '../keeper/long-requests.ts'
import { unlessMalformed } from '../malformed-record.ts'
import { AdmittedClient, noLimits, type Wait } from './admitted-client.ts'
import type { ClientDescription } from './client-description.ts'
import { heavyCostMin, loginCost, readCost, replyCost, writeCost } from './costs.ts'
import { chargeStoredWrite, LightClients } from './light-clients.ts'
import { type EnforcerPorts, LimitEnforcer } from './limit-enforcer.ts'
import type { Frame } from '../front/request-view.ts'
import { ReadSlices } from './read-slices.ts'
import { TrafficMeter } from './traffic-meter.ts'
import {
  type AdmissionCounters,
  type AdmissionView,
  noTraffic,
  type TrafficReport,
} from './traffic-report.ts'
import { type WindowClock, WriteWindow } from './write-window.ts'
import type { MemoryPressure } from '../memory/memory-pressure.ts'
import type { Thresholds } from '../front/thresholds.ts'
import { isExempt, isNewLoad } from '../memory/new-load.ts'

/** `refused` is answered with the client's `refusal`. After `waits`, the host offers the same request again when the client is woken. */
export type Verdict = 'admitted' | 'waits' | 'refused'

export interface AdmissionPorts extends EnforcerPorts {
  readonly gate: AccessGate
  readonly audit?: AuditSink | undefined
  readonly clock: WindowClock
  readonly thresholds: Thresholds
  /**
   * The value of `limitsPath`, or undefined while that is unknown. A group of a partitioned ensemble has no such port, because the gateways
   * limit and meter its clients.
   */
  readonly storedLimits: (() => Uint8Array | undefined) | undefined
  readonly memory?: MemoryPressure | undefined
  /** Shows whether a write needs more memory. A gateway has none. */
  readonly tree?: Tree
  /** Whether the requests in flight exceed the configured bounds. */
  isFull(): boolean
  /** Estimates the `replyCost` of the read in this frame. A gateway cannot, and leaves heavy reads to its groups. */
  readonly costOf?: (bytes: Uint8Array, start: number, end: number) => number
  /** Asks for a call of {@link Admission.turnEnded} after the available input has been handled. */
  requestTurnEnd(): void
  after(delayMs: number, run: () => void): void
}

/** An estimate costs a second lookup, so only this many reads after a heavy one get one. */
const estimatedCount = 1_000
/** A client that a rate delays sends several requests each time it is woken. */
const sleepMsMin = 5
/** Clients give up after two thirds of their session timeout without input, and kazoo after a third with an unanswered ping. */
const heartbeatsPerTimeout = 6

export class Admission implements AdmissionView {
  /** How often a client had to wait because the server had too many requests in flight, or a store was behind. */
  fullCount = 0
  /** Whether the store of this server, of its leader or of a follower that the quorum needs is behind with its writes, or short of space. */
  isStoreBehind = false
  /** The `replyCost` of all reads so far. */
  spentCost = 0
  readonly #ports: AdmissionPorts
  readonly #hasStore: boolean
  /** Undefined if clients are not metered. */
  readonly #meter: TrafficMeter | undefined
  readonly #limits: LimitEnforcer | undefined
  readonly #light = new LightClients()
  readonly #reads: ReadSlices
  readonly #windowsByLog = new Map<number, WriteWindow>()
  /** The clients that wait for `room`, in the order of their arrival, and those that wait for a `rate` or the `store`. */
  readonly #crowded = new Set<AdmittedClient>()
  readonly #sleeping = new Set<AdmittedClient>()
  readonly #heavyWriters = new Set<AdmittedClient>()
  /** Those of `#crowded` that go first, because each of the others may take all the room. */
  readonly #crowdedLight = new Set<AdmittedClient>()
  /** Clients whose wait may be over. */
  readonly #due = new Set<AdmittedClient>()
  #openedCount = 0
  #estimatesLeft = 0
  #isWatchingStalls = false

  constructor(ports: AdmissionPorts) {
    this.#ports = ports
    this.#hasStore = ports.tree?.storage !== undefined
    this.#reads = new ReadSlices(ports, this.#light)
    this.#meter = ports.storedLimits && new TrafficMeter(ports.clock)
    this.#limits = this.#meter && new LimitEnforcer(ports, this.#meter)
  }

  /** @param resume offers the client's waiting request again, and those after it */
  open(description: ClientDescription, resume: () => void): AdmittedClient {
    return new AdmittedClient(description, ++this.#openedCount, resume)
  }

  close(client: AdmittedClient): void {
    if (client.isClosed) return
    const { writeShare } = client
    client.isClosed = true
    if (client.wait === 'share') {
      this.#reads.remove(client)
      writeShare.window?.queue.remove(writeShare)
    }
    this.#stopWaiting(client)
    this.#limits?.forget(client)
    this.#ports.gate.forget(client)
    writeShare.window?.leave(writeShare)
    this.#releaseSoon(writeShare.window)
  }

  /** Offers a connection's first frame. It is never refused. */
  admitHandshake(client: AdmittedClient, frame: Frame): boolean {
    if (client.wait !== 'none') return false
    if (this.#meter === undefined) return true
    this.#advance()
    const { bytes, start, end } = frame
    const request = unlessMalformed(() => connectRequest.decode(new JuteReader(bytes, start, end)))
    if (request?.sessionId === 0n) {
      client.reservation ??= this.#limits!.reserveHandshake(client, frame)
      if (this.#sleeps(client)) return false
    }
    client.reservation = undefined
    client.name = request?.name
    client.isResumed = request?.sessionId !== 0n
    this.#meter.connected(
      client,
      4 + frame.end - frame.start,
      10 * writeCost(0, this.#ports.thresholds),
    )
    return true
  }

  /**
   * Offers the request `bytes[start, end)`, which has at least a header.
   * @param log identifies the log to which a write goes
   */
  admit(client: AdmittedClient, bytes: Uint8Array, start: number, end: number, log = 0): Verdict {
    if (client.wait !== 'none') return 'waits'
    if (!client.isInRun) this.#advance()
    client.isInRun = true
    const type = readInt32(bytes, start + 4)
    const operation = operationOf(type)
    let isLogged = operation.isWrite
    const { gate } = this.#ports
    const denial = gate.isActive ? gate.judge(client, operation, bytes, start, end) : ErrorCode.Ok
    if ((this.#limits?.limits.length ?? 0) > 0) {
      const frame = { bytes, start, end }
      this.#noteForeign(client, frame, denial)
      const reservation = client.reservation ?? this.#limits!.reserve(client, frame, isLogged)
      if (typeof reservation === 'number') return this.#awaitReplies(client, 'limit', reservation)
      client.reservation = reservation
    }
    if (client.reservation !== undefined && this.#sleeps(client)) return 'waits'
    const lacksMemory =
      this.#ports.memory?.isFull === true &&
      !isExempt(client.peer) &&
      isNewLoad({ bytes, start, end }, this.#ports.tree)
    const wasTooLong = hasLostBody(type, end - start) && client.peer.isKeeperClient === true
    const isRefused =
      denial !== ErrorCode.Ok || wasTooLong || lacksMemory || client.reservation?.isRefused === true
    if (isRefused) isLogged = false
    const { outstandingCount } = client.peer
    if (outstandingCount > 0) {
      if (this.#ports.isFull()) return this.#awaitReplies(client, 'room', 1)
      if (!isLogged && client.peer.replyAccount.delaysRead(outstandingCount))
        return this.#awaitReplies(client, 'replies', outstandingCount)
    }
    if (!isRefused && this.#awaitsStore(client, type, end - start)) return 'waits'
    // A read that will be deferred would show its cost too late.
    const isEstimated =
      this.#estimatesLeft > 0 ||
      type === OpCode.linearizableRead ||
      (outstandingCount > 0 && (operation.use === 'list' || type === OpCode.multiRead))
    const expected = isEstimated && !isLogged && !isRefused ? this.#estimate(bytes, start, end) : 0
    // Otherwise the reads of a herd would wait for their writes, and then all run at once.
    if (expected > 0 && outstandingCount > 0 && this.#reads.hasHeavyWaiters)
      return this.#awaitReplies(client, 'replies', 1)
    const isLogin = gate.isActive && (type === OpCode.auth || type === OpCode.sasl)
    const cost = isLogged
      ? writeCost(end - start, this.#ports.thresholds)
      : readCost(end - start, this.#ports.thresholds) + (isLogin ? loginCost : 0)
    if (
      !(isLogged ? this.#takeWrite(client, cost, log) : this.#reads.take(client, cost + expected))
    ) {
      this.#ports.counters.queued++
      client.wait = 'share'
      return 'waits'
    }
    client.reservation = undefined
    client.isWriteCharged = false
    client.prepaidCost = (outstandingCount > 0 ? client.prepaidCost : 0) + expected
    if (!operation.isUpkeep) {
      client.hasWorked = true
      this.#light.add(client.ordinal, cost)
    }
    this.#meter?.requested(client, bytes, start, end, cost)
    if (
      gate.isActive &&
      (denial === ErrorCode.Ok ? operation.paths === 'watches' : client.isResumed)
    )
      if (gate.noteWatches(client, { bytes, start, end })) this.#ports.requestTurnEnd()
    if (!isRefused) return 'admitted'
    client.refusal = wasTooLong
      ? ErrorCode.BadArguments
      : this.#reportRefusal(client, { bytes, start, end }, denial, lacksMemory)
    return 'refused'
  }

  #noteForeign(client: AdmittedClient, frame: Frame, denial: ErrorCode): void {
    const { gate } = this.#ports
    const isForeign = denial !== ErrorCode.Ok || (gate.isActive && gate.isForeign(client, frame))
    // The rules may have changed while the request waited.
    if (isForeign !== client.isForeign) this.#limits!.cancel(client)
    client.isForeign = isForeign
  }

  /** @returns the error for the client */
  #reportRefusal(
    client: AdmittedClient,
    frame: Frame,
    denial: ErrorCode,
    lacksMemory: boolean,
  ): ErrorCode {
    if (denial !== ErrorCode.Ok) {
      this.#denied(client, frame)
      return denial
    }
    if (!lacksMemory) return ErrorCode.QuotaExceeded
    this.#ports.memory!.refused()
    return ErrorCode.SystemError
  }

  /**
   * A request has been answered. No client is woken during this call.
   * @param request its frame, if that is still at hand
   */
  replied(client: AdmittedClient, type: number, lengthBytes: number, request?: Frame): void {
    if (client.isClosed) return
    const { writeShare } = client
    const cost = replyCost(lengthBytes, client.visitCount)
    client.visitCount = 0
    if (isWrite(type)) {
      writeShare.window?.answered(writeShare)
      this.#releaseSoon(writeShare.window)
    } else {
      if (cost > 0) this.#chargeReply(client, cost)
      if (type !== OpCode.ping) client.peer.replyAccount.lastReplyBytes = lengthBytes
      this.#releaseSoon(undefined)
    }
    this.#meter?.replied(client, lengthBytes, cost, request)
    if (client.lastLimits.length > 0) this.#limits!.replied(client, lengthBytes)
    const { wait } = client
    if (wait === 'replies' || wait === 'limit' || wait === 'room') this.#wakeSoon(client)
  }

  /** An event of this length has been sent for the path `bytes[start, end)`. Events are neither delayed nor limited. */
  notified(
    client: AdmittedClient,
    bytes: Uint8Array,
    start: number,
    end: number,
    lengthBytes: number,
  ): void {
    this.#meter?.advance(this.#ports.clock.nowMs)
    this.#meter?.notified(client, bytes, start, end, lengthBytes)
  }

  /** A transaction has been applied. It shows the writers of all servers. */
  applied(txn: Uint8Array): void {
    // The session's ID is the first field. Negative types (sessions and errors) are not counted.
    if (txnType(txn) > 0)
      this.#light.add(
        readInt32(txn, 0) ^ readInt32(txn, 4),
        writeCost(txn.length, this.#ports.thresholds),
      )
  }

  /** Wakes the clients that need not wait any longer. The host must be ready to execute their requests. */
  release(): void {
    if (this.#crowded.size > 0) {
      this.#wakeUntilFull(this.#crowdedLight)
      this.#wakeUntilFull(this.#crowded)
    }
    if (this.#due.size > 0)
      for (const client of Array.from(this.#due)) {
        const isDue = client.wait === 'rate' || client.peer.outstandingCount < client.outstandingMax
        if (this.#due.delete(client) && isDue) this.#wake(client)
      }
    for (const { queue, hasRoom } of this.#windowsByLog.values())
      if (!queue.isEmpty) queue.serve(hasRoom)
  }

  /** Begins the next slice of reads. */
  turnEnded(): void {
    this.#advance()
    this.#reads.turnEnded()
    if (this.#heavyWriters.size > 0)
      for (const client of this.#heavyWriters) if (!this.#isTooHeavy(client)) this.#wake(client)
    this.release()
  }

  ticked(): void {
    this.#advance()
  }

  get counters(): Readonly<AdmissionCounters> {
    return this.#ports.counters
  }

  report(): TrafficReport {
    this.#advance()
    return this.#meter?.report(this.#limits!.limits) ?? noTraffic
  }

  refusals(): RefusalReport {
    return this.#ports.gate.report()
  }

  #denied({ peer }: AdmittedClient, frame: Frame): void {
    const { counters, audit } = this.#ports
    counters.denied++
    if (audit !== undefined) auditRefusal(audit, peer, frame)
  }

  #advance(): void {
    this.#ports.gate.refresh()
    const { nowMs } = this.#ports.clock
    this.#meter?.advance(nowMs)
    this.#light.advance(nowMs)
    const stored = this.#ports.storedLimits?.()
    if (stored === undefined || !this.#limits!.load(stored)) return
    for (const client of this.#sleeping) {
      this.#limits!.cancel(client)
      client.lastLimits = noLimits
      this.#wakeSoon(client)
    }
  }

  /** @returns 0 unless the read is heavy */
  #estimate(bytes: Uint8Array, start: number, end: number): number {
    const cost = this.#ports.costOf?.(bytes, start, end) ?? 0
    const isHeavy = cost >= heavyCostMin
    this.#estimatesLeft = isHeavy ? estimatedCount : Math.max(0, this.#estimatesLeft - 1)
    return isHeavy ? cost : 0
  }

  #chargeReply(client: AdmittedClient, cost: number): void {
    const prepaid = Math.min(cost, client.prepaidCost)
    const isHeavy = cost >= heavyCostMin && this.#ports.costOf !== undefined
    if (isHeavy) this.#estimatesLeft = estimatedCount
    client.prepaidCost -= prepaid
    this.spentCost += cost
    this.#reads.charge(client, cost - prepaid, isHeavy)
    this.#light.add(client.ordinal, cost)
  }

  #takeWrite(client: AdmittedClient, cost: number, log: number): boolean {
    // The write of a lane has passed the window of its gateway.
    if (this.#meter === undefined) return true
    let window = this.#windowsByLog.get(log)
    if (window === undefined)
      this.#windowsByLog.set(log, (window = new WriteWindow(this.#ports.clock, this.#light)))
    if (window.take(client.writeShare, cost)) return true
    if (window.hasRoom()) this.#ports.requestTurnEnd()
    this.#watchStalls()
    return false
  }

  /** Frees each window that has waiting clients and has admitted nothing for a while. */
  #watchStalls(): void {
    if (this.#isWatchingStalls) return
    const windows = [...this.#windowsByLog.values()].filter(({ queue }) => !queue.isEmpty)
    if (windows.length === 0) return
    const counts = windows.map((it) => it.addedCount)
    this.#isWatchingStalls = true
    this.#ports.after(Math.max(...windows.map(({ stallMs }) => stallMs)), () => {
      this.#isWatchingStalls = false
      for (const [at, window] of windows.entries())
        if (window.addedCount === counts[at] && !window.queue.isEmpty) window.forgetAll()
      this.#ports.requestTurnEnd()
      this.#watchStalls()
    })
  }

  #awaitReplies(client: AdmittedClient, wait: Wait, outstandingMax: number): Verdict {
    assertInvariant(
      client.peer.outstandingCount > 0,
      'a client waits only for replies that will come',
    )
    client.wait = wait
    client.outstandingMax = outstandingMax
    if (wait === 'room') {
      this.#crowded.add(client)
      if (this.#light.has(client.ordinal)) this.#crowdedLight.add(client)
      this.fullCount++
    }
    return 'waits'
  }

  /** A change waits at most once, and never because of its own size. */
  #awaitsStore(client: AdmittedClient, type: number, lengthBytes: number): boolean {
    if (!this.#hasStore && !this.isStoreBehind) return false
    if (client.isWriteCharged || !changesTree(type)) return false
    const waits = this.#isTooHeavy(client)
    chargeStoredWrite(client, lengthBytes, this.#ports.clock.nowMs)
    if (!waits) return false
    client.wait = 'store'
    this.#heavyWriters.add(client)
    this.fullCount++
    return true
  }

  #isTooHeavy(client: AdmittedClient): boolean {
    return this.isStoreBehind && client.heavyUntilMs > this.#ports.clock.nowMs
  }

  /** Lets the client wait if its reservation has not begun. A long wait is divided by heartbeats. */
  #sleeps(client: AdmittedClient): boolean {
    const { reservation, peer } = client
    const waitMs = Math.ceil(reservation!.startAtMs - this.#ports.clock.nowMs)
    if (waitMs <= 0) return false
    const heartbeatMs = Math.ceil(peer.sessionTimeoutMs / heartbeatsPerTimeout) || Infinity
    client.wait = 'rate'
    this.#sleeping.add(client)
    this.#ports.after(Math.max(sleepMsMin, Math.min(waitMs, heartbeatMs)), () => {
      if (client.wait !== 'rate' || client.reservation !== reservation) return
      if (waitMs > heartbeatMs) peer.sendHeartbeat()
      this.#wakeSoon(client)
    })
    return true
  }

  #releaseSoon(window: WriteWindow | undefined): void {
    if (this.#crowded.size > 0 || window?.queue.isEmpty === false) this.#ports.requestTurnEnd()
  }

  #wakeUntilFull(clients: ReadonlySet<AdmittedClient>): void {
    for (const client of clients) {
      if (this.#ports.isFull()) return
      this.#wake(client)
    }
  }

  #wakeSoon(client: AdmittedClient): void {
    this.#due.add(client)
    this.#ports.requestTurnEnd()
  }

  #wake(client: AdmittedClient): void {
    if (client.wait === 'rate' || client.wait === 'limit')
      client.limitedUntilMs = this.#ports.clock.nowMs
    this.#stopWaiting(client)
    client.wake()
  }

  #stopWaiting(client: AdmittedClient): void {
    if (this.#crowded.delete(client)) this.#crowdedLight.delete(client)
    this.#sleeping.delete(client)
    this.#heavyWriters.delete(client)
    this.#due.delete(client)
  }
}
