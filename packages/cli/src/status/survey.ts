/** Finds the members of an ensemble, probes each of them, and asks the leader for the state of autopilot. */
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { newestLeaderOf, type ObservedMember } from '@quorate/admin/health/ensemble-health'
import type { Autopilot } from '@quorate/admin/v1/contract/autopilot'
import { hostResolver } from '@quorate/client/node/host-resolver'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { parseAutopilot } from '@quorate/server/four-letter-words/autopilot-answer'
import { autopilotReport } from '@quorate/server/four-letter-words/autopilot-word'
import { askWord, type MemberProbe, zxidLag } from '@quorate/server/four-letter-words/probe-member'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import {
  ask,
  type Dialling,
  identify,
  sight,
  sightAll,
  type Sighting,
} from '../connection/sightings.ts'
import { tlsConnectOptions } from '../connection/tls-diagnosis.ts'
import { clientAddressOf, discover, type Discovery } from './discovery.ts'
import { addressesMax, type StatusArguments } from './status-arguments.ts'

export interface SurveyedMember {
  readonly id?: number | undefined
  readonly isVoter?: boolean | undefined
  /** Undefined, like `probe`, if the member's client address is not known. */
  readonly address?: HostPort | undefined
  readonly probe?: MemberProbe | undefined
  readonly listing?: Sighting['listing']
  /** The members that have answered at `address`, if there are several. */
  readonly sharers?: readonly Sighting[]
}

export interface Survey {
  readonly members: readonly SurveyedMember[]
  /** Whether only the given addresses were to be checked. */
  readonly isListOnly: boolean
  /** Why the membership could not be read from any serving member. */
  readonly discoveryProblem?: string | undefined
  /** The answer with the newest membership. */
  readonly discovery?: Discovery | undefined
}

interface GivenMember extends Sighting, Pick<SurveyedMember, 'sharers'> {
  readonly discovery?: Discovery
  readonly problem?: string
}

export async function surveyEnsemble(
  {
    addresses,
    timeoutMs,
    discovers,
  }: Pick<StatusArguments, 'addresses' | 'timeoutMs' | 'discovers'>,
  security: ConnectionSecurity,
): Promise<Survey> {
  const dialling = { ...security, timeoutMs }
  const distinct = new Map(addresses.map((address) => [formatHostPort(address), address]))
  const look: typeof examine = discovers ? examine : sight
  const given = await Promise.all(Array.from(distinct.values(), (one) => look(one, dialling)))
  const [newest] = given
    .flatMap(({ discovery }) => discovery ?? [])
    .toSorted((a, b) => b.membership.version - a.membership.version)
  const members = newest ? await withDiscovered(given, newest, dialling) : given.map(withoutId)
  return {
    members: await withSettledLag(members, dialling),
    isListOnly: !discovers,
    discovery: newest,
    discoveryProblem: newest ? undefined : given.find(({ problem }) => problem)?.problem,
  }
}

async function examine(
  address: HostPort,
  dialling: Dialling & ConnectionSecurity,
): Promise<GivenMember> {
  const withDiscovery = async (one: Sighting): Promise<GivenMember> => {
    if (one.probe.state !== 'serving') return one
    const isDraining = one.probe.notReady === 'DRAINING'
    return await discover(address, dialling, dialling.timeoutMs, isDraining).then(
      (discovery) => ({ ...one, discovery }),
      ({ message }: Error) => ({ ...one, problem: message }),
    )
  }
  const probed = await ask('srvr', address, dialling)
  if (probed.probe.state === 'unreachable') return probed
  if (probed.probe.state === 'serving' && probed.probe.engine === 'standalone')
    return await identify(probed, dialling)
  const discovered = await withDiscovery(probed)
  // This comes second, because the writes of the discovery's session would otherwise look like lag.
  const first = await identify(probed, dialling)
  const found = { ...discovered, ...first }
  const sharers = (await isOwnAddress(found)) ? [] : await sightAll(first, dialling)
  // The other members are asked next, and the leader may have changed since the first answer.
  const { probe: latest } = (found.discovery && sharers.find(({ id }) => id === first.id)) ?? first
  if (sharers.length < 2) return { ...found, probe: latest }
  const ready = sharers.find(({ probe }) => probe.state === 'serving' && !probe.notReady)
  return { ...(found.discovery || !ready ? found : await withDiscovery(ready)), sharers }
}

/** Whether the member that has answered has this host and port itself, so that no balancer is in between. */
async function isOwnAddress({ address, listing, discovery }: GivenMember): Promise<boolean> {
  const member = discovery?.membership.memberById.get(discovery.serverId)
  const ports = listing?.clientPorts ?? [member?.clientAddress?.port]
  if (member === undefined || !ports.includes(address.port)) return false
  const lookupLimit = delay<string[]>(500, [], { ref: false })
  const own = await Promise.race([resolved(member.quorumAddresses[0]!.host), lookupLimit])
  return (await resolved(address.host)).every((it) => own.includes(it))
}

/** An address that matches no member may belong to another ensemble, in which its ID means another server. */
const withoutId = (one: GivenMember): SurveyedMember => ({ ...one, id: undefined })

/** The members of the configuration by id, followed by the given addresses that match none of them. */
async function withDiscovered(
  given: readonly GivenMember[],
  discovery: Discovery,
  dialling: Dialling,
): Promise<readonly SurveyedMember[]> {
  const listed = [...discovery.membership.memberById.values()]
    .toSorted((a, b) => a.id - b.id)
    .slice(0, addressesMax)
  const shared = given.filter(
    (it) => it.sharers && it.discovery && sharesMembers(it.discovery, discovery),
  )
  const behind = shared.flatMap((one) => one.sharers!.map((it) => ({ ...one, ...it })))
  const unmatched = new Set(given.filter((one) => !shared.includes(one)))
  const members = await Promise.all(
    listed.map(async (member): Promise<SurveyedMember> => {
      const { id, isVoter } = member
      let address = clientAddressOf(member, discovery, dialling.tls !== undefined)
      // An assumed port may be that of a balancer on the member's host.
      if (shared.some((one) => isDeepStrictEqual(one.address, address))) address = undefined
      const matches: GivenMember[] = []
      for (const one of given) {
        const isMatch = one.discovery
          ? (one.id ?? one.discovery.serverId) === id && sharesMembers(one.discovery, discovery)
          : !one.sharers && address && (await isSameAddress(one.address, address))
        if (isMatch && unmatched.delete(one)) matches.push(one)
      }
      const match = matches.find((one) => one.probe.state === 'serving') ?? matches[0]
      const own = match ?? (address && (await sightMember(id, address, dialling)))
      if (own && own.probe.state !== 'unreachable') return { ...own, id, isVoter }
      return { ...(behind.find((it) => it.id === id) ?? own), id, isVoter }
    }),
  )
  // An answer without an ID is not any member's, but it shows that the ensemble runs.
  if (shared[0] && !members.some(({ probe }) => probe?.state === 'serving'))
    unmatched.add(shared[0])
  // Omit members without a known address if enough listed servers reported no id, because they are probably the same servers.
  const unknownCount = members.filter(({ address }) => address === undefined).length
  const areCovered = [...unmatched].filter((one) => !one.discovery).length >= unknownCount
  const shown = members.filter(({ address }) => address !== undefined || !areCovered)
  return [...shown, ...Array.from(unmatched, withoutId)]
}

async function sightMember(
  id: Sighting['id'],
  address: HostPort,
  how: Dialling,
): Promise<Sighting> {
  const found = await sight(address, how)
  if (id === undefined || (found.id ?? id) === id) return found
  const reason = `server ${found.id} answers at this address`
  const wanted = (await sightAll(found, how)).find((it) => it.id === id)
  return wanted ?? { address, probe: { state: 'unreachable', reason } }
}

/** Servers of different ensembles have the same ids, but no quorum address in common. */
function sharesMembers(a: Discovery, b: Discovery): boolean {
  const known = new Set(addressesOf(a))
  return addressesOf(b).some((address) => known.has(address))
}

function addressesOf({ membership }: Discovery): readonly string[] {
  return [...membership.memberById.values()].flatMap(({ quorumAddresses }) =>
    quorumAddresses.map(formatHostPort),
  )
}

async function isSameAddress(a: HostPort, b: HostPort): Promise<boolean> {
  if (a.port !== b.port) return false
  if (a.host.toLowerCase() === b.host.toLowerCase()) return true
  const [first, second] = await Promise.all([resolved(a.host), resolved(b.host)])
  return first.some((address) => second.includes(address))
}

function resolved(host: string): Promise<readonly string[]> {
  return hostResolver.addressesOf(host).catch(() => [])
}

/** Probes again the members that seem to lag. If one was probed before the leader, writes between the two probes look like lag. */
function withSettledLag(
  members: readonly SurveyedMember[],
  dialling: Dialling,
): Promise<readonly SurveyedMember[]> {
  const leaderZxid = leaderZxidOf(members) ?? -1
  return Promise.all(
    members.map(async (member) => {
      if (member.probe?.state !== 'serving' || zxidLag(leaderZxid, member.probe.zxid) === 0)
        return member
      const { id, probe } = await sightMember(member.id, member.address!, dialling)
      return member.sharers && id === undefined ? member : { ...member, probe }
    }),
  )
}

/** Undefined if no leader answered. */
export function leaderZxidOf(members: readonly SurveyedMember[]): number | undefined {
  return newestLeaderOf(members.map(observationOf))?.zxid
}

export function observationOf({ id, probe }: SurveyedMember): ObservedMember {
  if (probe === undefined) return { id, role: 'unknown' }
  if (probe.state === 'unreachable') return { id, role: 'unreachable' }
  return probe.state === 'serving' ? { ...probe, id } : { ...probe, id, role: 'looking' }
}

/**
 * Asks another Quorate member if the leader is not one, or did not answer the probe.
 * @returns undefined if the state is unknown, as with a standalone server or Apache ZooKeeper
 */
export async function surveyAutopilot(
  members: readonly SurveyedMember[],
  { tls }: ConnectionSecurity,
  timeoutMs: number,
): Promise<Autopilot | undefined> {
  const candidates = members
    .flatMap(({ address, probe }) =>
      address && probe?.state === 'serving' ? { ...probe, address } : [],
    )
    .filter(({ engine, version }) => engine !== 'standalone' && version.includes('quorate'))
    .toSorted((a, b) => b.zxid - a.zxid)
  const { address } = candidates.find(({ role }) => role === 'leader') ?? candidates[0] ?? {}
  if (address === undefined) return undefined
  const options = tls && tlsConnectOptions(address, tls)
  const { text = '' } = await askWord(address, 'auto', options, timeoutMs)
  // A server that runs autopilot always allows the four-letter word `auto`, so a refusal means that autopilot is off.
  if (text.startsWith('auto is not executed')) return autopilotReport()
  return parseAutopilot(text)
}
