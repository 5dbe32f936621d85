/**
 * A takeover fence is a failing write that a server logs before the first request of a session that has reconnected or been held. Its cxid
 * is below those of all other fences. Each server has its own range, so that it never mistakes the previous owner's fence for its own.
 */
import { pathVersionRequest } from '@quorate/protocol/client/client-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { ForwardedRequest } from '../../engine/terms.ts'

/** Deleting the root yields BadArguments on every leader, which counts as never applied when a client asks for the outcome. */
export const rootDelete: Pick<ForwardedRequest, 'type' | 'body'> = {
  type: OpCode.delete,
  body: encode(pathVersionRequest, { path: '/', version: -1 }),
}

/**
 * A fence is a transaction that changes nothing. Once it is committed, no earlier write of its session can still be applied. This is the
 * cxid of a fence for an ended session. No client uses it.
 */
export const endedFenceCxid = -600

/** @param count differs for each such fence that the server has in flight */
export function takeoverFenceCxid(serverId: number, count: number): number {
  return 0x8000_0000 | ((serverId & 0xff) << 21) | (count & 0x1f_ffff)
}

export function isTakeoverFence(cxid: number): boolean {
  return cxid <= takeoverFenceCxid(0xff, 0x1f_ffff)
}
