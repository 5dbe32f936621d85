/** TLS for the admin port, with the same certificate checks and reloading as on the client port. */
import type { Socket } from 'node:net'
import { handshakeOf } from '../peer-tls/handshake.ts'
import type { TlsCredentials } from './credentials.ts'
import { acceptTls } from './secure-sockets.ts'
import { describeTlsError } from './tls-errors.ts'

export interface SecuredConnection {
  readonly socket: Socket
  /** The subject of the client's verified certificate, if it presented one. */
  readonly certificateName: string | undefined
}

export class HttpsAcceptor {
  readonly #credentials: TlsCredentials

  constructor(credentials: TlsCredentials) {
    this.#credentials = credentials
  }

  get expiresAtMs(): number {
    return this.#credentials.expiresAtMs
  }

  /** @throws Error with the reason for refusing the client; the socket is then closed */
  async accept(tcp: Socket): Promise<SecuredConnection> {
    const { config, contexts } = this.#credentials
    const socket = acceptTls(tcp, contexts, config.clientAuth)
    socket.disableRenegotiation()
    try {
      await handshakeOf(socket, 'secure')
      return { socket, certificateName: await this.#credentials.admitClient(socket, contexts) }
    } catch (cause) {
      socket.destroy()
      throw new Error(describeTlsError(cause), { cause })
    }
  }

  close(): void {
    this.#credentials.close()
  }
}
