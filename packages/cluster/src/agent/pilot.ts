/** The leader's part of the agent, for one term: it keeps the registry current and carries out what `decide` returns. */
import { formatServerLine } from '@quorate/consensus/quorum/server-line'
import { decide } from '../autopilot/decide.ts'
import { isGrowing } from '../autopilot/growth.ts'
import { planLeave } from '../autopilot/plan-leave.ts'
import type { Change, LeavePlan } from '../autopilot/step.ts'
import type { ClusterView } from '../autopilot/view.ts'
import { reconciled, withClusterId } from '../registry/reconcile.ts'
import { type RegistryState, withDecision, withLeaving } from '../registry/registry-state.ts'
import type { AgentLog } from './agent-log.ts'
import type { AgentOptions, AgentPorts } from './agent-ports.ts'
import type { AgentSession } from './agent-session.ts'
import { HealthTracker } from './health-tracker.ts'

/** After so many transfers that left this server the leader, or made it the leader again, it hands over by its demotion. */
const transfersMax = 2
/** The number of evaluations for which a transfer is given time. */
const transferEvaluations = 20

export const notLeader: LeavePlan = {
  isSafe: false,
  code: 'not-leader',
  reason: 'This server is not the leader.',
}

/** The parts of the agent, which outlive a term. */
export interface PilotParts {
  readonly options: AgentOptions
  readonly ports: AgentPorts
  readonly session: AgentSession
  readonly log: AgentLog
  readonly transfers: { count: number }
}

export class Pilot {
  readonly epoch: number
  readonly #parts: PilotParts
  readonly #health: HealthTracker
  /** When each reservation of an ID was first seen, by UUID. */
  #reservedAtMs = new Map<string | undefined, number>()
  #evaluationsToSkip = 0

  constructor(epoch: number, parts: PilotParts) {
    this.epoch = epoch
    this.#parts = parts
    this.#health = new HealthTracker(parts.options)
  }

  /** The ensemble as it is now, or undefined if the term has ended. */
  view(registry: RegistryState | undefined): ClusterView | undefined {
    const { ports, transfers } = this.#parts
    const report = ports.leader()
    const membership = ports.membership()
    if (report?.epoch !== this.epoch || membership === undefined) return undefined
    const canTransfer = ports.transferLeadership !== undefined && transfers.count < transfersMax
    const nowMs = ports.clock.nowMs()
    const partitions = { groupHosts: ports.groupHosts(), groups: ports.health() }
    return this.#health.observe({ membership, report, registry, canTransfer, nowMs, ...partitions })
  }

  /** Makes at most one change. */
  async evaluate(registry: RegistryState | undefined): Promise<void> {
    const { options, ports, session, log } = this.#parts
    if (registry === undefined) {
      await session.use((_, stored) => stored.ensure(options.clusterId ?? ports.newUuid()))
    } else if (this.#reconciled(registry) !== registry) {
      await this.#update((state) => this.#reconciled(state))
    } else if (this.#evaluationsToSkip > 0) {
      this.#evaluationsToSkip--
    } else {
      const view = this.view(registry)
      if (view === undefined) return
      const step = decide(view, options.policy)
      if (step.action === 'wait') log.waiting(step)
      else if (isHandover(step, view)) await this.#handOver(step)
      else await this.#change(step)
    }
  }

  /** The check runs inside the compare-and-set, so it sees every departure that was accepted before. */
  async leave(serverId: number): Promise<LeavePlan> {
    let plan = notLeader
    await this.#update((state) => {
      plan = this.plan(state, serverId)
      const marked = plan.isSafe ? withLeaving(state, serverId) : state
      if (marked === state) return state
      const reason = `The removal of server ${serverId} was requested.`
      const atMs = this.#parts.ports.wallMs()
      return withDecision(marked, { atMs, action: 'leave', serverId, reason })
    })
    return plan
  }

  plan(registry: RegistryState | undefined, serverId: number): LeavePlan {
    const view = this.view(registry)
    return view === undefined ? notLeader : planLeave(view, this.#parts.options.policy, serverId)
  }

  #reconciled(state: RegistryState): RegistryState {
    const view = this.view(state)
    if (view === undefined || view.isReconfiguring) return state
    const nowMs = this.#parts.ports.clock.nowMs()
    const joining = state.members.filter((record) => record.state === 'joining')
    this.#reservedAtMs = new Map(
      joining.map(({ uuid }) => [uuid, this.#reservedAtMs.get(uuid) ?? nowMs]),
    )
    const { clusterId, policy } = this.#parts.options
    const memberIds = view.members.map(({ id }) => id)
    const growth = { isGrowing: isGrowing(view, policy) || undefined }
    return reconciled(
      withClusterId(
        state.isGrowing === growth.isGrowing ? state : { ...state, ...growth },
        clusterId,
      ),
      memberIds,
      ({ uuid }) => nowMs - this.#reservedAtMs.get(uuid)! >= policy.removeAfterMs,
    )
  }

  async #change(step: Change): Promise<void> {
    await this.#reconfigure(step)
    this.#parts.log.step(step, true)
    await this.#update((state) => this.#recorded(this.#reconciled(state), step))
  }

  /** This server cannot write once it has handed over, so the decision is recorded first, and checked again afterwards. */
  async #handOver(step: Change): Promise<void> {
    const { options, ports, log, transfers } = this.#parts
    const registry = await this.#update((state) => {
      const last = state.decisions.at(-1)
      const isRepeat = last?.action === step.action && last.serverId === step.serverId
      return isRepeat ? state : this.#recorded(state, step)
    })
    const view = this.view(registry)
    const current = view && decide(view, options.policy)
    if (current?.action !== step.action || current.serverId !== step.serverId) return
    log.step(current, false)
    if (step.action === 'demote') return this.#reconfigure(current)
    transfers.count++
    this.#evaluationsToSkip = transferEvaluations
    ports.transferLeadership?.(step.serverId)
  }

  async #reconfigure({ action, serverId, version }: Change): Promise<void> {
    const { ports, session } = this.#parts
    // The whole list is sent, because an incremental request refuses server lines without a client port.
    const members = [...ports.membership()!.memberById.values()]
      .filter(({ id }) => id !== serverId || action !== 'remove')
      .map((member) =>
        member.id === serverId ? { ...member, isVoter: action === 'promote' } : member,
      )
      .map((member) => `server.${member.id}=${formatServerLine(member)}`)
      .join(',')
    try {
      await session.use((client) => client.reconfig({ members, version }))
    } catch (cause) {
      throw new Error(`Cannot ${action} server ${serverId}: ${(cause as Error).message}`, { cause })
    }
  }

  #recorded(state: RegistryState, { action, serverId, reason }: Change): RegistryState {
    return withDecision(state, { atMs: this.#parts.ports.wallMs(), action, serverId, reason })
  }

  #update(change: (state: RegistryState) => RegistryState): Promise<RegistryState> {
    return this.#parts.session.use((_, registry) => registry.update(change))
  }
}

function isHandover({ action, serverId }: Change, view: ClusterView): boolean {
  return action === 'transfer' || serverId === view.leaderId
}
