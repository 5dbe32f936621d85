/**
 * A client that is cheap enough to run by the ten thousand. It pings, times out, reconnects and restores its watches as the Java client
 * does, but discards all of a reply except its head.
 */
import { randomInt } from 'node:crypto'
import { connect, type Socket } from 'node:net'
import {
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
  replyHeader,
  replyHeaderLength,
} from '@quorate/protocol/client/connect-records'
import { ErrorCode, errorName } from '@quorate/protocol/client/error-code'
import { multiResponse } from '@quorate/protocol/client/multi-records'
import { OpCode, Xid } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import { frame } from '../../harness/frames.ts'
import { newSession } from '../../harness/raw-client.ts'
import { ping } from './requests.ts'

export const sessionTimeoutMs = 30_000
/** Holds the error codes of a failed multi with 300 operations. */
const headBytesMax = 4_096
const empty = Buffer.alloc(0)
const readBuffer = Buffer.allocUnsafe(2 ** 20)
const clients = new Set<LightClient>()
setInterval(() => {
  const nowMs = performance.now()
  for (const client of clients) client.tick(nowMs)
}, 250).unref()

/** The errors of all clients in this process. `ConnectionLoss` counts connections, and `SessionRefused` clients that got no session. */
export const errorCountsByName: Map<string, number> = new Map()

export function countError(name: string, count = 1): void {
  errorCountsByName.set(name, (errorCountsByName.get(name) ?? 0) + count)
}

interface Call {
  readonly request: Buffer
  readonly resolve?: (body: Buffer | undefined) => void
}

export class LightClient {
  socket!: Socket
  /** Called for each watch event, and when the connection is lost. */
  onEvent: (() => void) | undefined
  readonly #ports: readonly number[]
  readonly #watches: Buffer[] = []
  #calls: Call[] = []
  #session: ConnectRequest
  #zxid = 0
  #dialCount = 0
  #isConnected = false
  #sentAtMs = 0
  #receivedAtMs = 0
  #head: Buffer = empty
  #missingBytes = 0

  /** Tries the ports in turn. Calls wait for the connection. */
  constructor(
    ports: readonly number[],
    timeoutMs: number = sessionTimeoutMs,
    extensions: Pick<ConnectRequest, 'capabilities'> = {},
  ) {
    this.#ports = ports
    this.#session = { ...newSession(timeoutMs), ...extensions }
    clients.add(this)
    this.#dial()
  }

  get isAlive(): boolean {
    return clients.has(this)
  }

  /** @returns the head of the reply's body, or undefined after an error, which is counted */
  call(request: Buffer): Promise<Buffer | undefined> {
    if (!this.isAlive) return Promise.resolve(undefined)
    if (this.#isConnected) this.#send(request)
    return new Promise((resolve) => this.#calls.push({ request, resolve }))
  }

  /** Sends a `setWatches` request. If the server accepts it, each later connection repeats it. */
  async watch(request: Buffer): Promise<boolean> {
    const isAccepted = (await this.call(request)) !== undefined
    if (isAccepted) this.#watches.push(request)
    return isAccepted
  }

  /** Drops the connection without closing the session. */
  abandon(): void {
    clients.delete(this)
    this.socket.destroy()
    this.#failCalls()
  }

  tick(nowMs: number): void {
    const { timeOut } = this.#session
    const silenceMsMax = timeOut * (this.#isConnected ? 2 / 3 : 1 / this.#ports.length)
    if (nowMs - this.#receivedAtMs > silenceMsMax) this.socket.destroy()
    else if (this.#isConnected && nowMs - this.#sentAtMs > timeOut / 3 - 1_000) this.#send(ping)
  }

  #dial(): void {
    if (!this.isAlive) return
    this.socket = connect({
      host: '127.0.0.1',
      port: this.#ports[this.#dialCount++ % this.#ports.length]!,
      // One source address has too few ports.
      localAddress: `127.0.1.${randomInt(1, 255)}`,
      noDelay: true,
      onread: { buffer: readBuffer, callback: (size) => this.#read(readBuffer.subarray(0, size)) },
    })
    this.socket.on('error', () => {}).on('close', () => this.#closed())
    this.#head = empty
    this.#missingBytes = 0
    this.#receivedAtMs = performance.now()
    const request = { ...this.#session, lastZxidSeen: this.#zxid }
    this.#send(frame(encode(connectRequest, request)))
  }

  #send(bytes: Buffer): void {
    this.#sentAtMs = performance.now()
    this.socket.write(bytes)
  }

  #closed(): void {
    if (!this.isAlive) return
    if (this.#isConnected) {
      this.#isConnected = false
      countError('ConnectionLoss')
      this.#failCalls()
    }
    // Once the servers refuse sessions, retries by each further client would use up the time limit.
    const dialCountMax = errorCountsByName.has('SessionRefused') ? 1 : 6
    if (this.#session.sessionId === 0n && this.#dialCount >= dialCountMax) {
      countError('SessionRefused')
      this.abandon()
    } else setTimeout(() => this.#dial(), randomInt(1_000))
  }

  #failCalls(): void {
    for (const { resolve } of this.#calls.splice(0)) resolve?.(undefined)
    this.onEvent?.()
  }

  #read(chunk: Buffer): true {
    this.#receivedAtMs = performance.now()
    while (chunk.length > 0 && this.isAlive) {
      if (this.#missingBytes === 0) {
        if (this.#head.length > 0) chunk = Buffer.concat([this.#head, chunk])
        const frameBytes = chunk.length < 4 ? Infinity : 4 + chunk.readInt32BE(0)
        const headBytes = Math.min(frameBytes, headBytesMax)
        this.#head = Buffer.from(chunk.subarray(0, headBytes))
        if (chunk.length < headBytes) break
        this.#missingBytes = frameBytes
      }
      const usedBytes = Math.min(this.#missingBytes, chunk.length)
      this.#missingBytes -= usedBytes
      if (this.#missingBytes > 0) break
      if (this.#isConnected) this.#replied(this.#head.subarray(4))
      else this.#connected(decode(connectResponse, this.#head.subarray(4)))
      this.#head = empty
      chunk = chunk.subarray(usedBytes)
    }
    return true
  }

  #connected({ timeOut, sessionId, passwd }: ConnectResponse): void {
    if (timeOut <= 0) {
      countError(this.#session.sessionId === 0n ? 'SessionRefused' : 'SessionExpired')
      return this.abandon()
    }
    this.#session = { ...this.#session, timeOut, sessionId, passwd }
    this.#isConnected = true
    this.#calls = [...this.#watches.map((request) => ({ request })), ...this.#calls]
    for (const { request } of this.#calls) this.#send(request)
  }

  #replied(head: Buffer): void {
    const xid = head.readInt32BE(0)
    if (xid === Xid.notification) return this.onEvent?.()
    if (xid === Xid.ping) return
    const { zxid, err } = decode(replyHeader, head)
    const { request, resolve } = this.#calls.shift()!
    const body = head.subarray(replyHeaderLength)
    const code = err || (request.readInt32BE(8) === OpCode.multi ? multiError(body) : 0)
    this.#zxid = Math.max(this.#zxid, zxid)
    if (code !== 0) countError(errorName(code) ?? String(code))
    resolve?.(code === 0 ? body : undefined)
    if (code === ErrorCode.SessionExpired) this.abandon()
  }
}

function multiError(body: Buffer): number {
  if (body.readInt32BE(0) !== OpCode.error) return 0
  const codes = decode(multiResponse, body).map((it) => ('err' in it ? it.err : 0))
  return codes.find((code) => code !== 0) ?? 0
}
