/** Starts TLS on an open connection, with this server's certificate for that role. `assertTrusted` reports the result of verification. */
import type { Duplex } from 'node:stream'
import { connect, TLSSocket } from 'node:tls'
import { verifyAgain } from '@quorate/client/node/certificates/second-verification'
import { sniName } from '@quorate/client/node/tls-transport'
import type { TlsConfig } from '@quorate/config/security/tls-config'
import type { LoadedCredentials } from './load-credentials.ts'

export type TlsContexts = Pick<
  LoadedCredentials,
  'secureContext' | 'dialContext' | 'trust' | 'hasKeyPerRole'
>

/** @param acceptsServerCertificate whether the client may present a certificate that is only for servers */
export function acceptTls(
  stream: Duplex,
  { secureContext, trust }: TlsContexts,
  clientAuth: TlsConfig['clientAuth'],
  acceptsServerCertificate = false,
): TLSSocket {
  const socket = new TLSSocket(stream, {
    isServer: true,
    secureContext,
    requestCert: clientAuth !== 'none',
    // On a server, this only makes the certificate mandatory.
    rejectUnauthorized: clientAuth === 'need',
  })
  return verifyAgain(socket, 'client', () => trust, acceptsServerCertificate ? 'server' : undefined)
}

/** The caller verifies the host, by Apache ZooKeeper's rules. */
export function dialTls(
  stream: Duplex,
  { dialContext, trust }: Pick<TlsContexts, 'dialContext' | 'trust'>,
  { host, rejectUnauthorized }: { readonly host: string; readonly rejectUnauthorized: boolean },
): TLSSocket {
  const servername = sniName(host)
  const socket = connect({
    socket: stream,
    secureContext: dialContext,
    rejectUnauthorized,
    ...(servername !== undefined && { servername }),
    checkServerIdentity: () => undefined,
  })
  return verifyAgain(socket, 'server', () => trust)
}
