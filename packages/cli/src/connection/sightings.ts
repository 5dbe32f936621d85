/**
 * Finds out which members answer at a client address. Behind a load balancer, each connection may reach another one, so an ID and a state
 * belong together only if they arrive in the same answer. See docs/adr/0042.
 */
import { hostResolver } from '@quorate/client/node/host-resolver'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import {
  askWord,
  type MemberProbe,
  parseSrvr,
} from '@quorate/server/four-letter-words/probe-member'
import { type AdminListing, parseAdminListing } from '@quorate/server/four-letter-words/admin-word'
import type { LoadedTls } from './security-options.ts'
import { tlsConnectOptions } from './tls-diagnosis.ts'

export interface Sighting {
  readonly address: HostPort
  readonly probe: MemberProbe
  readonly listing?: AdminListing | undefined
  /** Apache ZooKeeper does not name itself. */
  readonly id?: number | undefined
}

export interface Dialling {
  readonly tls?: LoadedTls | undefined
  readonly timeoutMs: number
}

/** A balancer that chooses at random hides one of seven members from this many connections once in 20,000 times. */
export const connectionsMax = 64

/** Repeats a word whose connection fails at once, because a balancer may have chosen a member that is down. */
export const askAnyMember: typeof askWord = async (...question) => {
  for (let attempt = 1; ; attempt++) {
    const answer = await askWord(...question)
    if (attempt === 6 || !answer.problem?.startsWith('connection')) return answer
  }
}

/** @param host one of the IP addresses of `address` */
export async function ask(
  word: 'srvr' | 'admn',
  address: HostPort,
  { tls, timeoutMs }: Dialling,
  host: string = address.host,
): Promise<Sighting> {
  const secure = tls && tlsConnectOptions(address, tls)
  const { text, problem } = await askAnyMember({ ...address, host }, word, secure, timeoutMs)
  if (text === undefined) return { address, probe: { state: 'unreachable', reason: problem } }
  const listing = parseAdminListing(text)
  return { address, probe: parseSrvr(listing?.srvr ?? text), listing, id: listing?.serverId }
}

export async function sight(address: HostPort, how: Dialling, host?: string): Promise<Sighting> {
  return await identify(await ask('srvr', address, how, host), how, host)
}

/** Only the version in `srvr` keeps `admn` away from Apache ZooKeeper, which logs an unknown word as an error. */
export async function identify(
  { address, probe }: Sighting,
  how: Dialling,
  host?: string,
): Promise<Sighting> {
  if (probe.state !== 'serving' || !probe.version.includes('quorate')) return { address, probe }
  const named = await ask('admn', address, how, host)
  return named.id === undefined ? { ...named, probe } : named
}

/** Whether the answer shows if the server names itself. */
const showsKind = ({ id, probe }: Sighting): boolean =>
  id !== undefined || probe.state === 'serving'

/** @returns the last answer of each member at the same address that can be told apart, by its ID or else by its role */
export async function sightAll(first: Sighting, dialling: Dialling): Promise<readonly Sighting[]> {
  const hosts = await hostResolver.addressesOf(first.address.host).catch(() => [])
  const endMs = performance.now() + dialling.timeoutMs
  const lastByMember = new Map<number | string | undefined, Sighting>()
  let count = 0
  const sample = async (): Promise<void> => {
    while (count < (lastByMember.size > 1 ? connectionsMax : 24) && performance.now() < endMs) {
      const host = hosts[count++ % hosts.length]
      const one = await (showsKind(first)
        ? ask(first.id === undefined ? 'srvr' : 'admn', first.address, dialling, host)
        : sight(first.address, dialling, host))
      if (!showsKind(first)) first = one
      if (one.listing && first.id !== undefined) lastByMember.set(one.id, one)
      else if (one.probe.state === 'serving') lastByMember.set(one.probe.role, one)
    }
  }
  // A member that hangs holds up only one of these.
  await Promise.all([sample(), sample(), sample(), sample()])
  return [...lastByMember.values()]
}

export async function isSharedAddress(address: HostPort, tls: Dialling['tls']): Promise<boolean> {
  const dialling = { tls, timeoutMs: 5_000 }
  return (await sightAll(await ask('admn', address, dialling), dialling)).length > 1
}
