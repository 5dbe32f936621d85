/**
 * How many unanswered writes a client may have, so that servers still know all their outcomes after a lost connection (ADR 106).
 *
 * A client tells the servers which outcomes it needs through the xids of its writes, because every leader logs those:
 *
 * 1. An ordinary xid says that fewer than {@link ordinaryWritesMax} earlier writes are unanswered. Servers drop the outcomes before those.
 * 2. A burst xid says nothing, so servers keep the session's outcomes, up to {@link burstWritesMax}.
 *
 * A client of an earlier release uses burst xids by chance. Servers then keep an outcome until its next write.
 */
import { type Codec, int } from '../jute/codec.ts'
import { ownSessionXidMin } from './xid-ranges.ts'

/** Every release keeps this many outcomes of each session. */
export const ordinaryWritesMax = 256
/** About 670 KB of outcomes, which lets a client write 27,000 times per second at a round trip of 150 ms. */
export const burstWritesMax = 4_096
/** A query about a whole burst takes up to 36 bytes per write, and must fit into one request. */
export const burstRequestBytesMin = 262_144

/** A prime, so that few programs repeat their requests with this period. A larger one would use up the xids sooner. */
const burstXidPeriod = 7

/** Stock clients never ask for outcomes, so their xids do not count. */
export function isBurstXid(xid: number): boolean {
  return xid >= ownSessionXidMin && xid % burstXidPeriod === 0
}

/**
 * Replaces the `writesMax` of the connect response. A server sends it unrequested, after a reply header with `Xid.window`, the zxid −1 and
 * no error. Trailing bytes are reserved for later versions.
 *
 *     int writesMax
 */
export const windowNotice: Codec<number> = int
