/**
 * A client's connection on a port that accepts TLS. It reads the first bytes, waits for its turn to do the handshake, verifies the
 * client's certificate, and then passes everything to a {@link StreamSocket}.
 *
 * 1. The listener receives no byte before the client is verified, or is known to use plaintext on a port that allows it.
 * 2. A connection that has sent nothing does not count as an outstanding handshake.
 */
import type { Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ClientTlsConfig } from '@quorate/config/security/client-tls-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { describeTlsError } from '@quorate/security/tls/tls-errors'
import type { TlsCredentials } from '@quorate/security/tls/credentials'
import { acceptTls } from '@quorate/security/tls/secure-sockets'
import { type Accepted, pausedSocket } from '../sockets/acceptance.ts'
import type { ClientSocket, SocketListener, SocketPeer } from '../sockets/client-socket.ts'
import { StreamSocket } from '../sockets/stream-socket.ts'
import { plainDescriptorOf } from '../sockets/tcp-handle.ts'
import type { Handshake, HandshakeQueue } from './handshake-queue.ts'

/** What all TLS clients of a server share. */
export interface SharedTlsState {
  readonly config: ClientTlsConfig
  readonly credentials: TlsCredentials
  readonly handshakes: HandshakeQueue
  /** Handshakes that were refused because too many were outstanding. */
  exceededCount: number
  /** Handshakes that failed or timed out. */
  failedCount: number
}

export interface TlsClientSocketOptions {
  readonly tls: SharedTlsState
  readonly allowsPlaintext: boolean
  readonly report: (code: LogCode, message: string) => void
}

/** The first byte of a TLS connection. As the start of a frame length it would mean more than 350 MiB. */
const handshakeRecordType = 0x16
/** A queued connection is read up to this many bytes, so that the server notices a client that disconnects. */
const earlyBytesMax = 16_384

export class TlsClientSocket implements ClientSocket, Handshake {
  readonly peer: SocketPeer
  readonly descriptor: number
  certificateName: string | undefined
  readonly #options: TlsClientSocketOptions
  /** The TCP socket, and from the start of the handshake the TLS socket around it. */
  #socket: Socket
  /** Undefined until the listener may receive bytes. */
  #stream: StreamSocket | undefined
  #listener: SocketListener | undefined
  #earlyBytes: Buffer | undefined
  #timeout: NodeJS.Timeout | undefined
  #isAbandoned = false

  constructor(connection: Accepted, options: TlsClientSocketOptions) {
    const socket = pausedSocket(connection).on('error', () => {})
    this.#socket = socket
    this.#options = options
    this.peer = { address: socket.remoteAddress ?? '', port: socket.remotePort ?? 0 }
    this.descriptor = plainDescriptorOf(socket)
  }

  get queuedBytes(): number {
    return this.#stream?.queuedBytes ?? 0
  }

  get isEncrypted(): boolean {
    return 'encrypted' in this.#socket
  }

  start(listener: SocketListener): void {
    this.#listener = listener
    this.#socket.setNoDelay(true).on('close', this.#closed).on('data', this.#receivedEarly).resume()
    if (!this.#options.allowsPlaintext) this.#startTimeout()
  }

  /** Called by the handshake queue. */
  begin(): void {
    const tcp = this.#socket
    if (tcp.destroyed || !tcp.writable) return this.destroy()
    const { credentials, config } = this.#options.tls
    tcp.off('close', this.#closed).off('data', this.#receivedEarly).pause()
    tcp.unshift(this.#earlyBytes)
    this.#earlyBytes = undefined
    const { contexts } = credentials
    const socket = acceptTls(tcp, contexts, config.tls.clientAuth)
    this.#socket = socket
    socket.disableRenegotiation()
    const failed = (error: Error): void => this.#failHandshake(describeTlsError(error))
    // Without a tls.Server, Node reports errors after the handshake only as _tlsError.
    socket.on('error', failed).on('_tlsError', failed).on('close', this.#closed)
    socket.once('secure', () => void this.#verify(socket, contexts))
    this.#startTimeout()
  }

  keepAlive(): void {
    this.#socket.setKeepAlive(true)
  }

  write(bytes: Uint8Array, start: number, end: number, isShared = false): boolean {
    return this.#stream!.write(bytes, start, end, isShared)
  }

  writeText(text: string, sent: () => void): void {
    this.#stream!.writeText(text, sent)
  }

  allowHalfOpen(): void {
    this.#stream?.allowHalfOpen()
  }

  pause(): void {
    this.#stream?.pause()
  }

  resume(): void {
    this.#stream?.resume()
  }

  end(): void {
    if (this.#stream === undefined) this.destroy()
    else this.#stream.end()
  }

  destroy(): void {
    this.#isAbandoned = true
    this.#endHandshake()
    this.#socket.destroy()
  }

  readonly #closed = (): void => {
    this.#isAbandoned = true
    this.#endHandshake()
    this.#listener!.closed()
  }

  readonly #receivedEarly = (bytes: Buffer): void => {
    if (this.#isAbandoned) return
    if (this.#earlyBytes !== undefined) this.#earlyBytes = Buffer.concat([this.#earlyBytes, bytes])
    else if (bytes[0] === handshakeRecordType) this.#enqueue(bytes)
    else return this.#receivedPlaintext(bytes)
    if (this.#earlyBytes!.length > earlyBytesMax) this.#socket.pause()
  }

  #receivedPlaintext(bytes: Buffer): void {
    if (!this.#options.allowsPlaintext) {
      return this.#refuse(
        'CLIENT_SPOKE_PLAINTEXT',
        'Received plaintext on the TLS client port. Enable TLS in the client (zookeeper.client.secure=true), or connect to a plaintext clientPort.',
      )
    }
    this.#socket.off('data', this.#receivedEarly).pause().unshift(bytes)
    this.#establish()
  }

  #enqueue(bytes: Buffer): void {
    const { tls } = this.#options
    this.#earlyBytes = bytes
    // The time in the queue is not the client's fault. The limit for connections without a session covers it.
    clearTimeout(this.#timeout)
    if (tls.handshakes.add(this)) return
    tls.exceededCount++
    this.#refuse(
      'CLIENT_HANDSHAKES_EXCEEDED',
      `Refused a TLS handshake because ${tls.config.handshakesMax} are outstanding. The client will retry. Raise netty.server.outstandingHandshake.limit to allow more.`,
    )
  }

  async #verify(socket: TLSSocket, contexts: TlsCredentials['contexts']): Promise<void> {
    try {
      this.certificateName = await this.#options.tls.credentials.admitClient(socket, contexts)
    } catch (error) {
      return this.#failHandshake(describeTlsError(error))
    }
    if (!this.#isAbandoned) this.#establish()
  }

  #establish(): void {
    this.#endHandshake()
    this.#socket.off('close', this.#closed)
    this.#stream = new StreamSocket(this.#socket)
    this.#stream.start(this.#listener!)
  }

  #startTimeout(): void {
    const { handshakeTimeoutMs } = this.#options.tls.config.tls
    const reason = `it did not finish within ${handshakeTimeoutMs} ms (ssl.handshakeDetectionTimeoutMillis)`
    if (handshakeTimeoutMs > 0)
      this.#timeout = setTimeout(() => this.#failHandshake(reason), handshakeTimeoutMs)
  }

  #failHandshake(reason: string): void {
    if (this.#stream !== undefined || this.#isAbandoned) return this.destroy()
    this.#options.tls.failedCount++
    this.#refuse('CLIENT_TLS_FAILED', `The TLS handshake failed: ${reason.replace(/\.$/, '')}.`)
  }

  #refuse(code: LogCode, message: string): void {
    this.#options.report(code, message)
    this.destroy()
  }

  #endHandshake(): void {
    clearTimeout(this.#timeout)
    this.#options.tls.handshakes.remove(this)
  }
}
