/** A server on a free loopback port that accepts every session and answers each request as its script says. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { connectResponse, replyHeader } from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { frame, onFrames } from '../../../../harness/frames.ts'
import type { Address } from '../../src/bench/raw-session.ts'

export interface ScriptedReply {
  readonly xid: number
  readonly zxid: number
  readonly err: number
}

export interface ScriptedServer {
  readonly address: Address
  close(): Promise<void>
}

/** @param replyTo returns the reply to a request, 'none' to stay silent, or undefined to drop the connection */
export async function startScriptedServer(
  replyTo: (xid: number, type: number) => ScriptedReply | 'none' | undefined,
): Promise<ScriptedServer> {
  const server = createServer((socket) => {
    let isConnected = false
    socket.on('error', () => socket.destroy())
    onFrames(socket, (body) => {
      if (!isConnected) {
        isConnected = true
        socket.write(frame(encode(connectResponse, session)))
        return
      }
      const type = body.readInt32BE(4)
      const reply = replyTo(body.readInt32BE(0), type)
      if (reply === undefined) socket.destroy()
      else if (reply !== 'none') {
        socket.write(frame(encode(replyHeader, reply)))
        if (type === OpCode.closeSession) socket.end()
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { address: { host: '127.0.0.1', port }, close: () => server[Symbol.asyncDispose]() }
}

const session = {
  protocolVersion: 0,
  timeOut: 30_000,
  sessionId: 5n as SessionId,
  passwd: new Uint8Array(16),
  readOnly: false,
}
