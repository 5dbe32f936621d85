/** Explains a connection that fails because of TLS. A server closes it without a reason, so this probes the server with and without TLS. */
import { connect, type Socket } from 'node:net'
import { checkServerIdentity, type ConnectionOptions } from 'node:tls'
import { connectTls } from '@quorate/client/node/certificates/second-verification'
import { sniName } from '@quorate/client/node/tls-transport'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { LoadedTls } from './security-options.ts'

interface Attempt {
  readonly isAnswered: boolean
  readonly isEncrypted: boolean
  readonly error: NodeJS.ErrnoException | undefined
}

const attemptMs = 3_000
const serversMax = 9
const handshakeFailure = 'failed the TLS handshake'

export function tlsConnectOptions({ host, port }: HostPort, tls: LoadedTls): ConnectionOptions {
  const { servername = host, verifyHostname = true, ...stores } = tls
  const sni = sniName(servername)
  return {
    ...stores,
    host,
    port,
    ...(sni !== undefined && { servername: sni }),
    checkServerIdentity: (_, certificate) =>
      verifyHostname ? checkServerIdentity(servername, certificate) : undefined,
  }
}

/** @returns the cause and the remedy for each server that has a TLS problem */
export async function diagnoseTls(
  servers: readonly HostPort[],
  tls: LoadedTls | undefined,
): Promise<readonly string[]> {
  const findings = await Promise.all(
    servers.slice(0, serversMax).map(async ({ host, port }) => {
      const address = { host, port }
      const finding = await (tls ? diagnoseSecure(address, tls) : diagnosePlain(address))
      return finding && `${host}:${port} ${finding}`
    }),
  )
  return findings.filter((finding) => finding !== undefined)
}

/** Whether another attempt would fail too. A proxy also breaks off handshakes while its server is starting. */
export function isLasting(finding: string): boolean {
  return !finding.includes(handshakeFailure)
}

async function diagnosePlain(address: HostPort): Promise<string | undefined> {
  if ((await attempt(connect(address))).isAnswered) return undefined
  // This unverified connection carries no credentials.
  const { isEncrypted, error } = await attempt(
    connectTls({ ...address, rejectUnauthorized: false }),
  )
  if (!isEncrypted && !error?.code?.includes('ALERT')) return undefined
  return 'accepts only TLS, but this connection is plaintext. Pass --tls-ca and --tls-cert, or use a plaintext port.'
}

async function diagnoseSecure(address: HostPort, tls: LoadedTls): Promise<string | undefined> {
  const { isAnswered, isEncrypted, error } = await attempt(
    connectTls(tlsConnectOptions(address, tls)),
  )
  if (isAnswered || error?.syscall === 'connect' || error?.syscall === 'getaddrinfo')
    return undefined
  const code = error?.code ?? ''
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `has a certificate for another name (${error!.message.trim()}). Connect by one of its names, or pass --tls-server-name.`
  if (/SELF_SIGNED|UNABLE_TO_VERIFY|UNABLE_TO_GET_ISSUER|CERT_SIGNATURE/.test(code))
    return 'has a certificate from a CA that is not trusted. Pass the certificate of that CA with --tls-ca.'
  if (isEncrypted)
    return tls.cert === undefined
      ? 'closed the connection after the TLS handshake. It probably requires a client certificate: pass --tls-cert.'
      : "closed the connection after the TLS handshake. It probably refused the client certificate: see the server's log."
  if (!/ALERT|CERT/.test(code) && (await attempt(connect(address))).isAnswered)
    return "does not use TLS. Connect to the server's secureClientPort, or remove the TLS options."
  if (error === undefined) return undefined
  const { describeTlsError } = await import('@quorate/security/tls/tls-errors')
  return `${handshakeFailure}: ${describeTlsError(error).replaceAll('this server', 'this client')}.`
}

/** Sends `srvr`, which every server answers with text, even one that has no quorum. */
function attempt(socket: Socket): Promise<Attempt> {
  return new Promise((resolve) => {
    let isAnswered = false
    let isEncrypted = false
    let error: Error | undefined
    const timer = setTimeout(() => socket.destroy(), attemptMs)
    socket.once('secureConnect', () => (isEncrypted = true))
    socket.once('data', (chunk: Buffer) => {
      isAnswered = /^[A-Za-z]/.test(chunk.toString('latin1', 0, 1))
      socket.destroy()
    })
    socket.on('error', (cause) => (error ??= cause))
    socket.once('close', () => {
      clearTimeout(timer)
      resolve({ isAnswered, isEncrypted, error })
    })
    socket.write('srvr')
  })
}
