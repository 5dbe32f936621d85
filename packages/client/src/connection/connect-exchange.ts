/** The first frames on a connection: the client's connect request and the server's answer. */
import {
  Capability,
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
  replyHeader,
  replyHeaderLength,
} from '@quorate/protocol/client/connect-records'
import { errorName } from '@quorate/protocol/client/error-code'
import { writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** The protocol extensions that this client supports. */
const ownCapabilities =
  Capability.linearizableReads |
  Capability.outcomes |
  Capability.refusals |
  Capability.nodeTypes |
  Capability.nodeReads |
  Capability.childPages |
  Capability.subtreeDeletes |
  Capability.outcomeProofs |
  Capability.moves |
  Capability.bursts |
  Capability.partitioned |
  Capability.changes |
  Capability.subtreeHistory |
  Capability.forgetting |
  Capability.statChecks |
  Capability.keeperApi |
  Capability.keeperScans

/** Servers without Quorate's extensions ignore the bytes that hold the capabilities. */
export function connectFrame(request: Omit<ConnectRequest, 'capabilities'>): Uint8Array {
  const writer = new JuteWriter(64)
  writer.reserve(4)
  const capabilities = ownCapabilities | (request.name === undefined ? 0 : Capability.named)
  connectRequest.encode(writer, { ...request, capabilities })
  writeInt32(writer.bytes, 0, writer.position - 4)
  return writer.written()
}

/** @throws ZooKeeperError ConnectionLoss if the bytes are not a connect response. Another server may still accept the session. */
export function readConnectResponse(
  bytes: Uint8Array,
  start: number,
  end: number,
): ConnectResponse {
  // The server refused with a bare reply header. Decoding that as a connect response would read past the end of the frame.
  if (end - start === replyHeaderLength)
    throw noSession(refusalOf(replyHeader.decode(new JuteReader(bytes, start, end)).err))
  try {
    return connectResponse.decode(new JuteReader(bytes, start, end))
  } catch (cause) {
    throw noSession('its reply to the connect request is not a valid connect response', cause)
  }
}

/** Apache ZooKeeper refuses a connect request by sending a reply header. */
function refusalOf(err: number): string {
  const name = errorName(err) ?? `error ${err}`
  return name === 'NotReadOnly'
    ? 'it is in read-only mode, in which Apache ZooKeeper creates sessions only with localSessionsEnabled=true (NotReadOnly)'
    : `it rejected the connect request with ${name}`
}

function noSession(why: string, cause?: unknown): ZooKeeperError {
  return new ZooKeeperError('ConnectionLoss', {
    message: `The server did not create a session: ${why}.`,
    cause,
  })
}
