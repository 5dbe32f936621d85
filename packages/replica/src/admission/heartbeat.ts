/**
 * What a server sends unrequested to a client whose requests a rate limit delays for long. The client's pings wait behind those requests,
 * and without any input it would give up the connection.
 */
import {
  encode,
  ErrorCode,
  EventType,
  KeeperState,
  record,
  replyHeader,
  watcherEvent,
  Xid,
} from '@quorate/protocol'

/**
 * Apache ZooKeeper's clients accept a reply to a ping at any time. Quorate's client would take that as proof that its last ping has
 * arrived, so it gets an event without a type, which it ignores.
 * @returns the frame without its length
 */
export function heartbeatFrame(isQuorateClient: boolean): Uint8Array {
  const header = { xid: isQuorateClient ? Xid.notification : Xid.ping, zxid: -1, err: ErrorCode.Ok }
  if (!isQuorateClient) return encode(replyHeader, header)
  const event = { type: EventType.none, state: KeeperState.syncConnected, path: '/' }
  return encode(record({ header: replyHeader, event: watcherEvent }), { header, event })
}
