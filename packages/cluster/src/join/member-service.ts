/** What a running member does for joining and leaving: it answers requests, and notices its own removal. */
import type { ZooKeeper } from '@quorate/client/core'
import type { Membership } from '@quorate/consensus/quorum/membership'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import type { AutopilotStatus } from '../agent/autopilot-status.ts'
import type { LeavePlan } from '../autopilot/step.ts'
import type { Registry } from '../registry/registry.ts'
import { recordOf, type RegistryState } from '../registry/registry-state.ts'
import { admit } from './join-handler.ts'
import type { JoinCaller } from './caller.ts'
import { FounderWatch } from './founder-watch.ts'
import { JoinError } from './join-error.ts'
import type {
  ClusterReply,
  ClusterRequest,
  JoinRequest,
  LeaveRequest,
  ProbeRequest,
} from './messages.ts'
import { sessionConflict, type SessionSecret, type SessionTerms } from './session-secret.ts'
import {
  checkMembership,
  hasSameMember,
  isRemoved,
  type LocalView,
  type MembershipQuery,
} from './membership-check.ts'

/** The part of the agent that joining and leaving use. */
export interface MemberAgent {
  registry(): RegistryState | undefined
  status(): AutopilotStatus
  withClient<T>(use: (client: ZooKeeper, registry: Registry) => Promise<T>): Promise<T>
  leave(serverId: number, options: { readonly dryRun: boolean }): Promise<LeavePlan>
}

export interface MemberServiceOptions extends Omit<MembershipQuery, 'membership'> {
  readonly engine: string
  /** Whether the server would create an ensemble if its data directory were empty. Default: false. */
  readonly mayBootstrap?: boolean | undefined
  /** Handed to the servers that this member admits. */
  readonly sessionSecret?: (SessionSecret & SessionTerms) | undefined
  /** Handed to them too. See `JoinedReply`. */
  readonly adminPasswordHex?: string | undefined
}

export interface MemberServicePorts {
  readonly caller: JoinCaller
  /** Decides whether the peer ports require a proof. It runs with `untilRemoved`. Default: the member cannot prove itself there. */
  readonly peerProof?:
    | {
        readonly isRequired: boolean
        run(ports: MemberServicePorts): Promise<void>
      }
    | undefined
  /** Undefined while the server starts. */
  agent(): MemberAgent | undefined
  /** The committed configuration, also while the server does not serve. */
  membership(): Membership
  /** See `Engine.offerMembership`. */
  offerMembership(membership: Membership): void
  isServing(): boolean
  enforcesGrants(): boolean
  /** Durably stores `EnrolmentPorts.formerMembers` outside the data directory. */
  storeFormerMembers(addresses: readonly HostPort[]): Promise<void>
  hasSessionsOf(serverId: number): boolean
  wallMs(): number
  /** Refuses new clients and moves the others away. Resolves when none is left. */
  drain(): Promise<void>
  /** Takes clients again. */
  resume(): void
}

const watchIntervalMs = 250
/** The interval at which a member without a leader asks whether it has been removed. */
const askIntervalMs = 1_000
/** How long a server with server lines looks for a leader before it asks. */
const electionPatienceMs = 3_000
/** A drain ends if it is not requested again within this time, and the member has not been marked as leaving. */
const drainLeaseMs = 15_000
/** Joins that may wait for their turn on one member. */
const queuedJoinsMax = 32
const tooOld =
  'This release of Quorate is too old for the ensemble. Upgrade this server to the release that the members run.'

export class MemberService {
  readonly #options: MemberServiceOptions
  readonly #ports: MemberServicePorts
  readonly #founders: FounderWatch
  readonly #displaced = Promise.withResolvers<boolean>()
  /** The committed configuration before the last change. */
  #known: Membership
  #drain: { isDone: boolean; untilMs: number } | undefined
  /** Joins run one at a time, because only one reconfiguration can be pending. */
  #joins: Promise<unknown> = Promise.resolve()
  #queuedJoins = 0

  constructor(options: MemberServiceOptions, ports: MemberServicePorts) {
    this.#options = options
    this.#ports = ports
    this.#known = ports.membership()
    this.#founders = new FounderWatch(options, ports, () => this.#drain !== undefined)
    // A change can come before `untilRemoved` is called, which then reports it.
    this.#displaced.promise.catch(() => {})
  }

  /** For `AcceptorPorts.answer`. */
  async answer(request: ClusterRequest): Promise<ClusterReply> {
    if (request.type === 'probe') return this.#describe(request)
    if (request.type === 'join') return await this.#join(request)
    if (request.type === 'leave') return await this.#leave(request)
    if (request.serverId !== this.#options.serverId) return { type: 'absent' }
    return { type: 'draining', isDrained: this.#keepDraining() }
  }

  /**
   * Resolves with true when this member has been removed and should stop, or with false when the caller is closed. A server that is
   * configured with server lines stops only after `leave`: it may be running in order to be added with `reconfig`.
   * @throws JoinError JOIN_CLUSTER_MISMATCH, JOIN_ADDRESS_CHANGED or JOIN_SECOND_ENSEMBLE
   */
  untilRemoved(): Promise<boolean> {
    this.#ports.peerProof?.run(this.#ports).catch(this.#displaced.reject)
    this.#founders.run().catch(this.#displaced.reject)
    return Promise.race([this.#watchMembership(), this.#displaced.promise])
  }

  /**
   * Call this whenever the committed configuration has changed. A joined server that has lost its ID stops at once, without waiting
   * for the next check, so that it cannot be mistaken for the next holder of the ID.
   */
  membershipChanged(): void {
    const { serverId, uuid, joinedVersion = 0 } = this.#options
    const membership = this.#ports.membership()
    if (uuid === undefined || membership.version < joinedVersion) return
    const known = this.#known
    this.#known = membership
    if (!membership.memberById.has(serverId)) this.#displaced.resolve(true)
    else if (known.memberById.has(serverId) && !hasSameMember(known, membership, serverId)) {
      const message = `The ensemble now has member ${serverId} at another address, so this server stops. If it was removed, move its files aside to join again.`
      this.#displaced.reject(new JoinError('JOIN_ADDRESS_CHANGED', message))
    }
  }

  async #watchMembership(): Promise<boolean> {
    const { caller } = this.#ports
    const { serverId, uuid, joinedVersion = 0 } = this.#options
    // Other servers with server lines may not understand the question, so an ordinary election gets time to finish first.
    const patienceMs = uuid === undefined ? electionPatienceMs : watchIntervalMs
    let askAtMs = uuid === undefined ? caller.clock.nowMs() + patienceMs : 0
    for (;;) {
      await caller.pause(watchIntervalMs)
      if (caller.isClosed) return false
      const view = this.#view()
      const { membership } = view
      this.#followLeaving(view)
      const mayStop = uuid !== undefined || this.#drain !== undefined
      if (mayStop && isRemoved(view, { serverId, uuid, version: joinedVersion })) return true
      const nowMs = caller.clock.nowMs()
      if (view.isServing) askAtMs = nowMs + (mayStop ? watchIntervalMs : patienceMs)
      if (nowMs < askAtMs) continue
      const { isRetired, newer } = await checkMembership(caller, { ...this.#options, membership })
      if (mayStop && isRetired) return true
      if (!isRetired && newer !== undefined && !caller.isClosed) this.#ports.offerMembership(newer)
      askAtMs = caller.clock.nowMs() + askIntervalMs
    }
  }

  #view(): LocalView {
    const ports = this.#ports
    const registry = ports.agent()?.registry()
    const { clusterId } = this.#options
    return { membership: ports.membership(), isServing: ports.isServing(), registry, clusterId }
  }

  #describe({ claim, notice }: ProbeRequest): ClusterReply {
    const conflict = notice && this.#founders.conflictWith(notice)
    if (conflict !== undefined) this.#displaced.reject(conflict)
    const view = this.#view()
    const { serverId, uuid, clusterId = view.registry?.clusterId } = this.#options
    return {
      type: 'member',
      serverId,
      uuid,
      clusterId,
      isServing: view.isServing,
      membership: view.membership.text,
      isRemoved: claim !== undefined && isRemoved(view, claim),
      ...(this.#ports.peerProof && { canProve: true }),
    }
  }

  async #join(request: JoinRequest): Promise<ClusterReply> {
    if (this.#queuedJoins >= queuedJoinsMax)
      return { type: 'busy', reason: 'too many servers are joining through it' }
    this.#queuedJoins++
    const turn = this.#joins.then(() => this.#admit(request))
    this.#joins = turn.catch(() => {}).then(() => this.#queuedJoins--)
    return await turn
  }

  async #admit(request: JoinRequest): Promise<ClusterReply> {
    const ports = this.#ports
    const agent = ports.agent()
    if (agent === undefined || !ports.isServing())
      return { type: 'busy', reason: 'it has no quorum' }
    if (request.canEnforce !== true)
      return { type: 'refused', code: 'JOIN_REFUSED', reason: tooOld }
    const { sessionSecret, adminPasswordHex } = this.#options
    const reason = sessionConflict(sessionSecret ?? {}, request.sessions)
    if (reason !== undefined) return { type: 'refused', code: 'JOIN_REFUSED', reason }
    const reply = await agent.withClient((client, registry) =>
      admit(request, {
        ...this.#options,
        clusterId: this.#options.clusterId,
        client,
        registry,
        caller: ports.caller,
        wallMs: ports.wallMs(),
        hasSessionsOf: (id) => ports.hasSessionsOf(id),
      }),
    )
    if (reply.type !== 'joined') return reply
    await this.#founders.record()
    return {
      ...reply,
      sessionSecret: request.sessions && sessionSecret,
      adminPasswordHex,
      isProofRequired: ports.peerProof?.isRequired,
    }
  }

  async #leave({ serverId, uuid, dryRun }: LeaveRequest): Promise<ClusterReply> {
    const agent = this.#ports.agent()
    if (agent === undefined) return { type: 'not-leader' }
    let plan = await agent.leave(serverId, { dryRun: true })
    if (!plan.isSafe && plan.code === 'not-leader') return { type: 'not-leader' }
    // The leader's view is current, so no version needs to be compared.
    if (isRemoved(this.#view(), { serverId, uuid, version: 0 })) return { type: 'absent' }
    if (plan.isSafe && !dryRun) plan = await agent.leave(serverId, { dryRun })
    if (plan.isSafe) {
      const steps = plan.steps.map(({ action, serverId: id, reason }) => ({
        action,
        serverId: id,
        reason,
      }))
      return { type: 'planned', steps }
    }
    if (plan.code === 'not-member') return { type: 'absent' }
    if (plan.code === 'not-leader' || plan.code === 'reconfiguring' || plan.code === 'stabilizing')
      return { type: 'busy', reason: plan.reason }
    return { type: 'refused', code: 'LEAVE_UNSAFE', reason: plan.reason }
  }

  /** @returns whether no client is left */
  #keepDraining(): boolean {
    if (this.#drain === undefined) {
      const drain = { isDone: false, untilMs: 0 }
      this.#drain = drain
      void Promise.all([this.#ports.drain(), this.#founders.record()]).then(
        () => (drain.isDone = true),
      )
    }
    this.#drain.untilMs = this.#ports.caller.clock.nowMs() + drainLeaseMs
    return this.#drain.isDone
  }

  #followLeaving({ registry, isServing }: LocalView): void {
    if (registry && recordOf(registry, this.#options.serverId)?.state === 'leaving') {
      // While the server is catching up, the record may be that of an earlier member with this ID.
      if (isServing) this.#keepDraining()
    } else if (this.#drain && this.#ports.caller.clock.nowMs() >= this.#drain.untilMs) {
      this.#drain = undefined
      this.#ports.resume()
    }
  }
}
