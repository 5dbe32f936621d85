/** Accepts connections as raw handles, before Node wraps them in sockets. Falls back to sockets on runtimes without such handles. */
import { type Server, Socket, type SocketConstructorOpts } from 'node:net'
import { readInPlace, type Receiver, socketAround, type TcpHandle } from './tcp-handle.ts'

/** A connection from which nothing has been read. */
export type Accepted = TcpHandle | Socket

interface ListeningHandle {
  onconnection: (status: number, handle: TcpHandle | undefined) => void
}

let totalCount = 0

/** The number of connections accepted so far on all ports of this thread, which share its event loop. */
export function acceptedCount(): number {
  return totalCount
}

/**
 * @param server a listening server created with `pauseOnConnect`
 * @param failed called when a connection cannot be accepted
 */
export function acceptFrom(
  server: Server,
  accepted: (connection: Accepted) => void,
  failed: (reason: string) => void,
): void {
  const count = (connection: Accepted): void => {
    totalCount++
    accepted(connection)
  }
  server.on('error', (error) => failed(error.message))
  const listening = Reflect.get(server, '_handle') as Partial<ListeningHandle> | undefined
  if (typeof listening?.onconnection !== 'function') {
    server.on('connection', count)
    return
  }
  listening.onconnection = (status, handle) => {
    if (status !== 0 || handle === undefined) failed(`system error ${-status}`)
    else count(handle)
  }
}

/** Returns the connection as a socket that is reading. The receiver is not called before this function returns. */
export function readingSocket(connection: Accepted, receiver: Receiver): Socket {
  if (!(connection instanceof Socket)) return socketAround(connection, receiver)
  // Pass a plain Uint8Array, because a Buffer's `slice` does not copy.
  const received = ({ buffer, byteOffset, length }: Buffer): void =>
    receiver(new Uint8Array(buffer, byteOffset, length), length)
  readInPlace(connection, receiver)
  return connection.on('data', received).resume()
}

/** Returns the connection as an ordinary stream that is not reading yet. */
export function pausedSocket(connection: Accepted): Socket {
  if (connection instanceof Socket) return connection
  const options = { handle: connection, pauseOnCreate: true }
  return new Socket(options as unknown as SocketConstructorOpts)
}
