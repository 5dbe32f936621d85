/** Hosts as Java prints them: an IPv6 literal with all of its eight groups, in lower case, without leading zeros. */
import ipaddr from 'ipaddr.js'

/** @returns the host as it is printed, or undefined when it is neither a name nor an address */
export function canonicalHost(host: string): string | undefined {
  if (host.includes(':')) return canonicalIpv6(host)
  return /^[^\s;|=,[\]]+$/.test(host) ? host : undefined
}

/** Whether the host is a wildcard or loopback address. */
export function isLocalHost(host: string): boolean {
  return /^(0\.0\.0\.0|127(\.\d+){3}|localhost|(0:){7}[01])$/i.test(host)
}

function canonicalIpv6(literal: string): string | undefined {
  // ipaddr.js accepts fewer zones than Java, and more notations of an embedded IPv4 address.
  const [, written = '', zone = ''] =
    /^([\da-f:]*(?::\d{1,3}(?:\.\d{1,3}){3})?)(%[^%]*)?$/i.exec(literal) ?? []
  // ipaddr.js would mistake `::1.2.3.4` for `::ffff:1.2.3.4`.
  const text = written.replace(/^::(?=\d+\.)/, '::0:')
  if (!ipaddr.IPv6.isValid(text)) return undefined
  const address = ipaddr.IPv6.parse(text)
  return address.isIPv4MappedAddress()
    ? address.toIPv4Address().toString()
    : address.toNormalizedString() + zone
}
