/**
 * A TCP proxy that imitates a faulty network.
 *
 * 1. As with TCP, bytes arrive complete and in order. Lost packets arrive late, and so does whatever was sent during a cut. A close is
 *    delivered after the bytes that precede it.
 * 2. A connection is only established while both directions are open, because the handshake needs both.
 * 3. The buffer is bounded, as in a kernel. When it is full, the sender is blocked.
 */
import { type Socket } from 'node:net'
import type { Prng } from '@quorate/simulator/prng'
import { TcpProxy } from '../../../harness/tcp-proxy.ts'

const waitingBytesMax = 262_144
/** The range of TCP's retransmission delay. */
const resendLeastMs = 200
const resendMostMs = 1_000

/** One direction between two places, for all connections. */
export class RelayedLink {
  readonly #random: Prng
  readonly #waiting = new Set<() => void>()
  #isCut = false
  delayMs = 0
  /** Chance that a part of the stream is lost, and comes later. */
  lossChance = 0
  bytesPerSecond: number = Infinity

  constructor(random: Prng) {
    this.#random = random
  }

  get isCut(): boolean {
    return this.#isCut
  }

  cut(): void {
    this.#isCut = true
  }

  heal(): void {
    this.#isCut = false
    this.delayMs = 0
    this.lossChance = 0
    this.bytesPerSecond = Infinity
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const proceed of waiting) proceed()
  }

  /** Calls back when the link has been healed. */
  whenHealed(proceed: () => void): void {
    this.#waiting.add(proceed)
  }

  forget(proceed: () => void): void {
    this.#waiting.delete(proceed)
  }

  /** How long so many bytes take. */
  travelMs(length: number): number {
    const isLost = this.lossChance > 0 && this.#random.chance(this.lossChance)
    const resentMs = isLost ? this.#random.between(resendLeastMs, resendMostMs) : 0
    return this.delayMs + resentMs + (1_000 * length) / this.bytesPerSecond
  }
}

export interface RelayPlan {
  readonly port: number
  readonly targetPort: number
  /** The direction from the connecting side to the target. */
  readonly there: RelayedLink
  readonly back: RelayedLink
  /** Replaces this text, in the first bytes from the connecting side, with one of the same length. */
  readonly rewrite?: readonly [string, string] | undefined
}

export function openRelay({
  port,
  targetPort,
  there,
  back,
  rewrite,
}: RelayPlan): Promise<TcpProxy> {
  function forward(near: Socket, dial: () => Socket): void {
    if (near.destroyed) return
    const blocked = [there, back].find(({ isCut }) => isCut)
    if (blocked !== undefined) return blocked.whenHealed(() => forward(near, dial))
    const far = dial()
    if (rewrite !== undefined)
      near.once('data', (bytes: Buffer) => {
        const at = bytes.indexOf(rewrite[0])
        if (at !== -1) bytes.write(rewrite[1], at)
      })
    Stream.forward(near, far, there)
    Stream.forward(far, near, back)
  }
  return TcpProxy.start(targetPort, { listenPort: port, allowHalfOpen: true, forward })
}

interface Part {
  /** Undefined: the stream ends here; with `isReset` the connection does. */
  readonly bytes: Buffer | undefined
  readonly isReset: boolean
  readonly dueMs: number
}

class Stream {
  readonly #source: Socket
  readonly #sink: Socket
  readonly #link: RelayedLink
  readonly #parts: Part[] = []
  readonly #proceed = (): void => this.#flush()
  #waitingBytes = 0
  #lastDueMs = 0
  #timer: NodeJS.Timeout | undefined

  /** Forwards until either socket closes. */
  static forward(source: Socket, sink: Socket, link: RelayedLink): void {
    const stream = new Stream(source, sink, link)
    source.on('data', (bytes: Buffer) => stream.#push(bytes, false))
    source.once('end', () => stream.#push(undefined, false))
    source.once('error', () => stream.#push(undefined, true))
    sink.once('close', () => stream.#sinkClosed())
  }

  private constructor(source: Socket, sink: Socket, link: RelayedLink) {
    this.#source = source
    this.#sink = sink
    this.#link = link
  }

  #push(bytes: Buffer | undefined, isReset: boolean): void {
    const length = bytes?.length ?? 0
    const now = performance.now()
    const { bytesPerSecond } = this.#link
    // Transmission times on a throttled link add up, but latencies do not.
    const dueMs = Math.max(
      now + this.#link.travelMs(length),
      this.#lastDueMs + (1_000 * length) / bytesPerSecond,
    )
    this.#lastDueMs = dueMs
    this.#parts.push({ bytes, isReset, dueMs })
    this.#waitingBytes += length
    if (this.#waitingBytes > waitingBytesMax) this.#source.pause()
    this.#flush()
  }

  #flush(): void {
    clearTimeout(this.#timer)
    for (let part = this.#parts[0]; part !== undefined; part = this.#parts[0]) {
      if (this.#link.isCut) return this.#link.whenHealed(this.#proceed)
      const waitMs = part.dueMs - performance.now()
      if (waitMs > 0) {
        this.#timer = setTimeout(this.#proceed, Math.ceil(waitMs))
        return
      }
      this.#parts.shift()
      this.#deliver(part)
    }
    if (this.#source.isPaused()) this.#source.resume()
  }

  #deliver({ bytes, isReset }: Part): void {
    if (isReset) {
      // Node leaks the handle of a socket that is reset after it has ended.
      if (this.#sink.writableEnded) this.#sink.destroy()
      else this.#sink.resetAndDestroy()
    } else if (bytes === undefined) {
      this.#sink.end()
    } else {
      this.#waitingBytes -= bytes.length
      this.#sink.write(bytes)
    }
  }

  /** The receiver has closed. The sender learns of that through the opposite direction. */
  #sinkClosed(): void {
    clearTimeout(this.#timer)
    this.#link.forget(this.#proceed)
    this.#parts.length = 0
    // Reading continues, so that this process notices when the sender closes.
    this.#source.resume()
  }
}
