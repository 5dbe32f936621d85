/** TLS for the join protocol: to reach a secure client port, and to authenticate with a peer certificate on any client port. */
import { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { Link, Transport } from '@quorate/client/core'
import { JoinError } from '@quorate/cluster/join/join-error'
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { describeTlsError } from '@quorate/security/tls/tls-errors'
import {
  assertTrusted,
  HandshakeAborted,
  handshakeOf,
  peerCertificateOf,
} from '@quorate/security/peer-tls/handshake'
import { CertificateHosts } from '@quorate/security/peer-tls/certificate-hosts'
import { HostAliases } from '@quorate/security/peer-tls/host-aliases'
import { PeerVerifier } from '@quorate/security/peer-tls/peer-verifier'
import type { TlsCredentials } from '@quorate/security/tls/credentials'
import { acceptTls, dialTls } from '@quorate/security/tls/secure-sockets'
import { certifiedJoinWord } from '../network/client-port/first-bytes.ts'
import type { JoinConnection } from '../network/client-port/socket-link.ts'

/** The server is not verified here, because the join protocol authenticates both ends. */
export function secureTransport(inner: Transport, credentials: TlsCredentials): Transport {
  return tlsOver(inner, credentials, undefined)
}

/** Applies the checks of the peer ports to the certificates at both ends of a join connection. */
export class CertifiedJoins {
  readonly #credentials: TlsCredentials
  readonly #verifier: PeerVerifier

  /** @param membership returns the active configuration, if this process knows one */
  constructor(credentials: TlsCredentials, membership: () => Membership | undefined) {
    const empty = membershipOf({ members: [], version: 0 })
    const memberships = {
      get committed(): Membership {
        return membership() ?? empty
      },
      lastSeen: empty,
    }
    this.#credentials = credentials
    // No server ID is claimed on these connections, so the verifier has nothing to log.
    const log = { write: () => {} }
    this.#verifier = new PeerVerifier(memberships, new HostAliases(credentials.config), log)
  }

  transport(inner: Transport): Transport {
    return tlsOver(inner, this.#credentials, async (secure, host) => {
      assertTrusted(secure)
      if (!this.#credentials.config.verifiesServerHostname) return
      const certificate = new CertificateHosts(peerCertificateOf(secure)!)
      await this.#verifier.verifyDialled(certificate, host, host)
    })
  }

  /**
   * @param serve gets the decrypted link, and the reason if the peer's certificate is not acceptable
   * @returns the receiver of the bytes that follow the opening word
   */
  accept(
    link: Link,
    address: string,
    serve: (link: Link, refusal: string | undefined) => JoinConnection,
  ): JoinConnection {
    const stream = streamOf(link)
    const { contexts } = this.#credentials
    const secure = acceptTls(stream, contexts, 'want', contexts.hasKeyPerRole)
    const start = async (): Promise<void> => {
      await handshakeOf(secure, 'secure')
      const refusal = await this.#verify(secure, address).catch(describeRefusal)
      const inner = { send: (bytes: Uint8Array) => secure.write(bytes), close: () => secure.end() }
      const connection = serve(inner, refusal)
      secure.on('data', (bytes: Buffer) => connection.received(bytes))
    }
    start().catch(() => stream.destroy())
    return {
      // A caller sends a few kilobytes, so a full buffer means that it is not following the protocol.
      received: (bytes) => void (stream.push(bytes) || stream.destroy()),
      closed: () => void stream.destroy(),
    }
  }

  async #verify(secure: TLSSocket, address: string): Promise<undefined> {
    const shown = peerCertificateOf(secure)
    if (shown === undefined) throw new Error('it presented no certificate')
    assertTrusted(secure)
    const certificate = new CertificateHosts(shown)
    const isSelf = certificate.isSelf(secure.getX509Certificate(), address)
    if (!certificate.isForServers || (this.#credentials.config.verifiesClientHostname && !isSelf)) {
      const peer = { certificate, address, portName: 'client', disconnect: () => secure.destroy() }
      await this.#verifier.verifyJoining(peer)
    }
    return undefined
  }
}

/** @param verify if given, the handshake follows the opening word for peer certificates, and nothing is sent unless it resolves */
function tlsOver(
  inner: Transport,
  credentials: TlsCredentials,
  verify: ((secure: TLSSocket, host: string) => Promise<void>) | undefined,
): Transport {
  const dial: Transport['dial'] = (address, listener) => {
    const { host } = address
    let secure: TLSSocket | undefined
    let isClosed = false
    const close = (cause?: unknown): void => {
      if (isClosed) return
      isClosed = true
      secure?.destroy()
      link.close()
      if (cause !== undefined) listener.closed(cause)
    }
    const start = async (): Promise<void> => {
      if (verify !== undefined) link.send(Buffer.from(certifiedJoinWord))
      const { secureContext, dialContext, trust, hasKeyPerRole } = credentials.contexts
      // Present the server certificate: a joining server is not a member yet, so nothing else distinguishes it from a client.
      const own = verify !== undefined && hasKeyPerRole ? secureContext : dialContext
      const socket = dialTls(
        stream,
        { dialContext: own, trust },
        { host, rejectUnauthorized: false },
      )
      secure = socket
      await handshakeOf(socket, 'secureConnect')
      await verify?.(socket, host).catch((error: unknown) => {
        throw new JoinError('JOIN_UNAUTHORIZED', describeRefusal(error))
      })
      if (isClosed) return
      socket.on('data', (bytes: Buffer) => listener.received(bytes))
      // A TLS socket on a stream stays half open when the server ends it.
      for (const event of ['end', 'close'])
        socket.on(event, () => close(new Error('the server closed the connection')))
      listener.opened()
    }
    const link = inner.dial(address, {
      opened: () => void start().catch((error: unknown) => close(handshakeFailure(error))),
      received: (bytes) => void stream.push(bytes),
      // Data that has already arrived is decrypted first.
      closed: (cause) => (secure === undefined ? close(cause) : void stream.push(null)),
    })
    const stream = streamOf(link)
    return { send: (bytes) => void secure!.write(bytes), close: () => close() }
  }
  return { dial }
}

/** The verifier's errors have their own remedy. OpenSSL's, which have a code, do not. */
function describeRefusal(error: unknown): string {
  const remedy = '. Check ssl.quorum.keyStore and ssl.quorum.trustStore on both servers'
  return describeTlsError(error) + ('code' in (error as Error) ? remedy : '')
}

function handshakeFailure(error: unknown): Error {
  if (error instanceof JoinError) return error
  const isHangUp =
    error instanceof HandshakeAborted || (error as NodeJS.ErrnoException).code === 'ECONNRESET'
  return new Error(
    isHangUp
      ? 'it closed the connection during the TLS handshake. Check that it accepts joins and has the same TLS settings'
      : `TLS failed: ${describeTlsError(error)}`,
  )
}

function streamOf(link: Link): Duplex {
  return new Duplex({
    read: () => {},
    write(bytes: Buffer, _encoding, done) {
      link.send(new Uint8Array(bytes))
      done()
    },
    final(done) {
      link.close()
      done()
    },
    destroy(_error, done) {
      link.close()
      done()
    },
  })
}
