/** The transport-independent interface that the client port needs from a connection. */

export interface SocketPeer {
  /** Empty if the peer has already disconnected. */
  readonly address: string
  readonly port: number
}

/** The socket never calls its listener from within one of its own methods. */
export interface SocketListener {
  /** `bytes[0, end)` are valid only during the call. The next read on any connection overwrites them. */
  chunkRead(bytes: Uint8Array, end: number): void
  /** Called when backpressure has ended and more can be written. */
  drained(): void
  /** Called once, regardless of which side closed the connection or why. */
  closed(): void
}

export interface ClientSocket {
  readonly peer: SocketPeer
  /** −1 if the descriptor is not available. */
  readonly descriptor: number
  /** The subject of the client's verified TLS certificate. It is set before the first bytes are received. */
  readonly certificateName?: string | undefined
  readonly isEncrypted?: boolean
  /** Bytes that were written but that the kernel has not accepted yet. */
  readonly queuedBytes: number
  /** Call this in the event-loop iteration that accepted the connection, unless the socket is destroyed in that iteration. */
  start(listener: SocketListener): void
  /** Enables TCP keepalive. */
  keepAlive(): void
  /**
   * @param isShared whether the bytes never change, so that they need not be copied
   * @returns whether the caller may reuse `bytes`
   */
  write(bytes: Uint8Array, start: number, end: number, isShared?: boolean): boolean
  /** Calls `sent` when the kernel has accepted all of the text, or the write has failed. */
  writeText(text: string, sent: () => void): void
  /** Keeps a paused socket writable after the peer has ended its output. Absent if pausing already does that. */
  allowHalfOpen?(): void
  pause(): void
  resume(): void
  /** Closes the connection gracefully, after the kernel has accepted all output. */
  end(): void
  /** Closes at once, discarding output that the kernel has not accepted. */
  destroy(): void
}
