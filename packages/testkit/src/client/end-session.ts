/**
 * Ends another client's session, as its expiry would. To a server, expiry and closing are the same transaction. This code takes the
 * session over and sends the request to close it in the same write, so that the owner cannot reconnect in between. A DIGEST-MD5 login
 * adds one round trip; if the owner reconnects during it, the attempt is repeated.
 */
import type { SessionIdentity } from '@quorate/client'
import type { Link, SaslMechanism, ServerAddress, Transport } from '@quorate/client/core'
import { saslToken } from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  connectResponse,
  replyHeader,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { bytesEqual, concatBytes, readInt32, writeInt32 } from '@quorate/protocol/jute/bytes'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { JuteWriter } from '@quorate/protocol/jute/jute-writer'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'

/** A session to expire: a client, or the id and password of its session. */
export type Expirable =
  | { readonly sessionId: SessionId | undefined; readonly sessionPassword?: Uint8Array | undefined }
  | { readonly id: SessionId; readonly password: Uint8Array }

/** @throws Error if the client has never connected */
export function loginOf(owner: Expirable): SessionIdentity {
  if ('id' in owner) return owner
  const { sessionId: id } = owner
  if (id !== undefined) return { id, password: owner.sessionPassword ?? sessionPassword(id) }
  throw new Error(
    'Cannot expire the session: the client has not connected yet. Make a call with the client first.',
  )
}

/** Long enough for a follower to wait for an election. It is real time, even if the session runs on a virtual clock. */
const deadlineMs = 10_000
const pauseMs = 20
const challengeXid = 1
const responseXid = 2
const closeXid = 3
const noBytes = new Uint8Array(0)

/** How the test kit itself connects to its servers. */
export interface ServerAccess {
  readonly transport: Transport
  readonly sasl?: SaslMechanism | undefined
}

/** The owner's password is needed only if the servers have a session secret. */
export async function endSession(
  access: ServerAccess,
  servers: readonly ServerAddress[],
  { id, password: given }: SessionIdentity,
): Promise<void> {
  const computed = sessionPassword(id)
  for (const password of bytesEqual(given, computed) ? [computed] : [given, computed])
    await endWithPassword(access, servers, { id, password })
}

async function endWithPassword(
  access: ServerAccess,
  servers: readonly ServerAddress[],
  session: SessionIdentity,
): Promise<void> {
  const untilMs = performance.now() + deadlineMs
  for (let attempt = 0; performance.now() < untilMs; attempt++) {
    const server = servers[attempt % servers.length]!
    if (await isEndedBy(access, server, session, untilMs)) return
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
  }
  const names = servers.map(({ host, port }) => `${host}:${port}`).join(', ')
  throw new Error(
    `Cannot expire the session 0x${session.id.toString(16)}: no reply from ${names} within ${deadlineMs} ms. The server, or a majority of the ensemble, must be running and connected.`,
  )
}

/** Whether the server has confirmed that the session is over, by closing it or by not knowing it. */
function isEndedBy(
  { transport, sasl }: ServerAccess,
  server: ServerAddress,
  session: SessionIdentity,
  untilMs: number,
): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (isEnded: boolean): void => {
      clearTimeout(overdue)
      link.close()
      resolve(isEnded)
    }
    let hasSession = false
    const handle = (reply: JuteReader): void => {
      if (!hasSession) {
        hasSession = true
        // A timeout of 0 means that the session does not exist.
        if (connectResponse.decode(reply).timeOut === 0) settle(true)
        return
      }
      const { xid, err } = replyHeader.decode(reply)
      if (err !== 0 || xid === closeXid) settle(err === 0)
      else if (xid === challengeXid) {
        const challenge = saslToken.decode(reply).token
        const response = challenge && sasl?.().answer(challenge)
        link.send(
          concatBytes([response ? saslFrame(responseXid, response) : noBytes, closeFrame()]),
        )
      }
    }
    let received: Uint8Array = noBytes
    const link: Link = transport.dial(server, {
      opened: () =>
        link.send(
          concatBytes([
            takeOverFrame(session),
            sasl ? saslFrame(challengeXid, noBytes) : closeFrame(),
          ]),
        ),
      received: (bytes) => {
        received = concatBytes([received, bytes])
        while (received.length >= 4 && received.length >= 4 + readInt32(received, 0)) {
          const end = 4 + readInt32(received, 0)
          const reply = new JuteReader(received, 4, end)
          received = received.subarray(end)
          handle(reply)
        }
      },
      closed: () => settle(false),
    })
    const overdue = setTimeout(() => settle(false), untilMs - performance.now())
  })
}

function takeOverFrame({ id, password }: SessionIdentity): Uint8Array {
  return frame((writer) =>
    connectRequest.encode(writer, {
      protocolVersion: 0,
      lastZxidSeen: 0,
      timeOut: deadlineMs,
      sessionId: id,
      passwd: password,
      readOnly: false,
    }),
  )
}

function saslFrame(xid: number, token: Uint8Array): Uint8Array {
  return frame((writer) => {
    requestHeader.encode(writer, { xid, type: OpCode.sasl })
    saslToken.encode(writer, { token })
  })
}

function closeFrame(): Uint8Array {
  return frame((writer) =>
    requestHeader.encode(writer, { xid: closeXid, type: OpCode.closeSession }),
  )
}

function frame(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter(128)
  writer.reserve(4)
  write(writer)
  writeInt32(writer.bytes, 0, writer.position - 4)
  return writer.written()
}
