/** Byte streams between servers, which a driver provides to the engine. */

/** The driver's end of one connection with a peer. */
export interface PeerLink {
  /**
   * Sends `bytes[start, end)`. Returns true if the bytes have been sent and the caller may reuse the buffer. Returns false if the link
   * keeps the buffer until they are sent; the caller must not touch it again.
   */
  write(bytes: Uint8Array, start: number, end: number): boolean
  /** Bytes written but not yet accepted by the peer. `drained` is called when this returns to 0. */
  readonly queuedBytes: number
  /** Pauses and resumes calls of `received`. Meanwhile, the peer's data waits in the socket. */
  pause(): void
  resume(): void
  /** Closes the link after sending what was written. `closed` follows, and nothing more is received. */
  close(): void
  /**
   * Whether the peer's credentials allow it to act as this server. An engine asks when a peer that has connected to it states its
   * ID, and closes the link if the answer is false. The link logs the reason. A link without credentials allows every ID.
   */
  mayClaim(serverId: number): boolean
  /** The peer's IP address, for the log. */
  readonly remoteAddress?: string | undefined
}

/** Receives the events of a link. */
export interface PeerLinkListener {
  /** The caller may reuse `bytes[start, end)` after this call. */
  received(bytes: Uint8Array, start: number, end: number): void
  drained(): void
  /** Called once, whichever side closed the link. */
  closed(reason: string): void
}

export interface DialListener {
  /** @param isIntroduced the driver has already sent {@link initialMessage} */
  opened(link: PeerLink, isIntroduced?: boolean): PeerLinkListener
  failed(reason: string): void
  /** Zab's initial message on the election port. A driver that authenticates the connection must send it first. */
  initialMessage?(): Uint8Array
}

/** An attempt to connect. After `cancel` neither of the listener's methods is called. */
export interface Dialling {
  cancel(): void
  /**
   * How long the TCP connection request has gone unanswered. It is 0 during name resolution and once the peer's kernel has accepted the
   * request, and infinite if the attempt has failed without a connection.
   */
  unansweredMs?(): number
  /** Whether the TCP connection is open and no byte has arrived on it, not even of a handshake. Default: true once the link is open. */
  isMute?(): boolean
}

/** A timer that has not fired. */
export interface Appointment {
  cancel(): void
}

export interface Clock {
  /** Milliseconds, not tied to the time of day. */
  readonly nowMs: number
  /** Calls `run` after `delayMs`, and after all input that has arrived by then, so that a local stall is not mistaken for a dead peer. */
  after(delayMs: number, run: () => void): Appointment
  /** The next delay of a periodic timer: its interval, or up to 5% less so that it fires together with others. */
  readonly alignedDelayMs?: ((intervalMs: number) => number) | undefined
}
