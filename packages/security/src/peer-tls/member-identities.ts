/**
 * Binds certificates to server IDs. A peer may claim the ID of a member only with a certificate that this server would accept if it
 * dialled that member. Any other ID may be claimed, because a server connects before it is added to the ensemble.
 *
 * The engine needs the answer synchronously, so the DNS aliases of the members' hosts are cached.
 */
import { isIP } from 'node:net'
import type { MembershipStore } from '@quorate/consensus/engine/engine-ports'
import type { Member } from '@quorate/consensus/quorum/member'
import type { CertificateHosts } from './certificate-hosts.ts'
import type { HostAliases } from './host-aliases.ts'

export type Memberships = Pick<MembershipStore, 'committed' | 'lastSeen'>

/** How long a connection waits for aliases. The name of a member that is down may not resolve for much longer. */
const aliasWaitMs = 1_000

export class MemberIdentities {
  readonly #memberships: Memberships
  readonly #aliases: HostAliases
  readonly #aliasesByHost = new Map<string, readonly string[]>()

  constructor(memberships: Memberships, aliases: HostAliases) {
    this.#memberships = memberships
    this.#aliases = aliases
  }

  /** The configured hosts of a member, in the active and the pending configuration. Empty for an unknown ID. */
  hostsOf(serverId: number): readonly string[] {
    return hostsOf(this.#members.filter(({ id }) => id === serverId))
  }

  /**
   * Whether the certificate names the host of a member, and that host resolves to the address.
   * Compatibility: Apache ZooKeeper needs a reverse lookup for such a certificate.
   */
  async isMemberAt(certificate: CertificateHosts, address: string): Promise<boolean> {
    const names = hostsOf(this.#members).filter(
      (host) => isIP(host) === 0 && certificate.includes(host),
    )
    return await this.anyResolvesTo(names, address)
  }

  /** The first match decides, because the lookup of another name may hang. */
  async anyResolvesTo(names: readonly string[], address: string): Promise<boolean> {
    // Debian gives a machine's own name the address 127.0.1.1, but connections to that address come from 127.0.0.1.
    const same = address === '127.0.0.1' ? [address, '127.0.1.1'] : [address]
    const match = Promise.withResolvers<boolean>()
    const lookups = names.map(async (name) => {
      if ((await this.#aliases.of(name)).some((found) => same.includes(found))) match.resolve(true)
    })
    void waitFor(lookups).then(() => match.resolve(false))
    return await match.promise
  }

  /** Whether the certificate is valid for any member's host. Call `prepare` first. */
  namesMember(certificate: CertificateHosts): boolean {
    const hosts = [...hostsOf(this.#members), ...[...this.#aliasesByHost.values()].flat()]
    return hosts.some((host) => certificate.includes(host))
  }

  /** Call it before `allows`. It needs no DNS lookup if the certificate names a configured host. */
  async prepare(certificate: CertificateHosts): Promise<void> {
    const hosts = hostsOf(this.#members)
    if (!hosts.some((host) => certificate.includes(host))) await this.refresh(hosts)
  }

  allows(certificate: CertificateHosts, serverId: number): boolean {
    const hosts = this.hostsOf(serverId)
    if (hosts.length === 0 || hosts.some((host) => certificate.includes(host))) return true
    const aliases = hosts.flatMap((host) => this.#aliasesByHost.get(host) ?? [])
    // A peer that is refused because of a stale cache is admitted when it reconnects.
    void this.refresh(hosts)
    return aliases.some((alias) => certificate.includes(alias))
  }

  /** Looks up the aliases of these hosts. Answers that come after the wait still reach the cache. */
  async refresh(hosts: readonly string[]): Promise<void> {
    const current = new Set(hostsOf(this.#members))
    for (const host of this.#aliasesByHost.keys()) {
      if (!current.has(host)) this.#aliasesByHost.delete(host)
    }
    const lookups = hosts.map(async (host) =>
      this.#aliasesByHost.set(host, await this.#aliases.of(host)),
    )
    await waitFor(lookups)
  }

  get #members(): readonly Member[] {
    const { committed, lastSeen } = this.#memberships
    return [...committed.memberById.values(), ...lastSeen.memberById.values()]
  }
}

async function waitFor(lookups: readonly Promise<unknown>[]): Promise<void> {
  const waited = Promise.withResolvers<void>()
  const timer = setTimeout(waited.resolve, aliasWaitMs).unref()
  await Promise.race([Promise.all(lookups), waited.promise])
  clearTimeout(timer)
}

/** A wildcard address is left out: it tells a server where to listen, and identifies no host. */
function hostsOf(members: readonly Member[]): readonly string[] {
  const addresses = members.flatMap((each) => [...each.quorumAddresses, ...each.electionAddresses])
  const hosts = new Set(addresses.map(({ host }) => host))
  return [...hosts].filter((host) => !/^(?:0\.0\.0\.0|[0:]+)$/.test(host))
}
