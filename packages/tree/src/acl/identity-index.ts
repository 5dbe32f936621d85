/** A client's identities by scheme, so that the cost of checking an ACL entry does not depend on their number or length. */
import type { Id } from '@quorate/protocol/client/acl'
import { type Identity, isAuthenticated, isSuper } from './identity.ts'
import {
  type IpAddress,
  type IpNetwork,
  networkContains,
  parseIpNetwork,
  parsePeerAddress,
} from './ip-match.ts'

const indexesByIdentities = new WeakMap<readonly Identity[], IdentityIndex>()
/** Caches the parsed networks of `ip` entries, because stored ACLs live long and are matched often. */
const networksById = new WeakMap<Id, IpNetwork | undefined>()

export class IdentityIndex {
  readonly isSuper: boolean
  /** A lookup compares hashes first, so its time does not reveal how much of a guessed digest is right. */
  readonly #idsByScheme = new Map<string, Set<string>>()
  readonly #addresses: IpAddress[] = []

  /** @param identities must not change afterwards */
  static of(identities: readonly Identity[]): IdentityIndex {
    let index = indexesByIdentities.get(identities)
    if (index === undefined)
      indexesByIdentities.set(identities, (index = new IdentityIndex(identities)))
    return index
  }

  private constructor(identities: readonly Identity[]) {
    this.isSuper = isSuper(identities)
    for (const identity of identities) {
      const { scheme, id } = identity
      const address = scheme === 'ip' ? parsePeerAddress(id) : undefined
      if (address !== undefined) this.#addresses.push(address)
      else if (isAuthenticated(identity))
        this.#idsByScheme.set(scheme, (this.#idsByScheme.get(scheme) ?? new Set<string>()).add(id))
    }
  }

  get isSaslUser(): boolean {
    return this.#idsByScheme.has('sasl')
  }

  /** Whether an ACL entry with this id names one of the identities. */
  matches(id: Id): boolean {
    if (id.scheme === 'ip') return this.#isInNetwork(id)
    const ids = this.#idsByScheme.get(id.scheme)
    return ids !== undefined && (ids.has(id.id) || (id.scheme === 'sasl' && ids.has('super')))
  }

  #isInNetwork(id: Id): boolean {
    if (!networksById.has(id)) networksById.set(id, parseIpNetwork(id.id))
    const network = networksById.get(id)
    return (
      network !== undefined && this.#addresses.some((address) => networkContains(network, address))
    )
  }
}
