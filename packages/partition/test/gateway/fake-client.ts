/** The client's end of a gateway connection. */
import {
  pathWatchRequest,
  setDataRequest,
  watcherEvent,
} from '@quorate/protocol/client/client-records'
import {
  replyHeader,
  replyHeaderLength,
  requestHeader,
} from '@quorate/protocol/client/connect-records'
import { errorName } from '@quorate/protocol/client/error-code'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { concatBytes, readInt32 } from '@quorate/protocol/jute/bytes'
import { type Codec, encode, int } from '@quorate/protocol/jute/codec'
import { JuteReader } from '@quorate/protocol/jute/jute-reader'
import type { ClientLink } from '@quorate/replica/driver-port'
import { lend } from '../../../simulator/src/network/lend.ts'
import type { Gateway, GatewayConnection } from '../../src/gateway/gateway.ts'

export class FakeClient implements ClientLink {
  readonly remoteAddress = '127.0.0.1'
  readonly remotePort = 1
  readonly connection: GatewayConnection
  readonly frames: Uint8Array[] = []
  queuedBytes = 0
  writeCount = 0
  isPaused = false
  isClosed = false
  readonly #gateway: Gateway
  readonly #settle: () => void
  #xid = 0

  constructor(gateway: Gateway, settle: () => void) {
    this.#gateway = gateway
    this.#settle = settle
    this.connection = gateway.connected(this)!
  }

  sendBytes(bytes: Uint8Array): void {
    lend(bytes, (lent) => this.#gateway.serveInput(this.connection, lent, 0, lent.length))
    this.#settle()
  }

  sendFrame(frame: Uint8Array): void {
    this.sendBytes(framed(frame))
  }

  send(type: number, body: Uint8Array = new Uint8Array(0), xid: number = ++this.#xid): void {
    this.sendFrame(concatBytes([encode(requestHeader, { xid, type }), body]))
  }

  read(path: string): void {
    this.send(OpCode.getData, encode(pathWatchRequest, { path, watch: false }))
  }

  watch(path: string): void {
    this.send(OpCode.getData, encode(pathWatchRequest, { path, watch: true }))
  }

  set(path: string): void {
    this.send(OpCode.setData, encode(setDataRequest, { path, data: null, version: -1 }))
  }

  /** What has arrived since the last call: `Ok` or another error's name for a reply, and the path for an event. */
  take(): (string | undefined)[] {
    this.#settle()
    return this.frames.splice(0).map((frame) => {
      const reader = new JuteReader(frame)
      const { xid, err } = replyHeader.decode(reader)
      return xid === Xid.notification ? watcherEvent.decode(reader).path : errorName(err)
    })
  }

  /** The xids of the frames that have arrived since the last call. */
  takeXids(): number[] {
    this.#settle()
    return this.frames.splice(0).map((frame) => readInt32(frame, 0))
  }

  takeReply<Body>(codec: Codec<Body>): {
    readonly xid: number
    readonly zxid: number
    readonly body: Body
  } {
    this.#settle()
    const frame = this.frames.shift()!
    return {
      ...replyHeader.decode(new JuteReader(frame)),
      body: codec.decode(new JuteReader(frame, replyHeaderLength)),
    }
  }

  write(bytes: Uint8Array, start: number, end: number): boolean {
    this.writeCount++
    for (let at = start; at < end; at += 4 + readInt32(bytes, at))
      this.frames.push(bytes.slice(at + 4, at + 4 + readInt32(bytes, at)))
    return true
  }

  pause(): void {
    this.isPaused = true
  }

  resume(): void {
    this.isPaused = false
  }

  close(): void {
    this.isClosed = true
  }
}

export const nothing: Codec<undefined> = { encode() {}, decode: () => undefined }

export function framed(frame: Uint8Array): Uint8Array {
  return concatBytes([encode(int, frame.length), frame])
}
