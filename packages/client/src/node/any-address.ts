/**
 * Shuffles the addresses of a host name on each dial. A name may resolve to several servers, and the first may accept connections without
 * serving them. Many resolvers keep the order fixed, so Node would always choose that one. The preferred address family stays first, for
 * machines on which only IPv4 or only IPv6 works.
 */
import type { LookupAddress } from 'node:dns'
import type { LookupFunction, TcpNetConnectOpts } from 'node:net'
import { shuffled } from '../connection/server-list.ts'
import { hostResolver } from './host-resolver.ts'

const lookupAnyAddress: LookupFunction = (host, options, found) =>
  hostResolver.lookup(host, options, (error, addresses, family) =>
    found(error, Array.isArray(addresses) ? inAnyOrder(addresses) : addresses, family),
  )

/**
 * Socket options for connecting by host name. By default Node abandons an address after 250 ms, less than an intercontinental round trip,
 * and would never reach such a server if the last address is unreachable. A timeout above 500 ms would use too much of a short session.
 */
export const byAnyAddress: Pick<TcpNetConnectOpts, 'lookup' | 'autoSelectFamilyAttemptTimeout'> = {
  lookup: lookupAnyAddress,
  autoSelectFamilyAttemptTimeout: 500,
}

/** The address that was last tried first. It may be frozen, so the next dial begins with another. */
let previous: string | undefined

function inAnyOrder(addresses: readonly LookupAddress[]): LookupAddress[] {
  const isFirst = ({ family }: LookupAddress): boolean => family === addresses[0]?.family
  const mixed = shuffled(addresses, { next: () => Math.random() })
  const preferred = mixed.filter(isFirst)
  if (preferred.length > 1) {
    if (preferred[0]!.address === previous) preferred.reverse()
    previous = preferred[0]!.address
  }
  return [...preferred, ...mixed.filter((address) => !isFirst(address))]
}
