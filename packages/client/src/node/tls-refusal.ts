/**
 * Finds out whether a server has refused the client's certificate. A server that closes the connection after the handshake does not
 * always say why, and a server without a leader closes it too. Only the latter answers the four-letter word `srvr`.
 */
import type { ConnectionOptions } from 'node:tls'
import { TransportRefusal } from '../session/loss-recorder.ts'
import { describeServer, type ServerAddress } from '../world.ts'
import { connectTls } from './certificates/second-verification.ts'

const probeMs = 1_000

/** A connection that was closed after the handshake, without a reply. */
interface Unanswered {
  readonly address: ServerAddress
  readonly options: ConnectionOptions
  readonly cause: unknown
  /** Whether a second connection may be opened to find the reason. */
  readonly mayProbe: boolean
  readonly signal: AbortSignal
}

/** Never rejects. @returns undefined if there is no sign of a TLS problem */
export async function tlsRefusalOf(connection: Unanswered): Promise<TransportRefusal | undefined> {
  const { address, options, cause, mayProbe, signal } = connection
  const { code = '', reason = code } = cause as { readonly code?: string; readonly reason?: string }
  const hasAlert = /^ERR_SSL_.*ALERT/.test(code)
  if (!hasAlert && !(mayProbe && (await refusesProbe(options, signal).catch(() => false))))
    return undefined
  const what = hasAlert
    ? `refused the TLS connection (${reason})`
    : 'closed the connection after the TLS handshake'
  return new TransportRefusal(`${describeServer(address)} ${what}. ${remedyFor(options)}`, {
    cause,
  })
}

function remedyFor({ cert, key, pfx }: ConnectionOptions): string {
  if (key !== undefined || pfx !== undefined)
    return "It probably refused the client certificate: check its CA, expiry and key usage, and see the server's log"
  return cert === undefined
    ? 'It probably requires a client certificate, and the client has none'
    : 'The client certificate was not sent, because tls.cert contains no private key and tls.key is not set'
}

function refusesProbe(options: ConnectionOptions, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    let isOpen = false
    const socket = connectTls(options)
    const end = (isRefused: boolean): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abandon)
      socket.destroy()
      resolve(isRefused)
    }
    const abandon = (): void => end(false)
    const timer = setTimeout(abandon, probeMs)
    signal.addEventListener('abort', abandon)
    socket.once('secureConnect', () => {
      isOpen = true
      socket.write('srvr')
    })
    socket
      .on('data', abandon)
      .on('error', () => {})
      .on('close', () => end(isOpen))
  })
}
