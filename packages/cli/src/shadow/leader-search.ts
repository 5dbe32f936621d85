/** Finds the leader and its quorum port as `quorate status` does: through the client ports, and never through an election. */
import { formatHostPort, type HostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'
import { epochOf, type Zxid } from '@quorate/protocol/txn/zxid'
import type { Member } from '@quorate/consensus/quorum/member'
import { probeMember, type ServingMember } from '@quorate/server/four-letter-words/probe-member'
import type { ConnectionSecurity } from '../connection/security-options.ts'
import { tlsConnectOptions } from '../connection/tls-diagnosis.ts'
import { type Client, withSession } from '../connection/tool-session.ts'
import { ask } from '../partitions/ask.ts'
import { leaderZxidOf, type SurveyedMember, surveyEnsemble } from '../status/survey.ts'
import type { Observations } from './observations.ts'
import type { ShadowArguments } from './shadow-arguments.ts'
import { ShadowError, unsupported } from './shadow-error.ts'

export interface Leader {
  readonly member: Member
  readonly clientAddress: HostPort
  readonly epoch: number
}

const requestTimeoutMs = 5_000

export class LeaderSearch {
  /** The given client addresses, and those of the last known members. */
  #addresses: readonly HostPort[]
  readonly versions: Set<string> = new Set()
  readonly #given: readonly HostPort[]
  readonly #security: ConnectionSecurity
  readonly #seen: Observations

  constructor({ addresses }: ShadowArguments, security: ConnectionSecurity, seen: Observations) {
    this.#addresses = this.#given = addresses
    this.#security = security
    this.#seen = seen
  }

  get hasQuorate(): boolean {
    return [...this.versions].some((version) => version.includes('quorate'))
  }

  get hasOnlyQuorate(): boolean {
    return [...this.versions].every((version) => version.includes('quorate'))
  }

  /** Opens a session on any known member. */
  inSession<Result>(work: (zk: Client) => Promise<Result>): Promise<Result> {
    const servers = this.#addresses.map(formatHostPort).join(',')
    const session = {
      servers,
      chroot: '',
      timeoutMs: requestTimeoutMs,
      flags: {},
      loaded: this.#security,
    }
    return withSession(session, { say() {}, warn() {} }, work, { onExpired: 'renew' })
  }

  /** A partitioned leader would close the connection without a reason. */
  async checkUnpartitioned(): Promise<void> {
    if (!this.hasOnlyQuorate) return
    const overview = await this.inSession((zk) => ask(zk, 'overview', {})).catch(() => undefined)
    if (overview !== undefined) throw unsupported('The ensemble is partitioned')
  }

  /**
   * @param epochMin a leader of an earlier epoch has been deposed
   * @returns an error that a later search may not meet
   * @throws ShadowError SHADOW_UNSUPPORTED
   */
  async find(epochMin: number): Promise<Leader | ShadowError> {
    const options = { addresses: this.#addresses, timeoutMs: requestTimeoutMs, discovers: true }
    const { members, discovery, discoveryProblem } = await surveyEnsemble(options, this.#security)
    const zxid = leaderZxidOf(members)
    let leader: Leader | undefined
    for (const { id = -1, address, probe } of members) {
      if (address === undefined || probe?.state !== 'serving') continue
      this.#check(formatHostPort(address), probe)
      const member = discovery?.membership.memberById.get(id)
      if (member === undefined || probe.role !== 'leader' || probe.zxid !== zxid) continue
      // A server in a container often lists itself as 0.0.0.0.
      const quorumAddresses = member.quorumAddresses.map(({ host, port }) => ({
        host: isWildcardHost(host) ? address.host : host,
        port,
      }))
      leader = {
        member: { ...member, quorumAddresses },
        clientAddress: address,
        epoch: epochOf(zxid),
      }
    }
    if (leader !== undefined && leader.epoch >= epochMin) {
      const known = members.flatMap(({ id, address }) => (id === undefined ? [] : (address ?? [])))
      this.#addresses = [
        ...new Map([...this.#given, ...known].map((each) => [formatHostPort(each), each])).values(),
      ]
      return leader
    }
    const message =
      discoveryProblem === undefined
        ? `Found no current leader (${members.map(describe).join('; ')}). List the client address of every member of one ensemble in --server.`
        : `Cannot read the members from /zookeeper/config (${discoveryProblem}). Pass the login that the servers require. ZooKeeper before 3.5 is not supported.`
    return new ShadowError('SHADOW_NO_LEADER', message)
  }

  /** The leader's last transaction. Undefined if it does not answer, or no longer leads. */
  async zxidOf({ clientAddress }: Leader): Promise<Zxid | undefined> {
    const tls = this.#security.tls && tlsConnectOptions(clientAddress, this.#security.tls)
    return leaderZxidOf([{ probe: await probeMember(clientAddress, tls) }])
  }

  #check(name: string, { engine, version }: ServingMember): void {
    if (engine !== 'zab') throw unsupported(`${name} runs ${engine}`)
    this.versions.add(version)
    if (!/^3\.9\.3\b(?!.*quorate)/.test(version)) return
    const message = `${name} runs ZooKeeper 3.9.3, which as a leader can leave gaps in its followers' history (ZOOKEEPER-4925). Upgrade every such member to 3.9.4 or later first.`
    this.#seen.note({ code: 'VERSION_UNSAFE', message })
  }
}

function describe({ id, address, probe }: SurveyedMember): string {
  if (address === undefined || probe === undefined) return `server ${id}: unknown client address`
  if (probe.state === 'unreachable') return `${formatHostPort(address)}: ${probe.reason}`
  return `${formatHostPort(address)}: ${probe.state === 'serving' ? probe.role : 'not serving'}`
}
