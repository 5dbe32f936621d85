/** One connection to a server's client port. It queues the frames that arrive and does not interpret them. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'
import {
  connectRequest,
  type ConnectRequest,
  connectResponse,
  type ConnectResponse,
} from '@quorate/protocol/client/connect-records'
import { OpCode } from '@quorate/protocol/client/op-code'
import { decode, encode } from '@quorate/protocol/jute/codec'
import type { SessionId } from '@quorate/protocol/txn/zxid'
import { frame, onFrames } from './frames.ts'

const frameTimeoutMs = 30_000
const connectTimeoutMs = 10_000
/** A starting Apache server may accept a connection and never reply on it. */
const probeTimeoutMs = 1_500
const emptyBody = new Uint8Array(0)

export interface Dial {
  /** Default: 127.0.0.1. */
  readonly host?: string | undefined
  readonly tls?: ConnectionOptions | undefined
}

export function dial(port: number, { host = '127.0.0.1', tls }: Dial = {}): Socket {
  const socket = tls === undefined ? connect({ host, port }) : connectTls({ ...tls, host, port })
  return socket.setNoDelay(true)
}

export function newSession(timeOut: number): ConnectRequest {
  return {
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeOut,
    sessionId: 0n as SessionId,
    passwd: new Uint8Array(16),
    readOnly: false,
  }
}

export class FrameTimeoutError extends Error {
  override readonly name = 'FrameTimeoutError'
}

export class RawClient {
  readonly socket: Socket
  readonly #frames: Uint8Array[] = []
  #isClosed = false
  #wake: (() => void) | undefined

  private constructor(socket: Socket) {
    this.socket = socket
    onFrames(socket, (body) => {
      this.#frames.push(new Uint8Array(body))
      this.#wake?.()
    })
    socket.on('close', () => {
      this.#isClosed = true
      this.#wake?.()
    })
    // 'close' follows, and it is all that a test needs to know.
    socket.on('error', () => {})
  }

  /** Opens a connection without a session. */
  static async connect(port: number, options: Dial = {}): Promise<RawClient> {
    const socket = dial(port, options)
    const signal = AbortSignal.timeout(connectTimeoutMs)
    try {
      await once(socket, options.tls === undefined ? 'connect' : 'secureConnect', { signal })
    } catch (cause) {
      socket.destroy()
      throw new Error(`no connection to port ${port}: ${String(cause)}`, { cause })
    }
    return new RawClient(socket)
  }

  /** The server has closed the connection and no frame is left in the queue. */
  get isClosed(): boolean {
    return this.#isClosed && this.#frames.length === 0
  }

  /** The number of queued frames. */
  get pendingCount(): number {
    return this.#frames.length
  }

  /** Sends bytes without a length prefix. */
  sendBytes(bytes: Uint8Array): void {
    if (!this.#isClosed) this.socket.write(bytes)
  }

  sendFrame(body: Uint8Array): void {
    this.sendBytes(frame(body))
  }

  sendRequest(xid: number, type: number, body: Uint8Array = emptyBody): void {
    this.sendBytes(frame(requestBytes(xid, type, body)))
  }

  /** The next frame without its length, or undefined when the server has closed the connection. */
  async nextFrame(timeoutMs: number = frameTimeoutMs): Promise<Uint8Array | undefined> {
    const deadline = performance.now() + timeoutMs
    for (;;) {
      const next = this.#frames.shift()
      if (next !== undefined) return next
      if (this.#isClosed) return undefined
      if (!(await this.#arrival(deadline - performance.now())))
        throw new FrameTimeoutError(`no frame and no close within ${timeoutMs} ms`)
    }
  }

  /** Waits until the server closes the connection. Frames that arrive meanwhile are queued. @returns false after the timeout */
  async awaitClose(timeoutMs: number = frameTimeoutMs): Promise<boolean> {
    const deadline = performance.now() + timeoutMs
    while (!this.#isClosed) if (!(await this.#arrival(deadline - performance.now()))) return false
    return true
  }

  /** Sends the connect request. @returns undefined if the server closes the connection instead of replying */
  async handshake(
    request: ConnectRequest,
    timeoutMs: number = frameTimeoutMs,
  ): Promise<ConnectResponse | undefined> {
    this.sendFrame(encode(connectRequest, request))
    const answer = await this.nextFrame(timeoutMs)
    return answer === undefined ? undefined : decode(connectResponse, answer)
  }

  destroy(): void {
    this.socket.destroy()
  }

  #arrival(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(
        () => {
          this.#wake = undefined
          resolve(false)
        },
        Math.max(0, timeoutMs),
      )
      this.#wake = () => {
        clearTimeout(timer)
        this.#wake = undefined
        resolve(true)
      }
    })
  }
}

export async function acceptsConnections(port: number, options: Dial = {}): Promise<boolean> {
  const client = await RawClient.connect(port, options).catch(() => undefined)
  client?.destroy()
  return client !== undefined
}

/** Whether a session can be opened now. The session is closed again. */
export async function acceptsSessions(port: number, options: Dial = {}): Promise<boolean> {
  let client: RawClient | undefined
  try {
    client = await RawClient.connect(port, options)
    const response = await client.handshake(newSession(10_000), probeTimeoutMs)
    if (response === undefined || response.timeOut <= 0) return false
    client.sendRequest(1, OpCode.closeSession)
    await client.nextFrame(probeTimeoutMs)
    return true
  } catch {
    return false
  } finally {
    client?.destroy()
  }
}

export function requestBytes(xid: number, type: number, body: Uint8Array = emptyBody): Uint8Array {
  const bytes = Buffer.allocUnsafe(8 + body.length)
  bytes.writeInt32BE(xid, 0)
  bytes.writeInt32BE(type, 4)
  bytes.set(body, 8)
  return bytes
}
