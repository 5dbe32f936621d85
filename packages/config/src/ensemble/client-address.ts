/** Resolves the client address from zoo.cfg, from the server's `server.N` line, or from both if they agree. */
import { isIP, isIPv6, SocketAddress } from 'node:net'
import type { Member } from '@quorate/consensus/quorum/member'
import { ConfigError, describeSource } from '../problems/config-problem.ts'
import type { FoundMembership } from '../membership/membership.ts'
import type { RawSetting } from '../settings/raw-setting.ts'
import type { Settings } from '../settings/settings.ts'

export type PortKey = 'clientPort' | 'secureClientPort'

/** The values of a port key and its address key, such as `clientPort` and `clientPortAddress`. */
export interface StaticClientAddress {
  /** Undefined: all addresses. */
  readonly host: string | undefined
  readonly port: number
  readonly setting: RawSetting
}

export interface ClientAddress {
  readonly clientAddress: string | undefined
  /** Undefined if no port is configured. */
  readonly clientPort: number | undefined
}

/** @throws ConfigError CONFIG_CONTRADICTION for an address without a port, even if the server line has one */
export function staticClientAddressOf(
  settings: Settings,
  key: PortKey = 'clientPort',
): StaticClientAddress | undefined {
  const address = writtenAddressOf(settings, `${key}Address`)
  // Java accepts an IPv6 address with or without brackets.
  const host = address?.replace(/^\[(.*)\]$/, '$1')
  const port = settings.optional(key) as number | undefined
  const setting = settings.raw(key).at(-1)
  if (setting !== undefined && port !== undefined) return { host, port, setting }
  const lone = settings.raw(`${key}Address`).at(-1)
  if (lone === undefined || setting !== undefined) return undefined
  throw new ConfigError(
    'CONFIG_CONTRADICTION',
    `${describeSource(lone.source)}: ${key}Address is set but ${key} is not set. Add a line such as ${key}=${key === 'clientPort' ? 2181 : 2281}.`,
  )
}

function writtenAddressOf(settings: Settings, key: string): string | undefined {
  const [setting] = settings.raw(key)
  if (setting === undefined) return undefined
  if (setting.channel === 'flag') return settings.optional(key) as string | undefined
  const address = settings.bare(setting)
  settings.settle(key, address || '127.0.0.1')
  if (address !== '') return address
  settings.warn(
    'CONFIG_VALUE_IGNORED',
    `${describeSource(setting.source)}: ${key} has an empty value. Using 127.0.0.1, as Apache ZooKeeper does. To listen on all addresses, remove the line.`,
  )
  return '127.0.0.1'
}

/**
 * The address in the server line is used if there is one.
 * @throws ConfigError CONFIG_CONTRADICTION if an ensemble member has two different addresses
 */
export function clientAddressOf(
  settings: Settings,
  fixed: StaticClientAddress | undefined,
  { member, found }: { readonly member: Member | undefined; readonly found: FoundMembership },
  key: PortKey = 'clientPort',
): ClientAddress {
  const own = key === 'clientPort' ? member?.clientAddress : member?.secureClientAddress
  if (own === undefined) return { clientAddress: fixed?.host, clientPort: fixed?.port }
  if (fixed === undefined || areSame(fixed, own)) {
    return { clientAddress: isAnyAddress(own.host) ? undefined : own.host, clientPort: own.port }
  }
  const conflict = `${describeSource(fixed.setting.source)}: the client address is ${fixed.host ?? '*'}:${fixed.port}, but server.${member!.id} in ${found.origin} says ${own.host}:${own.port}.`
  const advice = `Remove ${key} and ${key}Address, or make them match.`
  if (found.isEnsemble) throw new ConfigError('CONFIG_CONTRADICTION', `${conflict} ${advice}`)
  // Only warn: a standalone Apache ZooKeeper server without myid ignores its server line, so it starts despite the conflict.
  settings.warn('CONFIG_SOURCES_DISAGREE', `${conflict} Using the first. ${advice}`)
  return { clientAddress: fixed.host, clientPort: fixed.port }
}

function areSame(
  fixed: StaticClientAddress,
  own: { readonly host: string; readonly port: number },
) {
  if (fixed.port !== own.port) return false
  const { host } = fixed
  if (host === undefined || isAnyAddress(host) || shortest(host) === shortest(own.host)) return true
  // Assume that a host name matches the other address, because names are not resolved until the port is bound.
  return isIP(host) === 0 || isIP(own.host) === 0
}

/** The canonical form of an IPv6 address. A server line uses a different form. */
function shortest(host: string): string {
  return isIPv6(host) ? new SocketAddress({ address: host, family: 'ipv6' }).address : host
}

function isAnyAddress(host: string): boolean {
  return host === '0.0.0.0' || /^[0:]+$/.test(host)
}
