/**
 * IP addresses and networks in ACLs of the `ip` scheme: `10.0.0.1`, `10.0.0.0/8`, `2001:db8::/32`.
 *
 * ipaddr.js accepts more notations than ZooKeeper does, and reads a leading zero as octal, so this file decides which texts are valid.
 */
import ipaddr from 'ipaddr.js'

export type IpAddress = ipaddr.IPv4 | ipaddr.IPv6

export interface IpNetwork {
  readonly address: IpAddress
  /** The number of significant leading bits. */
  readonly prefixLength: number
}

/** The maximum length of an address's text. Only an unreasonable number of leading zeros could exceed it. */
const textLengthMax = 64

/**
 * Parses the id of an ACL entry. Returns undefined if it is invalid.
 *
 * Compatibility: Apache ZooKeeper also accepts signed numbers in an IP ACL (`+10.0.0.1`). Quorate rejects them.
 */
export function parseIpNetwork(text: string): IpNetwork | undefined {
  const [, host = '', prefix] = /^([^/]*)(?:\/(\d+))?$/.exec(text) ?? []
  const address = parseIpAddress(host)
  if (address === undefined) return undefined
  const bitCount = address.kind() === 'ipv4' ? 32 : 128
  const prefixLength = Number(prefix ?? bitCount)
  return prefixLength <= bitCount ? { address, prefixLength } : undefined
}

/** A network of one family never contains an address of the other. */
export function networkContains(network: IpNetwork, address: IpAddress): boolean {
  return (
    address.kind() === network.address.kind() &&
    address.match(network.address, network.prefixLength)
  )
}

/**
 * The address of a connection's peer. A dual-stack socket shows IPv4 peers as `::ffff:10.0.0.1`: these are IPv4, as they
 * are for Java.
 */
export function parsePeerAddress(text: string): IpAddress | undefined {
  const address = parseIpAddress(text.replace(/^::ffff:(?=\d+\.[\d.]+$)/i, ''))
  return address instanceof ipaddr.IPv6 && address.isIPv4MappedAddress()
    ? address.toIPv4Address()
    : address
}

/** Accepts four decimal numbers, or IPv6 without a zone or an embedded IPv4 address. */
function parseIpAddress(text: string): IpAddress | undefined {
  if (text.length > textLengthMax) return undefined
  if (/^\d+(?:\.\d+){3}$/.test(text)) {
    const octets = text.split('.').map(Number)
    return octets.every((octet) => octet <= 255) ? new ipaddr.IPv4(octets) : undefined
  }
  return /^[\da-f:]+$/i.test(text) && ipaddr.IPv6.isValid(text)
    ? ipaddr.IPv6.parse(text)
    : undefined
}
