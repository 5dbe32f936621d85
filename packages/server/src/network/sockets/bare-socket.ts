/**
 * A client connection that uses the TCP handle directly. Most connections never see backpressure, and a stream costs more than all other
 * work for a short session. For anything except reading, writing without blocking and destroying, the connection switches permanently to a
 * {@link StreamSocket}.
 *
 * The handle and the descriptor must not be used once the handle is closed or owned by a stream: the descriptor may have been reused.
 */
import { readSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Accepted } from './acceptance.ts'
import type { ClientSocket, SocketListener, SocketPeer } from './client-socket.ts'
import { isUsableBare, readBuffer, type TcpHandle, writeAtOnce } from './tcp-handle.ts'
import { StreamSocket } from './stream-socket.ts'

/** The cheapest socket that the runtime allows for a connection. */
export function clientSocketOf(connection: Accepted): ClientSocket {
  return connection instanceof Socket || !isUsableBare(connection)
    ? new StreamSocket(connection)
    : new BareSocket(connection)
}

export class BareSocket implements ClientSocket {
  readonly peer: SocketPeer
  readonly descriptor: number
  /** Undefined once the handle is closed or owned by the stream. */
  #handle: TcpHandle | undefined
  #stream: StreamSocket | undefined
  #listener: SocketListener | undefined
  #readBytes = 0
  #isPaused = true

  constructor(handle: TcpHandle) {
    const peer = { address: '', port: 0 }
    handle.getpeername(peer)
    this.peer = peer
    this.descriptor = handle.fd
    this.#handle = handle
  }

  get queuedBytes(): number {
    return this.#stream?.queuedBytes ?? 0
  }

  start(listener: SocketListener): void {
    const handle = this.#handle!
    this.#listener = listener
    handle.setNoDelay(true)
    handle.onread = () => this.#hasRead()
    handle.useUserBuffer(readBuffer)
    this.resume()
  }

  keepAlive(): void {
    this.#asStream()?.keepAlive()
  }

  write(bytes: Uint8Array, start: number, end: number, isShared = false): boolean {
    const isBare = this.#handle !== undefined
    const rest = isBare ? writeAtOnce(this.descriptor, bytes, start, end) : start
    return rest === end || (this.#asStream()?.write(bytes, rest, end, isShared) ?? true)
  }

  writeText(text: string, sent: () => void): void {
    const stream = this.#asStream()
    if (stream === undefined) queueMicrotask(sent)
    else stream.writeText(text, sent)
  }

  pause(): void {
    this.#isPaused = true
    this.#handle?.readStop()
    this.#stream?.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    if (this.#handle === undefined) this.#stream?.resume()
    else if (this.#handle.readStart() !== 0) this.destroy()
  }

  end(): void {
    this.#asStream()?.end()
  }

  destroy(): void {
    this.#stream?.destroy()
    this.#handle?.close(() => this.#closed())
    this.#handle = undefined
  }

  #closed(): void {
    const listener = this.#listener
    // The handle survives a few garbage collections, and would keep all of the connection's state alive through the listener.
    this.#listener = undefined
    listener?.closed()
  }

  #hasRead(): undefined {
    if (this.#handle === undefined) return
    const { bytesRead } = this.#handle
    const length = bytesRead > this.#readBytes ? bytesRead - this.#readBytes : this.#readAgain()
    this.#readBytes = bytesRead
    if (length < 0) this.destroy()
    else if (length > 0) this.#listener!.chunkRead(readBuffer, length)
  }

  /**
   * The handle does not report why a read returned no data, so this repeats the read on the descriptor.
   *
   * @returns the number of bytes that have arrived since, or −1 if the connection has ended
   */
  #readAgain(): number {
    try {
      const length = readSync(this.descriptor, readBuffer)
      return length === 0 ? -1 : length
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EAGAIN' ? 0 : -1
    }
  }

  /** Returns undefined if the handle was closed before a stream was created. */
  #asStream(): StreamSocket | undefined {
    const handle = this.#handle
    if (handle === undefined) return this.#stream
    this.#handle = undefined
    handle.readStop()
    this.#stream = new StreamSocket(handle)
    this.#stream.start(this.#listener!)
    if (this.#isPaused) this.#stream.pause()
    return this.#stream
  }
}
