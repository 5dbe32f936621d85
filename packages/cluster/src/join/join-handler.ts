/** Adds a server to the ensemble as an observer. Any serving member can do this, and the request can be repeated at any point. */
import { type ZooKeeper, ZooKeeperError } from '@quorate/client/core'
import type { Member } from '@quorate/consensus/quorum/member'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { MembershipError } from '@quorate/consensus/quorum/membership-error'
import { formatServerLine, parseServerLine } from '@quorate/consensus/quorum/server-line'
import { formatHostPort, isWildcardHost } from '@quorate/protocol/peer/host-port'
import { ClusterError } from '../cluster-error.ts'
import { reserveId } from '../registry/id-allocation.ts'
import type { Registry } from '../registry/registry.ts'
import {
  recordOf,
  type RegistryState,
  withDecision,
  withMember,
} from '../registry/registry-state.ts'
import { type AddressChoice, joinAddressOf, membershipOfText } from './addresses.ts'
import { describeAnswers, type JoinCaller } from './caller.ts'
import type { ClusterReply, JoinRequest, RefusedReply } from './messages.ts'

export interface JoinHandlerParts extends AddressChoice {
  readonly client: ZooKeeper
  readonly registry: Registry
  readonly caller: JoinCaller
  readonly engine: string
  /** The registry ID in this member's identity. Default: that of the registry. */
  readonly clusterId: string | undefined
  readonly wallMs: number
  readonly hasSessionsOf: (serverId: number) => boolean
}

const occupantTimeoutMs = 3_000

/** @throws Error if the request may succeed later */
export async function admit(request: JoinRequest, parts: JoinHandlerParts): Promise<ClusterReply> {
  try {
    return await new JoinHandler(request, parts).run()
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'MEMBER_RETIRED')
      return { type: 'refused', code: 'JOIN_RETIRED', reason: error.message }
    const isFinal =
      error instanceof MembershipError ||
      (error instanceof ZooKeeperError && ['BadArguments', 'ReconfigDisabled'].includes(error.code))
    if (!isFinal) throw error
    return refused(`The ensemble cannot add this server: ${error.message}`)
  }
}

class JoinHandler {
  readonly #request: JoinRequest
  readonly #parts: JoinHandlerParts
  readonly #joiner: Member

  constructor(request: JoinRequest, parts: JoinHandlerParts) {
    this.#request = request
    this.#parts = parts
    this.#joiner = { ...parseServerLine(0, request.line), isVoter: false }
  }

  async run(): Promise<ClusterReply> {
    const { client, registry } = this.#parts
    const state = await registry.read()
    if (state === undefined) return busy('the leader has not created the member registry yet')
    const clusterId = this.#parts.clusterId ?? state.clusterId
    const refusal = this.#check(clusterId)
    if (refusal !== undefined) return refusal
    // Read before the reservation: the change is conditional on this version, so the ID cannot have been given away in between.
    let membership = membershipOfText((await client.getConfig()).config)
    const occupant = this.#occupantIn(membership, state)
    if (occupant !== undefined) return await this.#replace(occupant)
    const serverId = await this.#reserve(membership)
    const present = membership.memberById.get(serverId)
    const line = formatServerLine({ ...this.#joiner, isVoter: present?.isVoter ?? false })
    if (present === undefined || formatServerLine(present) !== line) {
      const change = { joining: `server.${serverId}=${line}`, version: membership.version }
      membership = membershipOfText((await client.reconfig(change)).config)
    }
    return { type: 'joined', serverId, clusterId, membership: membership.text }
  }

  #check(clusterId: string): RefusedReply | undefined {
    const { engine, clusterId: claimed = clusterId } = this.#request
    if (claimed !== clusterId) {
      const reason = `This server's data directory belongs to ensemble ${claimed}, but the join address leads to ensemble ${clusterId}. Correct the address, or keep these files and start with another data directory.`
      return { type: 'refused', code: 'JOIN_CLUSTER_MISMATCH', reason }
    }
    if (engine !== this.#parts.engine) {
      return refused(
        `The ensemble uses the ${this.#parts.engine} engine, but this server is configured for ${engine}. Set quorate.consensus=${this.#parts.engine}.`,
      )
    }
    if (!this.#joiner.quorumAddresses.some(({ host }) => isWildcardHost(host))) return undefined
    return refused('The other members cannot dial a wildcard address. Set quorate.advertise.')
  }

  /** Another member that has one of the joiner's peer addresses. */
  #occupantIn({ memberById }: Membership, { members }: RegistryState): Member | undefined {
    const ownId = members.find(({ uuid }) => uuid === this.#request.uuid)?.id
    const wanted = new Set(peerAddressesOf(this.#joiner))
    return [...memberById.values()].find(
      (member) => member.id !== ownId && peerAddressesOf(member).some((each) => wanted.has(each)),
    )
  }

  /** A member is given up only if the joiner itself answers on its client port, so a wrong address cannot evict a running server. */
  async #replace(occupant: Member): Promise<ClusterReply> {
    const { caller, registry, isSecure } = this.#parts
    const defaultPort = joinAddressOf(this.#joiner, this.#parts).port
    const address = joinAddressOf(occupant, { isSecure, defaultPort })
    const outcome = await caller.call(address, { type: 'probe' }, occupantTimeoutMs)
    const found = `member ${occupant.id} has the same peer address (${formatServerLine(occupant)})`
    if (outcome.type === 'member')
      return refused(`Cannot join: ${found} and is running. Change quorate.advertise.`)
    if (outcome.type !== 'waiting' || outcome.uuid !== this.#request.uuid) {
      return busy(
        `${found}, and this server is not the one on its client port (${describeAnswers([{ address, outcome }])}). If that member is gone, run "quorate leave --id ${occupant.id}"`,
      )
    }
    await registry.update((state) => {
      const record = recordOf(state, occupant.id)
      if (record?.isReplaced === true) return state
      const marked = withMember(state, {
        ...record,
        id: occupant.id,
        state: 'leaving',
        isReplaced: true,
      })
      const reason = `A server with an empty data directory has taken the address of server ${occupant.id}.`
      return this.#decided(marked, 'leave', occupant.id, reason)
    })
    return busy(`${found}, and the leader removes it first, as soon as that is safe`)
  }

  async #reserve({ memberById }: Membership): Promise<number> {
    const { uuid, zone, isObserverOnly } = this.#request
    const use = { memberIds: [...memberById.keys()], hasSessionsOf: this.#parts.hasSessionsOf }
    let serverId = 0
    await this.#parts.registry.update((before) => {
      const { state, record } = reserveId(before, { uuid, zone, isObserverOnly }, use)
      serverId = record.id
      const reason = `Server ${serverId} at ${peerAddressesOf(this.#joiner)[0]} asked to join.`
      return state === before ? before : this.#decided(state, 'join', serverId, reason)
    })
    return serverId
  }

  #decided(
    state: RegistryState,
    action: 'join' | 'leave',
    serverId: number,
    reason: string,
  ): RegistryState {
    return withDecision(state, { atMs: this.#parts.wallMs, action, serverId, reason })
  }
}

function peerAddressesOf({ quorumAddresses, electionAddresses }: Member): readonly string[] {
  return [...quorumAddresses, ...electionAddresses].map((each) =>
    formatHostPort(each).toLowerCase(),
  )
}

function refused(reason: string): RefusedReply {
  return { type: 'refused', code: 'JOIN_REFUSED', reason }
}

function busy(reason: string): ClusterReply {
  return { type: 'busy', reason }
}
