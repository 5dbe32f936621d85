/** Finds the members of an ensemble, probes each of them, and asks the leader for the state of autopilot. */
import { lookup } from 'node:dns/promises'
import type { Autopilot } from '@quorate/admin/contract'
import { formatHostPort, type HostPort } from '@quorate/protocol'
import { askWord, autopilotReport, type MemberProbe, probeMember, zxidLag } from '@quorate/server'
import { parseAdminListing, type UndoReach, undoReachOf } from '@quorate/server/internal'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { tlsConnectOptions } from '../connection/tls-diagnosis.ts'
import { clientAddressOf, discover, type Discovery } from './discovery.ts'
import { addressesMax, type StatusArguments } from './status-arguments.ts'

export interface SurveyedMember {
  readonly id?: number | undefined
  readonly isVoter?: boolean | undefined
  /** Undefined, like `probe`, if the member's client address is not known. */
  readonly address?: HostPort | undefined
  readonly probe?: MemberProbe | undefined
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

interface GivenMember {
  readonly address: HostPort
  readonly probe: MemberProbe
  readonly discovery?: Discovery
  readonly problem?: string
}

type Probe = (address: HostPort) => Promise<MemberProbe>

export async function surveyEnsemble(
  {
    addresses,
    timeoutMs,
    discovers,
  }: Pick<StatusArguments, 'addresses' | 'timeoutMs' | 'discovers'>,
  security: ConnectionSecurity,
): Promise<Survey> {
  const { tls } = security
  const probe: Probe = (address) =>
    probeMember(address, tls && tlsConnectOptions(address, tls), { timeoutMs })
  const distinct = new Map(addresses.map((address) => [formatHostPort(address), address]))
  const given = await Promise.all(
    Array.from(distinct.values(), async (address): Promise<GivenMember> => {
      const found = { address, probe: await probe(address) }
      const isMember = found.probe.state === 'serving' && found.probe.engine !== 'standalone'
      if (!discovers || !isMember) return found
      const isDraining = found.probe.state === 'serving' && found.probe.notReady === 'DRAINING'
      try {
        return { ...found, discovery: await discover(address, security, timeoutMs, isDraining) }
      } catch (error) {
        return { ...found, problem: (error as Error).message }
      }
    }),
  )
  const [newest] = given
    .flatMap(({ discovery }) => discovery ?? [])
    .toSorted((a, b) => b.membership.version - a.membership.version)
  const members = newest ? await withDiscovered(given, newest, tls !== undefined, probe) : given
  return {
    members: await withSettledLag(members, probe),
    isListOnly: !discovers,
    discovery: newest,
    discoveryProblem: newest ? undefined : given.find(({ problem }) => problem)?.problem,
  }
}

/** The members of the configuration by id, followed by the given addresses that match none of them. */
async function withDiscovered(
  given: readonly GivenMember[],
  discovery: Discovery,
  usesTls: boolean,
  probe: Probe,
): Promise<readonly SurveyedMember[]> {
  const listed = [...discovery.membership.memberById.values()]
    .toSorted((a, b) => a.id - b.id)
    .slice(0, addressesMax)
  const unmatched = new Set(given)
  const members = await Promise.all(
    listed.map(async (member): Promise<SurveyedMember> => {
      const { id, isVoter } = member
      const address = clientAddressOf(member, discovery, usesTls)
      const matches: GivenMember[] = []
      for (const one of given) {
        const isMatch = one.discovery
          ? one.discovery.serverId === id && sharesMembers(one.discovery, discovery)
          : address !== undefined && (await isSameAddress(one.address, address))
        if (isMatch && unmatched.delete(one)) matches.push(one)
      }
      const match = matches.find((one) => one.probe.state === 'serving') ?? matches[0]
      if (match !== undefined) return { id, isVoter, address: match.address, probe: match.probe }
      return { id, isVoter, address, probe: address && (await probe(address)) }
    }),
  )
  // Omit members without a known address if enough listed servers reported no id, because they are probably the same servers.
  const unknownCount = members.filter(({ address }) => address === undefined).length
  const areCovered = [...unmatched].filter((one) => !one.discovery).length >= unknownCount
  return [...members.filter(({ address }) => address !== undefined || !areCovered), ...unmatched]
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

async function resolved(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch(() => [])
  return found.map(({ address }) => address)
}

/** Probes again the members that seem to lag. If one was probed before the leader, writes between the two probes look like lag. */
function withSettledLag(
  members: readonly SurveyedMember[],
  probe: Probe,
): Promise<readonly SurveyedMember[]> {
  const leaderZxid = leaderZxidOf(members) ?? -1
  return Promise.all(
    members.map(async (member) =>
      member.probe?.state === 'serving' && zxidLag(leaderZxid, member.probe.zxid) > 0
        ? { ...member, probe: await probe(member.address!) }
        : member,
    ),
  )
}

/** The zxid of the newest leader, because a deposed one may still claim to lead. Undefined if no leader answered. */
export function leaderZxidOf(members: readonly SurveyedMember[]): number | undefined {
  const zxids = members.flatMap(({ probe }) =>
    probe?.state === 'serving' && probe.role === 'leader' ? probe.zxid : [],
  )
  return zxids.length === 0 ? undefined : Math.max(...zxids)
}

/** The reach is not a line of `srvr`, because monitoring tools parse that answer. */
export async function surveyUndo(
  members: readonly SurveyedMember[],
  { tls }: ConnectionSecurity,
  timeoutMs: number,
): Promise<UndoReach> {
  const reaches = members.map(async ({ address, probe }) => {
    if (!address || probe?.state !== 'serving' || !probe.version.includes('quorate'))
      return undefined
    const options = tls && tlsConnectOptions(address, tls)
    const { text = '' } = await askWord(address, 'admn', options, timeoutMs)
    return parseAdminListing(text)?.undoFromMsByGroup
  })
  return undoReachOf(await Promise.all(reaches))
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
  return (await import('@quorate/admin/contract')).parseAutopilot(text)
}
