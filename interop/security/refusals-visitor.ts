/**
 * Connects to a port as a client or as server 3, and goes on to its real work whatever the server has answered so far. A refusal
 * therefore counts only if the server enforces it.
 */
import { hash, randomUUID } from 'node:crypto'
import { connect, type Socket } from 'node:net'
import { connect as connectTls, type SecureVersion } from 'node:tls'
import { Perms } from '@quorate/protocol/client/acl'
import { createRequest, saslToken, setDataRequest } from '@quorate/protocol/client/client-records'
import {
  connectRequest,
  connectResponse,
  type ConnectResponse,
  replyHeader,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { OpCode } from '@quorate/protocol/client/op-code'
import { type Codec, encode } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import { encodeElectionHello } from '@quorate/protocol/peer/election-hello'
import { encodeLearnerInfo, learnerProtocolVersion } from '@quorate/protocol/peer/learner-records'
import { encodeNotification, PeerState } from '@quorate/protocol/peer/notification'
import {
  decodeQuorumAuthHeader,
  encodeQuorumAuthPacket,
  quorumAuthHeaderLength,
} from '@quorate/protocol/peer/quorum-auth-packet'
import { PacketType, quorumPacket } from '@quorate/protocol/peer/quorum-packet'
import { DigestMd5Responder } from '@quorate/protocol/sasl/digest-md5'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import type { IssuedCertificate } from '@quorate/security/development-ca'
import { frame } from '../../harness/frames.ts'
import { newSession } from '../../harness/raw-client.ts'
import type { PortName, Target } from './refusals-ensemble.ts'

export interface Credentials {
  /** Undefined: plaintext. */
  readonly tls: { readonly ca: string; readonly maxVersion?: SecureVersion } | undefined
  readonly certificate: IssuedCertificate | undefined
  readonly localAddress: string
  /** Undefined: SASL is skipped. */
  readonly user: { readonly username: string; readonly password: string } | undefined
  readonly digestUri: string
  /** Sent in place of the response to the challenge. */
  readonly response?: Uint8Array | undefined
  readonly session?: Pick<ConnectResponse, 'sessionId' | 'passwd'> | undefined
}

/** `served`: the server changed a protected node, answered a vote, or began to synchronise the visitor. */
export type Outcome = 'served' | 'disconnected' | 'NoAuth'

class Disconnected extends Error {}

const md5 = (bytes: Uint8Array): Uint8Array => hash('md5', bytes, 'buffer')

export class Visitor {
  /** What this visitor answered to the SASL challenge. */
  response: Uint8Array | undefined
  session: ConnectResponse | undefined
  readonly #target: Target
  readonly #port: PortName
  readonly #credentials: Credentials
  readonly #socket: Socket
  #input = Buffer.alloc(0)
  #isClosed = false
  #wake: () => void = () => {}
  #xid = 0

  constructor(target: Target, port: PortName, credentials: Credentials) {
    this.#target = target
    this.#port = port
    this.#credentials = credentials
    const { tls, certificate, localAddress } = credentials
    const address = { host: target.host, port: target.ports[port], localAddress }
    this.#socket =
      tls === undefined ? connect(address) : connectTls({ ...address, ...tls, ...certificate })
    this.#socket.on('error', () => {})
    this.#socket.on('data', (bytes: Buffer) => {
      this.#input = Buffer.concat([this.#input, bytes])
      this.#wake()
    })
    this.#socket.on('close', () => {
      this.#isClosed = true
      this.#wake()
    })
  }

  async visit(): Promise<Outcome> {
    try {
      if (this.#port === 'client') return await this.#write()
      await (this.#port === 'election' ? this.#vote() : this.#follow())
      return 'served'
    } catch (error) {
      if (error instanceof Disconnected) return 'disconnected'
      throw error
    } finally {
      this.#socket.destroy()
    }
  }

  /** The first visitor creates a node that only the certificate `CN=app` may change. */
  async #write(): Promise<Outcome> {
    const { sessionId = 0n as SessionId, passwd = new Uint8Array(16) } =
      this.#credentials.session ?? {}
    this.#sendFrame(encode(connectRequest, { ...newSession(30_000), sessionId, passwd }))
    this.session = connectResponse.decode(await this.#readFrame())
    await this.#logIn(async (token) => {
      const { err, body } = await this.#call(OpCode.sasl, saslToken, { token })
      return err === ErrorCode.Ok ? saslToken.decode(body).token : null
    })
    const node = { path: '/protected', data: null }
    const acl = [{ perms: Perms.all, id: { scheme: 'x509', id: 'CN=app' } }]
    await this.#call(OpCode.create, createRequest, { ...node, acl, flags: 0 })
    const { err } = await this.#call(OpCode.setData, setDataRequest, { ...node, version: -1 })
    if (err === ErrorCode.Ok) return 'served'
    if (err === ErrorCode.NoAuth) return 'NoAuth'
    throw new Error(`setData failed with ${err}`)
  }

  async #vote(): Promise<void> {
    const addresses = [{ host: '127.0.0.1', port: this.#target.vacantElectionPort }]
    this.#socket.write(encodeElectionHello({ version: 'oneAddress', serverId: 3, addresses }))
    await this.#logInAsPeer()
    const vote = { leader: 3, zxid: 0, electionEpoch: 1, peerEpoch: 0 }
    this.#sendFrame(
      encodeNotification({ ...vote, state: PeerState.looking, version: 1, config: undefined }),
    )
    while ((await this.#readFrame()).readInt() !== PeerState.leading);
  }

  async #follow(): Promise<void> {
    await this.#logInAsPeer()
    const data = encodeLearnerInfo({
      serverId: 3,
      protocolVersion: learnerProtocolVersion,
      configVersion: undefined,
      capabilities: undefined,
    })
    this.#socket.write(
      encode(quorumPacket, { type: PacketType.followerInfo, zxid: 0, data, authinfo: null }),
    )
    while ((await this.#read(4)).readInt32BE() !== PacketType.leaderInfo);
  }

  async #logInAsPeer(): Promise<void> {
    await this.#logIn(async (token) => {
      this.#socket.write(encodeQuorumAuthPacket('in-progress', token))
      const header = decodeQuorumAuthHeader(await this.#read(quorumAuthHeaderLength))
      if (typeof header === 'string') throw new Error(header)
      return await this.#read(header.tokenLength)
    })
  }

  async #logIn(exchange: (token: Uint8Array) => Promise<Uint8Array | null>): Promise<void> {
    const { user, digestUri, response } = this.#credentials
    if (user === undefined) return
    const challenge = await exchange(new Uint8Array(0))
    if (challenge === null) return
    const responder = new DigestMd5Responder({ ...user, digestUri, md5, nonce: randomUUID })
    this.response = response ?? responder.answer(challenge)!
    await exchange(this.response)
  }

  async #call<T>(type: number, codec: Codec<T>, value: T) {
    const header = encode(requestHeader, { xid: ++this.#xid, type })
    this.#sendFrame(Buffer.concat([header, encode(codec, value)]))
    const body = await this.#readFrame()
    return { err: replyHeader.decode(body).err, body }
  }

  #sendFrame(bytes: Uint8Array): void {
    this.#socket.write(frame(bytes))
  }

  async #readFrame(): Promise<JuteReader> {
    const bytes = await this.#read((await this.#read(4)).readUInt32BE())
    return new JuteReader(bytes, 0, bytes.length)
  }

  async #read(length: number): Promise<Buffer> {
    while (this.#input.length < length) {
      if (this.#isClosed) throw new Disconnected()
      await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    const bytes = this.#input.subarray(0, length)
    this.#input = this.#input.subarray(length)
    return bytes
  }
}
