/** The addresses that ports listen on. */
import { isIP } from 'node:net'
import { hostResolver } from '@quorate/client/node/host-resolver'
import { isWildcardHost } from '@quorate/protocol/peer/host-port'

/**
 * Chooses the host to listen on for a configured address, so that the server is reachable wherever a Java server would be.
 *
 * 1. 0.0.0.0 includes the machine's IPv6 addresses, because the peers of a server that has it in its own line often connect over IPv6.
 * 2. A name resolves to its IPv4 address if it has one, since Java connects only to that. Node would use the first address, which is IPv6
 *    on most dual-stack machines (`localhost`).
 *
 * @returns undefined to listen on all addresses
 */
export async function listeningHost(address: string | undefined): Promise<string | undefined> {
  if (address === undefined || isWildcardHost(address)) return undefined
  if (isIP(address) !== 0) return address
  return (await hostResolver.addressesOf(address))[0]
}
