/**
 * The TCP handle beneath a Node socket. It is not part of Node's public API, so all assumptions about it are in this file. If they do not
 * hold, callers fall back to the public API, which sends the same bytes a little more slowly (ADR 17).
 */
import { writeSync } from 'node:fs'
import { Socket, type SocketConstructorOpts } from 'node:net'

/** The most that one read takes from a peer. A longer burst needs several reads. */
const readBufferBytes = 262_144

/**
 * The read buffer that all sockets of this thread share, across ports and servers. Reads never overlap, and each receiver consumes or
 * copies the bytes before it returns.
 */
export const readBuffer: Uint8Array<ArrayBuffer> = new Uint8Array(readBufferBytes)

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
  onread: () => undefined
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

/** Gives an existing socket the `onread` option, if this runtime allows it. The socket must have no buffered input. */
export function readInPlace(socket: Socket, receiver: Receiver): void {
  const symbols = Object.getOwnPropertySymbols(socket)
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find((it) => it.description === name),
  )
  const handle = plainHandleOf(socket)
  if (buffer === undefined || callback === undefined || handle?.useUserBuffer === undefined) return
  Reflect.set(socket, buffer, readBuffer)
  Reflect.set(socket, callback, (length: number) => receiver(readBuffer, length))
  handle.useUserBuffer(readBuffer)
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
