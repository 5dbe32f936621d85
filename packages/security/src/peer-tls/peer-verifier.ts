/** Decides whether the holder of a trusted certificate is the host, and the server, that it appears to be. */
import { isIP } from 'node:net'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'
import type { CertificateHosts } from './certificate-hosts.ts'
import type { HostAliases } from './host-aliases.ts'
import { MemberIdentities, type Memberships } from './member-identities.ts'

/** A connection that another server has opened. */
export interface IncomingPeer {
  readonly certificate: CertificateHosts
  readonly address: string
  readonly portName: string
  disconnect(): void
}

export class PeerVerifier {
  readonly #aliases: HostAliases
  readonly #identities: MemberIdentities
  readonly #log: LogSink
  /** Peers that claimed a server ID which was not in the membership at the time. */
  readonly #unboundIdByPeer = new Map<IncomingPeer, number>()

  constructor(memberships: Memberships, aliases: HostAliases, log: LogSink) {
    this.#aliases = aliases
    this.#identities = new MemberIdentities(memberships, aliases)
    this.#log = log
  }

  /** @throws Error unless the certificate names the dialled host, its address, or the name of an address that was dialled */
  async verifyDialled(certificate: CertificateHosts, host: string, address: string): Promise<void> {
    if (certificate.includes(host) || certificate.includes(address)) return
    // If this certificate needs a lookup, so will those of the members that have not been dialled yet.
    void this.#identities.prepare(certificate)
    if ((await this.#aliases.of(host)).some((alias) => certificate.includes(alias))) return
    const reverse = isIP(host) === 0 ? '' : ` ${this.#reverseDnsRemedy},`
    throw new Error(
      `its certificate is for ${certificate.toString()}, not for ${host}. Add the host to the certificate's subject alternative names,${reverse} or set ssl.quorum.hostnameVerification=false`,
    )
  }

  /**
   * @param hasKeyPerRole whether this server dials with a certificate that is only for clients, so that other members will too
   * @throws Error unless it is a server certificate for the peer's address, that address's name, or a member's host at that address
   */
  async verifyIncoming(
    { certificate, address }: IncomingPeer,
    hasKeyPerRole = false,
  ): Promise<void> {
    if (!certificate.isForServers && !hasKeyPerRole) {
      throw new Error(
        `its certificate (${certificate.toString()}) is a client certificate. A server's certificate needs the extended key usages serverAuth and clientAuth, unless every server has one key for each`,
      )
    }
    if (
      !certificate.includes(address) &&
      !(await this.#identities.isMemberAt(certificate, address))
    ) {
      const aliases = await this.#aliases.of(address)
      if (!aliases.some((alias) => certificate.includes(alias))) {
        throw new Error(
          `its certificate is for ${certificate.toString()}, not for ${[address, ...aliases].join(' or ')}. Make its host name resolve to that address on every member, add the name or the address to the certificate's subject alternative names, ${this.#reverseDnsRemedy}, or set ssl.quorum.clientHostnameVerification=false`,
        )
      }
    }
    await this.#identities.prepare(certificate)
    if (certificate.isForServers || this.#identities.namesMember(certificate)) return
    throw new Error(
      `its certificate (${certificate.toString()}) is a client certificate, and names the host of no server.N line. If it is a server, add it to the ensemble first`,
    )
  }

  /**
   * Like {@link verifyIncoming}, for a server that may not be a member yet. Where a reverse lookup is allowed, it is enough that a name
   * in the certificate resolves to the address. A reverse entry would prove no more, and many networks have none for their servers' names.
   */
  async verifyJoining(peer: IncomingPeer): Promise<void> {
    const { certificate, address } = peer
    const mayResolve =
      certificate.isForServers && this.#aliases.allowsReverseDns && !certificate.includes(address)
    if (mayResolve && (await this.#identities.anyResolvesTo(certificate.hostNames, address))) return
    await this.verifyIncoming(peer)
  }

  /** Whether the peer's certificate allows it to claim this server ID. A refusal is logged. */
  mayClaim(peer: IncomingPeer, serverId: number): boolean {
    const { certificate, address, portName } = peer
    const hosts = this.#identities.hostsOf(serverId)
    if (hosts.length === 0) this.#unboundIdByPeer.set(peer, serverId)
    if (this.#identities.allows(certificate, serverId)) return true
    this.#log.write({
      level: 'warn',
      code: 'PEER_IDENTITY_REFUSED',
      message: `Refused ${address} on the ${portName} port: it claims to be server ${serverId}, whose host is ${hosts.join(' or ')}, but its certificate is for ${certificate.toString()}. Check its myid file, its key store and the server.${serverId} line.`,
      fields: { serverId, address },
    })
    return false
  }

  disconnected(peer: IncomingPeer): void {
    this.#unboundIdByPeer.delete(peer)
  }

  /** Rechecks each peer whose claimed ID has since joined the membership, so that claiming an ID early cannot bypass verification. */
  membershipChanged(): void {
    for (const [peer, serverId] of this.#unboundIdByPeer) {
      const hosts = this.#identities.hostsOf(serverId)
      if (hosts.length === 0) continue
      this.#unboundIdByPeer.delete(peer)
      if (!hosts.some((host) => peer.certificate.includes(host))) void this.#recheck(peer, serverId)
    }
  }

  get #reverseDnsRemedy(): string {
    return this.#aliases.allowsReverseDns
      ? 'correct the reverse DNS entry of the address'
      : 'set ssl.quorum.allowReverseDnsLookup=true'
  }

  async #recheck(peer: IncomingPeer, serverId: number): Promise<void> {
    await this.#identities.refresh(this.#identities.hostsOf(serverId))
    if (!this.mayClaim(peer, serverId)) peer.disconnect()
  }
}
