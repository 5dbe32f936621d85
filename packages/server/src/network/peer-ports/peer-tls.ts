/** TLS on the election, quorum and observer master ports, and on the connections to those of other servers. */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type NameService, plainAddress } from '@quorate/client/node/host-resolver'
import type { PeerTlsConfig } from '@quorate/config/security/peer-tls-config'
import type { PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { describeTlsError } from '@quorate/security/tls/tls-errors'
import {
  assertTrusted,
  HandshakeAborted,
  handshakeOf,
  peerCertificateOf,
} from '@quorate/security/peer-tls/handshake'
import { CertificateHosts } from '@quorate/security/peer-tls/certificate-hosts'
import { HostAliases } from '@quorate/security/peer-tls/host-aliases'
import type { Memberships } from '@quorate/security/peer-tls/member-identities'
import { type IncomingPeer, PeerVerifier } from '@quorate/security/peer-tls/peer-verifier'
import { TlsCredentials } from '@quorate/security/tls/credentials'
import { acceptTls, dialTls } from '@quorate/security/tls/secure-sockets'
import type { LogSink } from '../../logging/server-log.ts'
import { type PeerAcceptor, type ConnectionUpgrade, isTlsHandshake } from './peer-sockets.ts'
import { readingSocket } from '../sockets/acceptance.ts'
import type { PeerSocketLink } from './peer-socket-link.ts'
import { TlsCarrier } from './tls-carrier.ts'

export interface PeerTlsOptions {
  readonly config: PeerTlsConfig
  readonly credentials: Pick<TlsCredentials, 'contexts'>
  readonly memberships: Memberships
  readonly log: LogSink
  /** Default: the shared resolver. */
  readonly names?: NameService | undefined
}

/** An incoming connection that has not been admitted or refused yet. */
interface Handshake {
  readonly address: string
  readonly acceptor: PeerAcceptor
  readonly deadline: NodeJS.Timeout
  socket: Socket
}

/** The limit on incoming handshakes, for all peer ports together. */
export const handshakesMax = 128

export class PeerTls implements ConnectionUpgrade {
  readonly upgradesDials: boolean
  readonly #options: PeerTlsOptions
  readonly #verifier: PeerVerifier
  readonly #pending = new Set<Handshake>()

  constructor(options: PeerTlsOptions) {
    const { config, memberships, names, log } = options
    this.upgradesDials = config.dialsTls
    this.#options = options
    this.#verifier = new PeerVerifier(memberships, new HostAliases(config.tls, names), log)
  }

  membershipChanged(): void {
    this.#verifier.membershipChanged()
  }

  async dial(socket: Socket, host: string): Promise<Socket> {
    const { config, credentials, log } = this.#options
    const { remoteAddress = host, remotePort } = socket
    const secure = TlsCarrier.secure(socket, (stream) =>
      dialTls(stream, credentials.contexts, { host, rejectUnauthorized: true }),
    )
    try {
      await handshakeOf(secure, 'secureConnect')
      if (config.tls.verifiesServerHostname) {
        const certificate = new CertificateHosts(peerCertificateOf(secure)!)
        await this.#verifier.verifyDialled(certificate, host, remoteAddress)
      }
      if (secure.destroyed) throw new Error('it closed the connection')
      return secure
    } catch (cause) {
      secure.destroy()
      if (cause instanceof HandshakeAborted) throw cause
      const isHangUp = (cause as NodeJS.ErrnoException).code === 'ECONNRESET'
      const reason = isHangUp
        ? 'it closed the connection, as a plaintext port does. Set portUnification=true or sslQuorum=true on that server, or see its log'
        : describeTlsError(cause)
      const message = `TLS to the server at ${host}:${remotePort} failed: ${reason}.`
      log.write({ level: 'warn', code: 'PEER_TLS_FAILED', message, fields: { address: host } })
      throw new Error(`TLS failed: ${reason}`, { cause })
    }
  }

  accept(socket: Socket, acceptor: PeerAcceptor): void {
    const { handshakeTimeoutMs } = this.#options.config.tls
    if (this.#pending.size >= handshakesMax) this.#evict()
    const expire = (): void =>
      this.#refuse(handshake, `it did not finish the handshake within ${handshakeTimeoutMs} ms`)
    const handshake: Handshake = {
      address: plainAddress(socket.remoteAddress ?? 'an unknown address'),
      acceptor,
      // Input that arrived while this server was stalled is read first.
      deadline: setTimeout(() => setImmediate(expire), handshakeTimeoutMs),
      socket,
    }
    this.#pending.add(handshake)
    socket.on('error', () => {})
    // A TCP health check closes without sending anything, and is not logged.
    const abandoned = (): void => void this.#settle(handshake)
    socket.once('close', abandoned)
    socket.once('data', (first: Buffer) => {
      socket.off('close', abandoned).pause().unshift(first)
      if (isTlsHandshake(first)) void this.#acceptTls(handshake)
      else this.#acceptPlaintext(handshake)
    })
    socket.resume()
  }

  destroyPending(): void {
    for (const handshake of this.#pending) {
      this.#settle(handshake)
      handshake.socket.destroy()
    }
  }

  #acceptPlaintext(handshake: Handshake): void {
    const { config, log } = this.#options
    const { socket, address, acceptor } = handshake
    this.#settle(handshake)
    if (config.acceptsPlaintext) {
      const link = acceptor.adopt(socket)
      readingSocket(socket, (bytes, end) => link.receive(bytes, end))
      return link.offer(() => acceptor.accepted(link))
    }
    socket.destroy()
    log.write({
      level: 'warn',
      code: 'PEER_SPOKE_PLAINTEXT',
      message: `Refused a plaintext connection from ${address} on the ${acceptor.portName} port, which requires TLS. Set sslQuorum=true on that server, or portUnification=true on this one until all servers use TLS.`,
      fields: { address },
    })
  }

  async #acceptTls(handshake: Handshake): Promise<void> {
    let held: HeldLink
    try {
      held = await this.#authenticate(handshake)
    } catch (error) {
      // A healthy peer cancels dials when it changes its role or stops. One that rejects this server's certificate warns by itself.
      const { code } = error as NodeJS.ErrnoException
      const isHangUp =
        error instanceof HandshakeAborted || code === 'ECONNRESET' || code === 'EPIPE'
      return this.#refuse(handshake, describeTlsError(error), isHangUp ? 'info' : 'warn')
    }
    // Outside the try block: an error in the engine is not a failed handshake.
    if (this.#settle(handshake)) held.release(handshake.acceptor.accepted)
  }

  async #authenticate(handshake: Handshake): Promise<HeldLink> {
    const { config, credentials } = this.#options
    const { clientAuth, verifiesClientHostname } = config.tls
    const { address, acceptor } = handshake
    const { contexts } = credentials
    const secure = TlsCarrier.secure(handshake.socket, (stream) =>
      acceptTls(stream, contexts, clientAuth),
    )
    handshake.socket = secure
    await handshakeOf(secure, 'secure')
    const shown = peerCertificateOf(secure)
    if (shown !== undefined || clientAuth === 'need') assertTrusted(secure)
    const link = acceptor.adopt(secure)
    const held = new HeldLink(link)
    readingSocket(secure, (bytes, end) => link.receive(bytes, end))
    if (shown !== undefined && verifiesClientHostname) {
      const peer: IncomingPeer = {
        certificate: new CertificateHosts(shown),
        address,
        portName: acceptor.portName,
        disconnect: () => link.destroy(),
      }
      await this.#verifier.verifyIncoming(peer, contexts.hasKeyPerRole)
      secure.once('close', () => this.#verifier.disconnected(peer))
      link.mayClaim = (serverId) => {
        const isAllowed = this.#verifier.mayClaim(peer, serverId)
        if (secure.destroyed) this.#verifier.disconnected(peer)
        return isAllowed
      }
    }
    link.hasCertificate =
      shown !== undefined && (verifiesClientHostname || new CertificateHosts(shown).isForServers)
    return held
  }

  /** Evicts silent connections first, so that they cannot displace a server's handshake. */
  #evict(): void {
    const pending = [...this.#pending]
    const victim = pending.find(({ socket }) => !(socket instanceof TLSSocket)) ?? pending[0]!
    this.#refuse(victim, `more than ${handshakesMax} handshakes were in progress`)
  }

  #refuse(handshake: Handshake, reason: string, level: 'info' | 'warn' = 'warn'): void {
    if (!this.#settle(handshake)) return
    const { socket, address, acceptor } = handshake
    socket.destroy()
    this.#options.log.write({
      level,
      code: 'PEER_TLS_FAILED',
      message: `Refused ${address} on the ${acceptor.portName} port: ${reason}.`,
      fields: { address },
    })
  }

  /** @returns whether the handshake was still pending */
  #settle(handshake: Handshake): boolean {
    clearTimeout(handshake.deadline)
    return this.#pending.delete(handshake)
  }
}

/** Outlives the restarts of a server on a full disk, each of which creates its own {@link PeerTls}. */
export interface PeerTlsSource {
  readonly credentials: TlsCredentials
  create(memberships: Memberships, log: LogSink): PeerTls
  /** When the certificate in use expires, in milliseconds since 1970. */
  expiresAtMs(): number
  close(): void
}

/** @throws Error if the key store or the trust store cannot be used */
export async function openPeerTls(
  config: PeerTlsConfig,
  credentialsLog: LogSink,
): Promise<PeerTlsSource> {
  const credentials = await TlsCredentials.open(config.tls, credentialsLog)
  return {
    credentials,
    create: (memberships, log) => new PeerTls({ config, credentials, memberships, log }),
    expiresAtMs: () => credentials.expiresAtMs,
    close: () => credentials.close(),
  }
}

/** The link is paused when it holds more than this. */
const heldBytesMax = 16_384

/**
 * Buffers the input of a link while its certificate is verified. The close event is deferred too: a Zab server with a lower ID
 * sends its first election message and hangs up at once, and that message must still reach the engine.
 */
class HeldLink implements PeerLinkListener {
  readonly #link: PeerSocketLink
  readonly #chunks: Uint8Array[] = []
  #heldBytes = 0
  #closeReason: string | undefined

  constructor(link: PeerSocketLink) {
    this.#link = link
    link.attach(this)
  }

  /** Hands the link to its listener, followed by the buffered input and any deferred close. */
  release(accepted: (link: PeerSocketLink) => PeerLinkListener): void {
    this.#link.resume()
    this.#link.offer(() => {
      const listener = accepted(this.#link)
      for (const chunk of this.#chunks.splice(0)) listener.received(chunk, 0, chunk.length)
      if (this.#closeReason !== undefined) listener.closed(this.#closeReason)
      return listener
    })
  }

  received(bytes: Uint8Array, start: number, end: number): void {
    this.#chunks.push(new Uint8Array(bytes.subarray(start, end)))
    this.#heldBytes += end - start
    if (this.#heldBytes > heldBytesMax) this.#link.pause()
  }

  drained(): void {}

  closed(reason: string): void {
    this.#closeReason = reason
  }
}
