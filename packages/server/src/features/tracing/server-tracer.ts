/** Traces the requests of a server's clients and the transactions of its replicas. This module is loaded only if tracing is on. */
import { performance } from 'node:perf_hooks'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import type { TracedClient, TracedRequest } from '@quorate/replica/front/request-tracer'
import { changesTree } from '@quorate/replica/front/operations'
import type { Tracer } from '../../core/tracer.ts'
import { ExportThread, type ExportOptions } from './export-thread.ts'
import { LastReply } from './last-reply.ts'
import { rankOf, TraceSelection } from './trace-selection.ts'
import { idsOf, partsOf, type RequestTiming, type Timing, type TxnTiming } from './trace-spans.ts'
import { TxnTimer, type TxnTimerOptions } from './txn-timer.ts'

export interface TracerOptions extends ExportOptions {
  /** Default: the members' addresses name the ensemble. */
  readonly ensembleName: string | undefined
}

/** What the diagnosis knows about the server. It is built after the tracer. */
export interface TraceContext {
  /** The stage that a `REQUEST_SLOW` event would name. */
  stageOf(request: RequestTiming): string
  /** The members' addresses; undefined on a standalone server. */
  readonly memberAddresses: string | undefined
}

export class ServerTracer implements Tracer {
  readonly ratio: number
  readonly txns: TxnTimer
  context: TraceContext | undefined
  readonly #lastReply = new LastReply()
  readonly #selection: TraceSelection
  readonly #thread: ExportThread
  readonly #unflushedByClient = new Map<TracedClient, RequestTiming[]>()
  /** Of the slow requests since the last {@link cite}, the slowest and the one with the lowest rank. */
  #slowest: RequestTiming | undefined
  #lowest: RequestTiming | undefined
  #slowestMs = 0
  /** Those of the previous second. */
  #exported: readonly Timing[] = []

  constructor(options: TracerOptions, config: TxnTimerOptions['config']) {
    const ratio = (this.ratio = options.ratio)
    this.#thread = new ExportThread(options)
    this.#selection = new TraceSelection(ratio, (timings) => {
      this.#unflushedByClient.clear()
      this.#exported = timings
      // A stall is detected only after the requests that it has delayed were answered.
      for (const it of timings)
        if (it.isSlow && !('role' in it)) it.stage = this.context?.stageOf(it)
      const ensemble = options.ensembleName ?? this.context?.memberAddresses
      this.#thread.send(partsOf(timings, options.serverId), ensemble)
    })
    this.txns = new TxnTimer({ config, ratio }, this.#selection)
  }

  timed(timing: TxnTiming): void {
    this.#selection.offer(timing)
  }

  samplesRead(client: TracedClient, xid: number): boolean {
    return this.#selection.wants(rankOf(client.remotePort, xid), false, false)
  }

  replied(bytes: Uint8Array, start: number, end: number): void {
    this.#lastReply.record(bytes, start, end)
  }

  answered(client: TracedClient, request: TracedRequest, lastZxid: Zxid, slowMs: number): void {
    const { type, xid, receivedAtMs, submittedAtMs } = request
    const isSlow = slowMs > 0
    const isWrite = changesTree(type)
    const zxid = isWrite ? (request.zxid ?? lastZxid) : undefined
    const rank = rankOf(zxid ?? client.remotePort, xid)
    if (type === OpCode.ping || !(isSlow || this.#selection.wants(rank, isWrite, false))) return
    const timing: RequestTiming = {
      xid,
      zxid,
      group: request.group,
      type,
      rank,
      isSlow,
      err: this.#lastReply.errorOf(type, xid),
      address: client.remoteAddress,
      port: client.remotePort,
      receivedAtMs,
      submittedAtMs,
      answeredAtMs: performance.now(),
    }
    if (this.#selection.offer(timing))
      this.#unflushedByClient.set(client, [...(this.#unflushedByClient.get(client) ?? []), timing])
    if (!isSlow) return
    if (zxid !== undefined) this.txns.slowZxid = zxid
    if (slowMs > this.#slowestMs) {
      this.#slowest = timing
      this.#slowestMs = slowMs
    }
    if (rank < (this.#lowest?.rank ?? Infinity)) this.#lowest = timing
  }

  flushed(client: TracedClient): void {
    if (this.#unflushedByClient.size === 0) return
    for (const it of this.#unflushedByClient.get(client) ?? []) it.flushedAtMs = performance.now()
    this.#unflushedByClient.delete(client)
  }

  /**
   * Returns the trace ID for a log event about the slow requests since the last call, and makes sure that this trace is exported. It is
   * that of the slowest, unless the rate limit makes the other servers leave that one out.
   */
  cite(isLogged: boolean): string | undefined {
    const slowest = this.#slowest
    const lowest = this.#lowest
    this.#slowest = this.#lowest = undefined
    this.#slowestMs = 0
    if (!isLogged || slowest === undefined || lowest === undefined) return undefined
    const chosen = [...this.#exported, ...this.#selection.timings]
    const cited = chosen.includes(slowest) ? slowest : lowest
    if (!this.#exported.includes(cited)) this.#selection.pin(cited)
    return idsOf(cited).traceId
  }

  stop(): Promise<void> {
    this.#selection.flush()
    return this.#thread.stop()
  }
}
