/** The outcome of a TLS handshake on an existing socket. */
import { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'

/** The socket was closed without an error. */
export class HandshakeAborted extends Error {
  constructor() {
    super('the connection closed during the handshake')
  }
}

/** Also makes every later TLS error close the socket, which Node leaves to the application. */
export async function handshakeOf(
  socket: TLSSocket,
  event: 'secure' | 'secureConnect',
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(error)
      socket.destroy(error)
    }
    socket.on('error', fail)
    // A server-side socket without a tls.Server reports errors after the handshake only by this event.
    socket.on('_tlsError', fail)
    socket.once('close', () => reject(new HandshakeAborted()))
    socket.once(event, resolve)
  })
}

/**
 * Only a tls.Server checks the result of a client's verification, and it cannot use a context that is replaced on reload.
 * @throws Error if the certificate is untrusted, expired or revoked, or if the runtime does not report the result
 */
export function assertTrusted(socket: TLSSocket): void {
  const { ssl } = socket as unknown as { readonly ssl: { verifyError(): Error | null } }
  const error = ssl.verifyError()
  if (error !== null) throw error
}

/**
 * The other side's certificate, without its chain. Node 24's `getPeerX509Certificate` never frees the chain, which leaks about 5 KB for
 * each certificate in it.
 */
export function peerCertificateOf(socket: TLSSocket): X509Certificate | undefined {
  const raw = socket.getPeerCertificate()?.raw
  return raw === undefined ? undefined : new X509Certificate(raw)
}
