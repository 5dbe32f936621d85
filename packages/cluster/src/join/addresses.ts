/** Where the members of a configuration answer the join protocol. */
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { parseMembership } from '@quorate/consensus/quorum/parse-membership'
import { formatHostPort, type HostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'

export interface AddressChoice {
  /** Whether the caller dials TLS ports. Default: false. */
  readonly isSecure?: boolean | undefined
  /** Assumed for a member whose server line has no client port. */
  readonly defaultPort: number
}

export function joinAddressOf(member: Member, choice: AddressChoice): HostPort {
  const { clientAddress, secureClientAddress, quorumAddresses } = member
  const named = choice.isSecure === true ? (secureClientAddress ?? clientAddress) : clientAddress
  if (named !== undefined && !isWildcardHost(named.host)) return named
  return { host: quorumAddresses[0]!.host, port: named?.port ?? choice.defaultPort }
}

/** The addresses of all members but one. */
export function otherAddresses(
  { memberById }: Membership,
  serverId: number | undefined,
  choice: AddressChoice,
): readonly HostPort[] {
  return [...memberById.values()]
    .filter(({ id }) => id !== serverId)
    .map((member) => joinAddressOf(member, choice))
}

export function distinct(addresses: readonly HostPort[]): readonly HostPort[] {
  return [...new Map(addresses.map((address) => [formatHostPort(address), address])).values()]
}

/** Reads a configuration that another member has already accepted. */
export function membershipOfText(text: string): Membership {
  return parseMembership(text, { multiAddressEnabled: true })
}
