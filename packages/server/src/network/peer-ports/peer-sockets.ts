/** Applies common options to the sockets between servers, and tracks the open ones. */
import type { Socket } from 'node:net'
import { hostResolver, type HostResolver } from '@quorate/client/node/host-resolver'
import type { PeerLinkListener } from '@quorate/consensus/engine/peer-link'
import { type Enter, PeerSocketLink } from './peer-socket-link.ts'
import { TlsCarrier } from './tls-carrier.ts'

export interface PeerAcceptor {
  /** The port, as messages name it. */
  readonly portName: string
  /** Wraps the upgraded socket in a link. The caller passes the socket's data to the link. */
  readonly adopt: (socket: Socket) => PeerSocketLink
  /** Hands the link to the engine. */
  readonly accepted: (link: PeerSocketLink) => PeerLinkListener
}

/** A step between a TCP connection with another server and its link, such as a TLS handshake. */
export interface ConnectionUpgrade {
  /** Whether outgoing connections are upgraded. Incoming ones always pass through `accept`. */
  readonly upgradesDials: boolean
  /** Takes a socket from which nothing has been read, and admits or destroys it. */
  accept(socket: Socket, acceptor: PeerAcceptor): void
  /**
   * Upgrades a connected socket. Destroying that socket cancels the upgrade.
   * @param host the name or address that was dialled
   * @returns the socket to use, from which nothing has been read
   */
  dial(socket: Socket, host: string): Promise<Socket>
  /** Destroys the incoming connections that have not become links. */
  destroyPending(): void
}

/** Whether the first bytes of a connection are a TLS handshake record. No plaintext protocol between servers starts with this byte. */
export function isTlsHandshake(bytes: Uint8Array): boolean {
  return bytes[0] === 0x16
}

export interface PeerSocketOptions {
  /** How long a connection may be idle before the kernel sends TCP keepalive probes. */
  readonly keepAliveDelayMs: number
  /** Default: connections are plaintext. */
  readonly upgrade?: ConnectionUpgrade | undefined
}

export class PeerSockets {
  readonly names: HostResolver = hostResolver
  readonly #options: PeerSocketOptions
  readonly #open = new Set<PeerSocketLink>()
  #emptied: (() => void) | undefined

  constructor(options: PeerSocketOptions) {
    this.#options = options
  }

  get upgrade(): ConnectionUpgrade | undefined {
    return this.#options.upgrade
  }

  /** Wraps a connected socket in a link. */
  adopt(socket: Socket, enter: Enter): PeerSocketLink {
    const tcp = TlsCarrier.of(socket)?.tcp ?? socket
    tcp.setNoDelay(true)
    // Compatibility: connections between servers always use TCP keepalive; ZooKeeper's default is tcpKeepAlive=false. An election
    // connection can be idle for days, so a dead peer or a dropped firewall entry would go unnoticed (ZOOKEEPER-2938, 3912).
    tcp.setKeepAlive(true, this.#options.keepAliveDelayMs)
    const link = new PeerSocketLink(socket, enter)
    this.#open.add(link)
    socket.on('close', () => {
      this.#open.delete(link)
      if (this.#open.size === 0) this.#emptied?.()
    })
    return link
  }

  /** Destroys every connection, discarding unsent output. */
  destroyAll(): void {
    this.upgrade?.destroyPending()
    for (const link of this.#open) link.destroy()
  }

  /** Destroys every connection, and resolves when the last has closed. */
  async closeAll(): Promise<void> {
    this.destroyAll()
    if (this.#open.size > 0) await new Promise<void>((resolve) => (this.#emptied = resolve))
  }
}
