/** Tells TLS from plaintext by the first byte of a connection, and completes the handshake before HTTP sees it. */
import type { Socket } from 'node:net'
import type { HttpsAcceptor } from '@quorate/security/tls/https-acceptor'
import type { AdminContext } from '../admin-context.ts'
import type { ConnectionHandler } from './lazy-listener.ts'

const handshakeRecordType = 0x16
const httpsOnlyResponse =
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\nThis port accepts only HTTPS.\n'

const certificateNames = new WeakMap<Socket, string>()

/** The subject of the verified certificate that the client presented. */
export function certificateNameOf(socket: Socket): string | undefined {
  return certificateNames.get(socket)
}

/** Only a browser is redirected. A probe or `curl -f` would take a redirect for a success. */
function redirectOf(request: string): string | undefined {
  const target = /^GET (\/[!-~]*) HTTP\/1\.[01]\r\n/.exec(request)?.[1]
  const host = /\r\nhost: *([\w.:[\]-]+) *\r\n/i.exec(request)?.[1]
  const isBrowser = /\r\naccept:[^\r]*text\/html/i.test(request)
  if (target === undefined || host === undefined || !isBrowser) return undefined
  return `HTTP/1.1 307 Temporary Redirect\r\nConnection: close\r\nContent-Length: 0\r\nLocation: https://${host}${target}\r\n\r\n`
}

export function acceptWithTls(
  tcp: Socket,
  https: HttpsAcceptor,
  { admin, log }: AdminContext,
  http: ConnectionHandler,
): void {
  const { acceptsPlaintext, tls } = admin.https!
  const address = tcp.remoteAddress
  const abandon = (): void => void tcp.destroy()
  const timer = setTimeout(abandon, tls.handshakeTimeoutMs)
  const pass = (socket: Socket): void => {
    clearTimeout(timer)
    http.accept(socket)
  }
  const secure = async (): Promise<void> => {
    try {
      const { socket, certificateName } = await https.accept(tcp)
      if (certificateName !== undefined) certificateNames.set(socket, certificateName)
      if (!socket.destroyed) pass(socket)
    } catch (error) {
      const message = `Closed an HTTPS connection from ${address}: ${(error as Error).message}.`
      log.write({ level: 'warn', code: 'ADMIN_CONNECTION_REFUSED', message })
    }
  }
  tcp.once('close', () => clearTimeout(timer)).once('end', abandon)
  tcp.once('data', (bytes: Buffer) => {
    const isTls = bytes[0] === handshakeRecordType
    if (!isTls && !acceptsPlaintext) {
      tcp.end(redirectOf(bytes.toString('latin1')) ?? httpsOnlyResponse)
      return
    }
    tcp.off('end', abandon).pause().unshift(bytes)
    if (isTls) void secure()
    else pass(tcp)
  })
  tcp.resume()
}
