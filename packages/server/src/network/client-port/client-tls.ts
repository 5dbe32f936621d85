/** TLS for the client ports of one server. This module is loaded only if a port uses TLS. */
import type { ClientTlsConfig } from '@quorate/config/security/client-tls-config'
import type { LogCode } from '@quorate/protocol/log-codes/log-codes'
import { TlsCredentials } from '@quorate/security/tls/credentials'
import type { LogSink } from '../../logging/server-log.ts'
import type { Accepted } from '../sockets/acceptance.ts'
import type { ClientSocket } from '../sockets/client-socket.ts'
import { HandshakeQueue } from './handshake-queue.ts'
import { type SharedTlsState, TlsClientSocket } from './tls-client-socket.ts'

/** Handshakes that have begun and wait for their client. */
const runningHandshakesMax = 256

export class ClientTls implements SharedTlsState {
  readonly config: ClientTlsConfig
  readonly credentials: TlsCredentials
  readonly handshakes: HandshakeQueue
  exceededCount = 0
  failedCount = 0

  /** @throws Error if the key store or the trust store cannot be used */
  static async open(config: ClientTlsConfig, log: LogSink): Promise<ClientTls> {
    return new ClientTls(config, await TlsCredentials.open(config.tls, log))
  }

  private constructor(config: ClientTlsConfig, credentials: TlsCredentials) {
    this.config = config
    this.credentials = credentials
    this.handshakes = new HandshakeQueue({
      runningMax: runningHandshakesMax,
      outstandingMax: config.handshakesMax,
    })
  }

  /** @param report receives the reason why a connection is refused */
  socketOf(
    connection: Accepted,
    allowsPlaintext: boolean,
    report: (code: LogCode, message: string) => void,
  ): ClientSocket {
    return new TlsClientSocket(connection, { tls: this, allowsPlaintext, report })
  }

  close(): void {
    this.credentials.close()
  }
}
