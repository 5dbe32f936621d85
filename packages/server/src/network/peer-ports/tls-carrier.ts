/**
 * The stream between TLS and the TCP socket of a connection with another server. Node completes a TLS write only in the next event-loop
 * iteration, and starts no other until then, so a busy server could not send heartbeats. Over this stream, a write that the kernel has
 * accepted can be completed at once. That uses a private method of Node; without it, writes complete as usual.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'

/** What Node wraps around a stream that is not a socket. */
interface StreamWrap {
  finishWrite?: (handle: unknown, errorNumber: number) => void
}

const carrierBySocket = new WeakMap<Socket, TlsCarrier>()

export class TlsCarrier extends Duplex {
  readonly tcp: Socket
  #finishWrite: (() => void) | undefined
  #writeCount = 0

  /** Starts TLS over a new carrier. */
  static secure(tcp: Socket, start: (stream: Duplex) => TLSSocket): TLSSocket {
    const carrier = new TlsCarrier(tcp)
    const secure = start(carrier)
    // Only the top layer reacts to the end of input, after it has read everything.
    secure.allowHalfOpen = false
    carrierBySocket.set(secure, carrier)
    carrier.#attach(Reflect.get(Reflect.get(secure, '_handle') ?? {}, '_parentWrap') ?? {})
    return secure
  }

  static of(socket: Socket): TlsCarrier | undefined {
    return carrierBySocket.get(socket)
  }

  private constructor(tcp: Socket) {
    super()
    this.tcp = tcp
    tcp.allowHalfOpen = true
    tcp.on('data', (chunk) => this.push(chunk) || tcp.pause())
    tcp.on('end', () => this.push(null))
    tcp.on('error', (error) => this.destroy(error))
    tcp.on('close', () => this.destroy())
  }

  /** Completes the TLS write in flight, as far as the kernel accepts it. A long one arrives here in several parts. */
  completeWrite(): void {
    for (let count = -1; count !== this.#writeCount && !this.destroyed;) {
      count = this.#writeCount
      this.#finishWrite?.()
    }
  }

  override _read(): void {
    this.tcp.resume()
  }

  override _writev(
    chunks: { readonly chunk: Buffer }[],
    done: (error?: Error | null) => void,
  ): void {
    const { tcp } = this
    let isQueued = false
    this.#writeCount++
    tcp.cork()
    for (const { chunk } of chunks.slice(0, -1)) tcp.write(chunk)
    tcp.write(chunks.at(-1)!.chunk, (error) => {
      if (isQueued) done(error)
    })
    tcp.uncork()
    isQueued = tcp.writableLength > 0
    if (!isQueued) done()
  }

  override _final(done: () => void): void {
    this.tcp.end(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.tcp.destroy()
    done(error)
  }

  #attach(wrap: StreamWrap): void {
    const finishWrite = wrap.finishWrite?.bind(wrap)
    if (finishWrite === undefined) return
    // Node still calls this for a write that was completed early, which must not complete a later one that waits for the kernel.
    wrap.finishWrite = (handle, errorNumber) => {
      if (errorNumber !== 0 || this.writableLength === 0) finishWrite(handle, errorNumber)
    }
    const handle: unknown = Reflect.get(wrap, '_handle')
    this.#finishWrite = () => wrap.finishWrite!(handle, 0)
  }
}
