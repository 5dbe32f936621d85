/**
 * The TCP or TLS handle beneath a Node socket. It is not part of Node's public API, so all assumptions about it are in this file. If they
 * do not hold, callers fall back to the public API, which sends the same bytes a little more slowly (ADR 17).
 */
import { writeSync } from 'node:fs'
import { Socket, type SocketConstructorOpts } from 'node:net'

/** The most that one read takes from a peer. A longer burst needs several reads. */
const readBufferBytes = 262_144
/** The longest content of a TLS record. */
const recordBytesMax = 16_384

/**
 * The read buffer that all sockets of this thread share, across ports and servers. Reads never overlap, and each receiver consumes or
 * copies the bytes before it returns.
 */
export const readBuffer: Uint8Array<ArrayBuffer> = new Uint8Array(readBufferBytes)

/** The same for the content of one TLS record. `readBuffer` may still hold the records that follow it. */
const decryptedBuffer = new Uint8Array(recordBytesMax)

/** Receives `bytes[0, end)`, which are valid only during the call. */
export type Receiver = (bytes: Uint8Array, end: number) => void

/** Methods that return a number return 0, or the system's negative error number. */
export interface TcpHandle {
  /** Negative on Windows, and once the handle is closed. */
  readonly fd: number
  /** The total number of bytes read. */
  readonly bytesRead: number
  /** The total number of bytes passed to the handle for writing. */
  readonly bytesWritten: number
  /** How many of `bytesWritten` the kernel has not accepted yet. */
  readonly writeQueueSize: number
  /** Called after every read, even one without data. A return value would become the next read buffer. */
  onread: (allocated?: ArrayBuffer) => undefined
  useUserBuffer(buffer: Uint8Array): void
  readStart(): number
  readStop(): number
  getpeername(into: { address: string; port: number }): number
  setNoDelay(isOn: boolean): number
  close(closed?: () => void): void
}

/** Whether a handle can be read and written without a socket around it. */
export function isUsableBare(handle: TcpHandle): boolean {
  return (
    handle.fd >= 0 &&
    handle.bytesRead === 0 &&
    typeof handle.useUserBuffer === 'function' &&
    typeof handle.getpeername === 'function'
  )
}

function handleOf(socket: Socket): Partial<TcpHandle> | undefined {
  return (Reflect.get(socket, '_handle') as Partial<TcpHandle> | null) ?? undefined
}

/** Like `handleOf`, but undefined if the socket transforms what is written to it, as a TLS socket does. */
function plainHandleOf(socket: Socket): Partial<TcpHandle> | undefined {
  return socket.constructor === Socket ? handleOf(socket) : undefined
}

/** The descriptor for {@link writeAtOnce}, valid until the socket is destroyed. −1 if direct writes are not possible. */
export function plainDescriptorOf(socket: Socket): number {
  return plainHandleOf(socket)?.fd ?? -1
}

/** The unsent output of a socket. A stream counts a large write in full until it completes, whereas this count falls as the peer reads. */
export function unsentBytes(socket: Socket): number {
  const { writableLength } = socket
  if (writableLength === 0) return 0
  // A TLS write is always in flight for a moment, and the exact count is too slow to take after every reply.
  if (writableLength <= recordBytesMax && 'encrypted' in socket) return writableLength
  const { bytesWritten, writeQueueSize } = handleOf(socket) ?? {}
  if (bytesWritten === undefined || writeQueueSize === undefined) return writableLength
  // The queue of a TLS handle holds records, which are a little longer than their content.
  return Math.min(writableLength, socket.bytesWritten - bytesWritten + writeQueueSize)
}

/**
 * Wraps a handle in a socket that reads from the next event-loop iteration on. Node normally allocates a Buffer per read. Its `onread`
 * option avoids that, but the public API offers it only for outgoing connections.
 */
export function socketAround(handle: TcpHandle, receiver: Receiver): Socket {
  const callback = (length: number, bytes: Uint8Array): boolean => {
    receiver(bytes, length)
    return true
  }
  const options = { handle, onread: { buffer: readBuffer, callback } }
  return new Socket(options as unknown as SocketConstructorOpts).resume()
}

/**
 * Passes the input of a TCP or TLS socket to the receiver without an allocation, if this runtime allows it. The caller must still listen
 * for `data`: TLS goes on decrypting after a pause, so the stream gets that input, and all further input until its buffer is empty.
 */
export function readInPlace(socket: Socket, receiver: Receiver): void {
  const handle = handleOf(socket) ?? {}
  const { onread: toStream } = handle
  if (!toStream || !handle.useUserBuffer || handle.bytesRead === undefined) return
  const buffer = 'encrypted' in socket ? decryptedBuffer : readBuffer
  let readBytes = handle.bytesRead
  handle.onread = () => {
    const length = handle.bytesRead! - readBytes
    readBytes += length
    const isFlowing = socket.readableFlowing === true && socket.readableLength === 0
    if (length > 0 && isFlowing && !socket.destroyed) receiver(buffer, length)
    else toStream.call(handle, buffer.buffer.slice(0, length))
  }
  handle.useUserBuffer(buffer)
}

/**
 * Writes to a TLS socket. Node completes such a write later, but encrypts it during the call unless another is in flight.
 *
 * @returns whether the records have appeared in the handle's queue, so that the caller may reuse `bytes`
 */
export function encryptAtOnce(
  socket: Socket,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  const handle = handleOf(socket)
  const earlierBytes = handle?.writeQueueSize ?? 0
  socket.write(Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start))
  return (handle?.writeQueueSize ?? 0) - earlierBytes >= end - start
}

/**
 * Writes as much of `bytes[start, end)` as the kernel accepts without blocking. The connection must have no queued output.
 *
 * @returns the offset of the unwritten rest. Write that to the stream, which waits for buffer space or reports a broken connection.
 */
export function writeAtOnce(
  descriptor: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  if (descriptor < 0) return start
  try {
    return start + writeSync(descriptor, bytes, start, end - start)
  } catch {
    return start
  }
}
