/**
 * Measures a failover as an application sees it. Clients write consecutive values through any server that accepts them, and the result is
 * the longest time without an acknowledged write. The user stops or kills a server separately. The clients open new sessions and pause only
 * briefly, so the measured time is due to the servers.
 *
 * 1. Each writer increments a counter in its own node. Afterwards, every reachable server must have the last acknowledged value or a later
 *    write. The node's version decides what is later, because a stalled server may execute a lower number late.
 * 2. A write without a reply is ambiguous. The writer continues with the next number on the next server.
 */
import {
  getDataResponse,
  pathRecord,
  pathWatchRequest,
  setDataRequest,
  statResponse,
} from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import type { RecordableHistogram } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { withTimedProgress } from '../terminal/polled-progress.ts'
import type { BenchOptions } from './bench-options.ts'
import { ensureKeys, KeySpace } from './key-space.ts'
import { newLatencies, recordLatency } from './latencies.ts'
import { type Address, encodeRequest, RawSession, within } from './raw-session.ts'
import type { Measured } from './report.ts'
import { sampleUsage, usageBetween } from './usage.ts'

export interface OutageResult extends Measured {
  /** Writes that were acknowledged. */
  readonly operationCount: number
  /** The longest time without any acknowledgement. */
  readonly longestGapMs: number
  /** Each writer's longest time without an acknowledgement, in ascending order. */
  readonly gapsOfWritersMs: readonly number[]
  readonly ambiguousCount: number
  /** Attempts to open a session that were refused, or not answered. */
  readonly refusedCount: number
  /** Servers that were reachable at the end and were checked for the acknowledged writes. */
  readonly verifiedServerCount: number
}

/** How long a writer waits for an answer before it tries another server. */
const waitMs = 500
const pauseMs = 5

/**
 * Each connection is one writer.
 * @throws Error when a server has lost an acknowledged write
 */
export async function runOutage(options: BenchOptions): Promise<OutageResult> {
  const { servers, connectionCount, valueSize, serverPids } = options
  const keys = new KeySpace(connectionCount, valueSize, '/bench-outage', options.acl)
  await ensureKeys(servers[0]!, keys)
  const acknowledgements = new Acknowledgements()
  const writers = Array.from(
    { length: connectionCount },
    (_, i) => new Writer(options, keys.path(i), i, acknowledgements),
  )
  const before = sampleUsage(serverPids)
  const endMs = performance.now() + options.seconds * 1_000
  await withTimedProgress('Measuring', options.seconds, () =>
    Promise.all(writers.map((writer) => writer.writeUntil(endMs))),
  )
  const usage = usageBetween(before, sampleUsage(serverPids))
  let verifiedServerCount = 0
  for (const server of servers) if (await verify(server, writers)) verifiedServerCount++
  return {
    operationCount: acknowledgements.latencies.count,
    latencies: acknowledgements.latencies,
    usage,
    longestGapMs: acknowledgements.longestGapMs,
    gapsOfWritersMs: writers.map(({ longestGapMs }) => longestGapMs).toSorted((a, b) => a - b),
    ambiguousCount: writers.reduce((sum, { ambiguousCount }) => sum + ambiguousCount, 0),
    refusedCount: writers.reduce((sum, { refusedCount }) => sum + refusedCount, 0),
    verifiedServerCount,
  }
}

/** Statistics over all writers. */
class Acknowledgements {
  readonly latencies: RecordableHistogram = newLatencies()
  longestGapMs = 0
  #lastAtMs: number | undefined

  add(sentAtMs: number, atMs: number): void {
    recordLatency(this.latencies, atMs - sentAtMs)
    this.longestGapMs = Math.max(this.longestGapMs, atMs - (this.#lastAtMs ?? atMs))
    this.#lastAtMs = atMs
  }
}

class Writer {
  readonly path: string
  /** The last number that was sent, and the last that was acknowledged. */
  written = 0
  acknowledged = 0
  /** The node's version in the last acknowledgement. */
  version = -1
  longestGapMs = 0
  ambiguousCount = 0
  refusedCount = 0
  readonly #options: BenchOptions
  readonly #acknowledgements: Acknowledgements
  #server: number
  #lastAtMs: number | undefined

  constructor(
    options: BenchOptions,
    path: string,
    server: number,
    acknowledgements: Acknowledgements,
  ) {
    this.#options = options
    this.path = path
    this.#server = server
    this.#acknowledgements = acknowledgements
  }

  async writeUntil(endMs: number): Promise<void> {
    for (; performance.now() < endMs; this.#server++) {
      const session = await this.#connect()
      if (session !== undefined) await this.#writeThrough(session, endMs)
      else await delay(pauseMs)
    }
  }

  async #connect(): Promise<RawSession | undefined> {
    const { servers } = this.#options
    try {
      const server = servers[this.#server % servers.length]!
      return await RawSession.open(server, { connectTimeoutMs: waitMs })
    } catch {
      this.refusedCount++
      return undefined
    }
  }

  /** Writes until `endMs`, or until the connection is lost or a reply times out. */
  async #writeThrough(session: RawSession, endMs: number): Promise<void> {
    try {
      while (performance.now() < endMs) {
        const sentAtMs = performance.now()
        const reply = await within(waitMs, session.call(this.#nextWrite()))
        this.#acknowledge(sentAtMs, performance.now())
        this.version = statResponse.decode(reply!).stat.version
      }
      await within(waitMs, session.close())
    } catch {
      // A write that the server refused also counts as ambiguous, because the client cannot tell the difference.
      if (this.written > this.acknowledged) this.ambiguousCount++
      session.destroy()
    }
  }

  #acknowledge(sentAtMs: number, atMs: number): void {
    this.acknowledged = this.written
    this.longestGapMs = Math.max(this.longestGapMs, atMs - (this.#lastAtMs ?? atMs))
    this.#lastAtMs = atMs
    this.#acknowledgements.add(sentAtMs, atMs)
  }

  #nextWrite(): Uint8Array {
    const data = new Uint8Array(Math.max(this.#options.valueSize, 4))
    new DataView(data.buffer).setInt32(0, ++this.written)
    return encodeRequest(OpCode.setData, setDataRequest, { path: this.path, data, version: -1 })
  }
}

/** @returns whether the server could be reached */
async function verify(server: Address, writers: readonly Writer[]): Promise<boolean> {
  const session = await RawSession.open(server, { connectTimeoutMs: 2 * waitMs }).catch(() => {})
  if (session === undefined) return false
  await session.call(encodeRequest(OpCode.sync, pathRecord, { path: '/' }))
  for (const { path, acknowledged, written, version } of writers) {
    if (acknowledged === 0) continue
    const request = encodeRequest(OpCode.getData, pathWatchRequest, { path, watch: false })
    const reply = await session.call(request)
    const { data, stat } = getDataResponse.decode(reply!)
    const { buffer, byteOffset } = data ?? new Uint8Array(4)
    const found = new DataView(buffer, byteOffset).getInt32(0)
    const isMissing = found < acknowledged && stat.version <= version
    if (isMissing || found > written)
      throw new Error(
        `${server.host}:${server.port} returned ${found} for ${path}, but the last acknowledged value is ${acknowledged} and the last value sent is ${written}.`,
      )
  }
  await session.close()
  return true
}
