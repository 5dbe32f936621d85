/** An ACL indexed by identity, for lists so long that a scan would cost milliseconds per request. */
import type { Acl } from '@quorate/protocol/client/acl'
import type { Identity } from './identity.ts'
import { type IpAddress, type IpNetwork, parseIpNetwork, parsePeerAddress } from './ip-match.ts'

export class AclIndex {
  #worldPerms = 0
  /** The union of the permissions of all `sasl` entries. The SASL user "super" matches every such entry. */
  #saslPerms = 0
  readonly #permsByIdentity = new Map<string, number>()
  readonly #permsByNetwork = new Map<string, number>()
  readonly #prefixLengths = new Set<number>()
  /** Caches the result for the last identities, because one request can check the same ACL many thousands of times. */
  #lastIdentities: readonly Identity[] | undefined
  #lastPerms = 0

  constructor(acl: readonly Acl[]) {
    for (const { perms, id } of acl) {
      if (id.scheme === 'ip') this.#addNetwork(parseIpNetwork(id.id), perms)
      else if (id.scheme !== 'world') add(this.#permsByIdentity, keyOf(id), perms)
      else if (id.id === 'anyone') this.#worldPerms |= perms
      if (id.scheme === 'sasl') this.#saslPerms |= perms
    }
  }

  /**
   * The permission bits that the ACL grants to a client with these identities.
   * @param anyUserId a `sasl` entry with this id applies to the client too
   */
  permsOf(identities: readonly Identity[], anyUserId?: string): number {
    if (identities !== this.#lastIdentities) {
      this.#lastIdentities = identities
      this.#lastPerms = this.#worldPerms
      for (const identity of identities) this.#lastPerms |= this.#permsOfOne(identity)
    }
    if (anyUserId === undefined) return this.#lastPerms
    return (
      this.#lastPerms | (this.#permsByIdentity.get(keyOf({ scheme: 'sasl', id: anyUserId })) ?? 0)
    )
  }

  #permsOfOne(identity: Identity): number {
    switch (identity.scheme) {
      case 'digest':
      case 'x509':
        return this.#permsByIdentity.get(keyOf(identity)) ?? 0
      case 'sasl':
        return identity.id === 'super'
          ? this.#saslPerms
          : (this.#permsByIdentity.get(keyOf(identity)) ?? 0)
      case 'ip':
        return this.#permsOfAddress(parsePeerAddress(identity.id))
      default:
        return 0
    }
  }

  #permsOfAddress(address: IpAddress | undefined): number {
    let perms = 0
    if (address === undefined) return perms
    for (const prefixLength of this.#prefixLengths) {
      perms |= this.#permsByNetwork.get(networkKey({ address, prefixLength })) ?? 0
    }
    return perms
  }

  #addNetwork(network: IpNetwork | undefined, perms: number): void {
    if (network === undefined) return
    this.#prefixLengths.add(network.prefixLength)
    add(this.#permsByNetwork, networkKey(network), perms)
  }
}

function add(permsByKey: Map<string, number>, key: string, perms: number): void {
  permsByKey.set(key, (permsByKey.get(key) ?? 0) | perms)
}

/** The key is unambiguous because no scheme that is looked up contains a space. */
function keyOf({ scheme, id }: Identity): string {
  return `${scheme} ${id}`
}

/** The same key for every address of a network. The byte count distinguishes IPv4 from IPv6. */
function networkKey({ address, prefixLength }: IpNetwork): string {
  const bytes = address.toByteArray().map((byte, index) => {
    const bits = Math.min(8, Math.max(0, prefixLength - 8 * index))
    return byte & (0xff << (8 - bits))
  })
  return `${bytes.join('.')}/${prefixLength}`
}
