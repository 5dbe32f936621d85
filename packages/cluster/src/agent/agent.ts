/**
 * The agent that every member runs. On the leader it runs autopilot; on every member it keeps the member's own record current.
 *
 * It changes the ensemble only through conditional writes and reconfigurations of an ordinary client, so it works with every engine, and
 * an agent that has lost the leadership without knowing it can do no harm. At most one evaluation runs at a time.
 */
import type { Alarm } from '@quorate/client/core'
import { ensembleTolerance } from '@quorate/consensus/quorum/health'
import { decide } from '../autopilot/decide.ts'
import { isPromotionDue } from '../autopilot/growth.ts'
import { failureTolerance } from '../autopilot/safety.ts'
import type { LeavePlan } from '../autopilot/step.ts'
import type { ClusterView } from '../autopilot/view.ts'
import { ClusterError } from '../cluster-error.ts'
import { withIdentity } from '../registry/reconcile.ts'
import { recordOf, type RegistryState } from '../registry/registry-state.ts'
import { AgentLog } from './agent-log.ts'
import type { AgentOptions, AgentPorts } from './agent-ports.ts'
import { AgentSession, type ClientWork } from './agent-session.ts'
import type { AutopilotStatus, MemberStatus } from './autopilot-status.ts'
import { LocalRegistry } from './local-registry.ts'
import { notLeader, Pilot, type PilotParts } from './pilot.ts'

const defaultIntervalMs = 250
/** The session is closed after so many intervals without use. */
const idleIntervals = 8
/** The longest pause after repeated errors. A refused write still takes a place in the transaction log. */
const backoffIntervalsMax = 64

export class Agent {
  readonly #options: AgentOptions
  readonly #ports: AgentPorts
  readonly #parts: PilotParts
  readonly #local: LocalRegistry
  readonly #intervalMs: number
  #pilot: Pilot | undefined
  #alarm: Alarm | undefined
  #isStopped = false
  #isEvaluating = false
  #failures = 0
  #resumeAtMs = -Infinity

  constructor(options: AgentOptions, ports: AgentPorts) {
    this.#options = options
    this.#ports = ports
    this.#intervalMs = options.intervalMs ?? defaultIntervalMs
    this.#local = new LocalRegistry(ports)
    const session = new AgentSession(ports)
    const log = new AgentLog(ports)
    this.#parts = { options, ports, session, log, transfers: { count: 0 } }
  }

  start(): void {
    if (this.#isStopped) return
    this.#alarm ??= this.#ports.clock.wakeAfter(0, () => this.#tick())
  }

  /** Ends the agent for good. Calls in flight fail. */
  stop(): Promise<void> {
    this.#isStopped = true
    this.#pilot = undefined
    this.#alarm?.cancel()
    return this.#parts.session.stop()
  }

  /**
   * The host calls this when the server stops leading or following. The next evaluation would be too late: by then a new leader may have
   * received a change that this server decided on.
   */
  termEnded(): void {
    this.#replacePilot(undefined)
  }

  /** This server's copy of the registry, or undefined if it does not exist or is unreadable. */
  registry(): RegistryState | undefined {
    const registry = this.#local.read()
    return registry instanceof ClusterError ? undefined : registry
  }

  /** Runs `work` with the agent's superuser session. Each call has a deadline, and fails if this server stops leading. Do not keep the client. */
  withClient<T>(work: ClientWork<T>): Promise<T> {
    return this.#parts.session.use(work)
  }

  /**
   * Checks that a member can leave and, unless this is a dry run, marks it as leaving. This leader or a later one then removes it.
   * Only the leader can answer. Repeating the request is harmless.
   * @throws ClusterError or ZooKeeperError if the registry cannot be written
   */
  async leave(serverId: number, options: { readonly dryRun?: boolean } = {}): Promise<LeavePlan> {
    const pilot = this.#currentPilot()
    if (pilot === undefined) return notLeader
    return options.dryRun === true ? pilot.plan(this.registry(), serverId) : pilot.leave(serverId)
  }

  /** Whether this server is an observer, and the ensemble lacks a voter that it could become. */
  get isPromotionDue(): boolean {
    const membership = this.#ports.membership()
    const registry = this.registry()
    if (!this.#options.policy.enabled || membership === undefined || registry === undefined)
      return false
    return isPromotionDue(membership, registry, this.#options.serverId)
  }

  status(): AutopilotStatus {
    const { policy } = this.#options
    const registry = this.registry()
    const view = this.#currentPilot()?.view(registry)
    return {
      enabled: policy.enabled,
      isLeader: view !== undefined,
      clusterId: registry?.clusterId,
      targetVoters: policy.voters,
      wantedObservers: registry?.wantedObservers,
      ...this.#state(view),
      failureTolerance: view && this.#tolerance(view),
      members: this.#members(registry, view),
      decisions: registry?.decisions ?? [],
    }
  }

  #tolerance(view: ClusterView): number | undefined {
    const groups = this.#ports.health()
    if (groups !== undefined) return ensembleTolerance(groups)
    return view.isWeighted ? undefined : failureTolerance(view)
  }

  #state(view: ClusterView | undefined): Pick<AutopilotStatus, 'state' | 'reason'> {
    const { failure } = this.#parts.log
    if (failure !== undefined) return { state: 'failed', reason: failure }
    if (view === undefined) return { state: 'standby', reason: 'Only the leader decides.' }
    const step = decide(view, this.#options.policy)
    return { state: step.action === 'wait' ? step.code : 'changing', reason: step.reason }
  }

  #members(registry: RegistryState | undefined, view: ClusterView | undefined): MemberStatus[] {
    return [...(this.#ports.membership()?.memberById.values() ?? [])].map(({ id, isVoter }) => {
      const { zone, state = 'active' } = (registry && recordOf(registry, id)) ?? {}
      const { isHealthy, forMs } = view?.members.find((member) => member.id === id) ?? {}
      return { id, isVoter, zone, state, isHealthy, forMs }
    })
  }

  #currentPilot(): Pilot | undefined {
    if (this.#isStopped) return undefined
    this.#replacePilot(this.#ports.leader()?.epoch)
    return this.#pilot
  }

  /** @param epoch undefined if this server does not lead */
  #replacePilot(epoch: number | undefined): void {
    if (epoch === this.#pilot?.epoch) return
    // A call that is held, or waits for a reconnect, must not be sent later on the strength of what an earlier term knew.
    if (this.#pilot !== undefined) void this.#parts.session.close(0)
    this.#pilot = epoch === undefined ? undefined : new Pilot(epoch, this.#parts)
    this.#failures = 0
    this.#resumeAtMs = -Infinity
  }

  #tick(): void {
    const { clock } = this.#ports
    this.#alarm = clock.wakeAfter(this.#intervalMs, () => this.#tick())
    const pilot = this.#currentPilot()
    // Health is sampled even during a slow evaluation, so that "caught up for 10 s" has no gaps.
    pilot?.view(undefined)
    this.#parts.session.closeIfIdleFor(idleIntervals * this.#intervalMs)
    if (this.#isEvaluating || clock.nowMs() < this.#resumeAtMs) return
    if (this.#ports.membership() !== undefined) void this.#evaluate(pilot)
  }

  async #evaluate(pilot: Pilot | undefined): Promise<void> {
    this.#isEvaluating = true
    try {
      const registry = this.#local.read()
      if (registry instanceof ClusterError) throw registry
      if (registry !== undefined) await this.#keepOwnRecord(registry)
      await pilot?.evaluate(this.registry())
      this.#failures = 0
      this.#parts.log.recovered()
    } catch (error) {
      const isInterrupted = this.#currentPilot() !== pilot || this.#ports.membership() === undefined
      if (this.#isStopped || isInterrupted) return
      const intervals = Math.min(2 ** this.#failures++, backoffIntervalsMax)
      this.#resumeAtMs = this.#ports.clock.nowMs() + intervals * this.#intervalMs
      this.#parts.log.failed(error)
    } finally {
      this.#isEvaluating = false
    }
  }

  async #keepOwnRecord(registry: RegistryState): Promise<void> {
    const { serverId: id, uuid, zone, isObserverOnly } = this.#options
    const identity = { id, uuid, zone, isObserverOnly }
    if (withIdentity(registry, identity) === registry) return
    await this.withClient((_, stored) => stored.update((state) => withIdentity(state, identity)))
  }
}
