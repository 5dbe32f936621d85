/** A connection whose xids a scenario chooses. The checkers assume that xids never repeat, so it does not report to them. */
import {
  connectRequest,
  connectResponse,
  type ConnectResponse,
} from '@quorate/protocol/client/connect-records'
import { decode, encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { FaultTargets } from '../../src/faults/fault.ts'
import { FrameReader } from '../../src/client/frame-reader.ts'
import { encodeOperation, framed, readReplyHeader } from '../../src/client/operation-codec.ts'
import type { Operation } from '../../src/client/operation.ts'
import { Host } from '../../src/host.ts'
import type { EnsembleServer } from '../../src/server/ensemble-server.ts'

export interface BareConnection {
  readonly session: ConnectResponse
  /** The ErrorCode of each reply so far. */
  readonly errors: readonly number[]
  send(xid: number, operation: Operation): void
}

/** @param taken the session to take over. Without it, the server creates one. */
export function* bareConnection(
  { world, network }: FaultTargets,
  server: EnsembleServer,
  taken?: ConnectResponse,
): Generator<() => boolean, BareConnection> {
  const host = new Host(`bare-${server.host.name}`, world.scheduler)
  network.addHost(host)
  host.powerOn()
  const request = encode(connectRequest, {
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeOut: 6_000,
    sessionId: taken?.sessionId ?? (0n as SessionId),
    passwd: taken?.passwd ?? new Uint8Array(16),
    readOnly: false,
  })
  const endpoint = network.dial(host, server.host.name, {
    opened: () => endpoint.send(framed(request)),
    failed() {},
  })
  const frames = new FrameReader()
  const errors: number[] = []
  let session: ConnectResponse | undefined
  const received = (bytes: Uint8Array): void => {
    for (const frame of frames.push(bytes))
      if (session === undefined) session = decode(connectResponse, frame.slice())
      else errors.push(readReplyHeader(frame).err)
  }
  endpoint.handler = { received, drained() {}, closed() {} }
  yield () => session !== undefined
  return {
    session: session!,
    errors,
    send: (xid, operation) => endpoint.send(encodeOperation(xid, operation)),
  }
}
