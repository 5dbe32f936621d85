/** A client connection on a Node socket, which can buffer output for a slow client. */
import type { Socket } from 'node:net'
import { type Accepted, readingSocket } from './acceptance.ts'
import type { ClientSocket, SocketListener, SocketPeer } from './client-socket.ts'
import { encryptAtOnce, plainDescriptorOf, unsentBytes, writeAtOnce } from './tcp-handle.ts'
import { WaitingOutput } from './waiting-output.ts'

/** A TLS write must wait while another is in flight. Up to this size, copying is cheaper than giving up the caller's buffer. */
const copiedBytesMax = 65_536

export class StreamSocket implements ClientSocket {
  readonly descriptor: number
  readonly #socket: Socket
  readonly #isEncrypted: boolean
  readonly #waiting = new WaitingOutput()
  #isEnding = false
  #listener: SocketListener | undefined

  constructor(connection: Accepted) {
    this.#socket = readingSocket(connection, (bytes, end) => this.#listener?.chunkRead(bytes, end))
    this.descriptor = plainDescriptorOf(this.#socket)
    this.#isEncrypted = 'encrypted' in this.#socket
    // 'close' follows an error, and a connection reset by the peer is not worth logging.
    this.#socket.on('error', () => {})
  }

  get peer(): SocketPeer {
    return { address: this.#socket.remoteAddress ?? '', port: this.#socket.remotePort ?? 0 }
  }

  get queuedBytes(): number {
    return unsentBytes(this.#socket) + this.#waiting.length
  }

  start(listener: SocketListener): void {
    const socket = this.#socket
    this.#listener = listener
    socket.setNoDelay(true)
    socket.on('close', () => listener.closed())
    socket.on('drain', () => {
      this.#sendWaiting()
      if (!socket.writableNeedDrain) listener.drained()
    })
  }

  keepAlive(): void {
    this.#socket.setKeepAlive(true)
  }

  write(bytes: Uint8Array, start: number, end: number, isShared = false): boolean {
    const socket = this.#socket
    if (!socket.writable || this.#isEnding) return true
    if (
      isShared &&
      end - start > copiedBytesMax &&
      (this.#isEncrypted || socket.writableNeedDrain)
    ) {
      // Encryption makes a copy, so it gets one piece at a time.
      const pieceBytes = this.#isEncrypted ? copiedBytesMax : end
      for (let at = start; at < end; at += pieceBytes)
        this.#waiting.appendShared(bytes.subarray(at, Math.min(end, at + pieceBytes)))
      this.#sendWaiting()
      return false
    }
    if (socket.writableNeedDrain) {
      this.#waiting.append(bytes, start, end)
      return true
    }
    if (this.#isEncrypted && socket.writableLength === 0)
      return encryptAtOnce(socket, bytes, start, end)
    if (this.#isEncrypted && end - start <= copiedBytesMax) {
      socket.write(Buffer.from(bytes.subarray(start, end)))
      return true
    }
    const rest = socket.writableLength > 0 ? start : writeAtOnce(this.descriptor, bytes, start, end)
    if (rest < end) socket.write(bytes.subarray(rest, end))
    return socket.writableLength === 0
  }

  writeText(text: string, sent: () => void): void {
    this.#socket.write(text, sent)
  }

  allowHalfOpen(): void {
    this.#socket.allowHalfOpen = true
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  end(): void {
    this.#isEnding = true
    this.#sendWaiting()
  }

  destroy(): void {
    this.#socket.destroy()
  }

  #sendWaiting(): void {
    const socket = this.#socket
    while (this.#waiting.length > 0 && socket.writable && !socket.writableNeedDrain)
      socket.write(this.#waiting.shift())
    if (this.#isEnding && (this.#waiting.length === 0 || !socket.writable)) socket.destroySoon()
  }
}
