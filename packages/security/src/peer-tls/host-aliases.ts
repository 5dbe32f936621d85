/** The other identities of a host: the addresses of a name, or the name of an address. */
import { isIP } from 'node:net'
import { hostResolver, type NameService } from '@quorate/client/node/host-resolver'
import type { TlsConfig } from '@quorate/config/security/tls-config'

/** An unanswered lookup occupies a thread for many seconds, so only this many may be in flight. */
const lookupsMax = 64

export class HostAliases {
  readonly #names: NameService
  readonly allowsReverseDns: boolean
  readonly #lookupByHost = new Map<string, Promise<readonly string[]>>()

  constructor(
    { allowsReverseDns }: Pick<TlsConfig, 'allowsReverseDns'>,
    names: NameService = hostResolver,
  ) {
    this.#names = names
    this.allowsReverseDns = allowsReverseDns
  }

  /** Resolves to no aliases if the lookup fails. Concurrent calls for one host share a lookup. */
  async of(host: string): Promise<readonly string[]> {
    let aliases = this.#lookupByHost.get(host)
    if (aliases === undefined) {
      if (this.#lookupByHost.size >= lookupsMax) return []
      aliases = this.#lookUp(host)
        .catch(() => [])
        .finally(() => this.#lookupByHost.delete(host))
      this.#lookupByHost.set(host, aliases)
    }
    return await aliases
  }

  async #lookUp(host: string): Promise<readonly string[]> {
    if (isIP(host) === 0) return await this.#names.addressesOf(host)
    if (!this.allowsReverseDns) return []
    // The owner of an address can give it any name. As in Java, the name counts only if it resolves back to the address.
    const name = await this.#names.nameOf(host)
    return (await this.#names.addressesOf(name)).includes(host) ? [name] : []
  }
}
