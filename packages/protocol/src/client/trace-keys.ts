/**
 * How Quorate's client and the servers name the same trace without a message (ADR 86). The name must not depend on the session ID, from
 * which a session's password can follow: there are so few likely IDs that a hash does not hide one.
 */

/** A client that traces its calls uses xids from here on. Release 0.8.0 counted up from 2^30, in all clients alike. */
export const tracedXidMin = 0x5000_0000
/** A client begins at a random one of this many xids, and has at least 2^28 left before they wrap. */
export const tracedXidStartCount = 0x2000_0000

/** Clients reach each other's xids over time. A shorter period would need closer clocks. */
const periodMs = 3_600_000

/**
 * The text whose SHA-256 gives the IDs of a trace and its root span.
 * @param xid at least {@link tracedXidMin}
 * @param wallMs when the request was made or received
 */
export function tracedCallKey(xid: number, wallMs: number): string {
  return `call/${xid}/${Math.floor(wallMs / periodMs)}`
}
