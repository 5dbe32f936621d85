/**
 * The stream between TLS and the TCP socket of a connection with another server. Node completes a TLS write only in the next event-loop
 * iteration, and starts no other until then, so a busy server could not send heartbeats. Over this stream, a write that the kernel has
 * accepted can be completed at once. That uses a private method of Node; without it, writes complete as usual.
 * While nothing is queued, records bypass the streams in both directions, which would cost a tenth of the write throughput.
 */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { plainDescriptorOf, readInPlace, writeAtOnce } from '../sockets/tcp-handle.ts'

/** What Node wraps around a stream that is not a socket. */
interface StreamWrap {
  finishWrite?: (handle: unknown, errorNumber: number) => void
}

/** Its handle, which TLS writes to. */
interface WrapHandle {
  onwrite?: (request: object, records: Buffer[]) => number
  finishWrite?: (request: object, errorNumber: number) => void
}

const carrierBySocket = new WeakMap<Socket, TlsCarrier>()

export class TlsCarrier extends Duplex {
  readonly tcp: Socket
  #finishWrite: (() => void) | undefined
  #writeCount = 0
  /** Whether the current write will be completed within this call. */
  #isCompleting = false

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
    readInPlace(tcp, (bytes, end) => this.#received(bytes.subarray(0, end)))
    tcp.on('data', (chunk) => {
      if (!this.push(chunk)) tcp.pause()
    })
    tcp.on('end', () => this.push(null))
    tcp.on('error', (error) => this.destroy(error))
    tcp.on('close', () => this.destroy())
  }

  /** Calls `write`, and completes the TLS write in flight as far as the kernel accepts it. A long one arrives here in several parts. */
  completeWrite(write?: () => void): void {
    const wasCompleting = this.#isCompleting
    this.#isCompleting = true
    write?.()
    for (let count = -1; count !== this.#writeCount && !this.destroyed;) {
      count = this.#writeCount
      this.#finishWrite?.()
    }
    this.#isCompleting = wasCompleting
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

  #received(bytes: Uint8Array): void {
    if (this.readableFlowing === true && this.readableLength === 0) this.emit('data', bytes)
    else if (!this.push(Buffer.from(bytes))) this.tcp.pause()
  }

  #attach(wrap: StreamWrap): void {
    const finishWrite = wrap.finishWrite?.bind(wrap)
    if (finishWrite === undefined) return
    // Node still calls this for a write that was completed early, which must not complete a later one that waits for the kernel.
    wrap.finishWrite = (handle, errorNumber) => {
      if (errorNumber !== 0 || this.writableLength === 0) finishWrite(handle, errorNumber)
    }
    const handle = Reflect.get(wrap, '_handle') as WrapHandle
    const onwrite = handle.onwrite?.bind(handle)
    let sent: object | undefined
    this.#finishWrite = () => {
      const request = sent
      sent = undefined
      if (request === undefined) wrap.finishWrite!(handle, 0)
      else handle.finishWrite!(request, 0)
    }
    if (onwrite === undefined || handle.finishWrite === undefined) return
    handle.onwrite = (request, records) => {
      if (!this.#isCompleting || this.writableLength > 0 || !this.tcp.writable)
        return onwrite(request, records)
      const bytes = records.length === 1 ? records[0]! : Buffer.concat(records)
      const rest = writeAtOnce(plainDescriptorOf(this.tcp), bytes, 0, bytes.length)
      if (rest < bytes.length) return onwrite(request, [bytes.subarray(rest)])
      this.#writeCount++
      sent = request
      return 0
    }
  }
}
