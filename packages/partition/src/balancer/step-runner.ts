/** Carries out the balancer's steps, and records and logs the decisions. A step that is refused is decided again in a later round. */
import type { EnsembleHealth } from '../health/ensemble-health.ts'
import type { CallName, Calls } from '../model/commands.ts'
import { type Decision, type GroupId, rootGroup } from '../model/records.ts'
import type { PartitionSettings } from '../model/settings.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import { chooseHosts } from './choose-hosts.ts'
import type { HostingStep, LeaderMove, LoadStep, Obstacle } from './decisions/step.ts'
import { Survey } from './survey.ts'
import type { HostingView, Members } from './decisions/view.ts'

/** The intervals for which a unit stays where the balancer has put it. */
const cooldownIntervals = 12

export interface BalancerParts extends GroupAccess {
  readonly settings: Omit<PartitionSettings, 'patterns'>
  /** The members of the root group that must host no data group, because they are leaving or must never vote. */
  readonly excludedServers: () => readonly number[]
  /** A member that drains, or would yield to one of the group's `voters` in `quorate.leaderZone`, keeps its replicas, but gets no leadership. */
  readonly isDraining?:
    | ((serverId: number, voters?: readonly number[]) => Promise<boolean>)
    | undefined
  /** Undefined unless this server leads the root group. */
  readonly health: () => EnsembleHealth | undefined
}

export class StepRunner {
  readonly #parts: BalancerParts
  readonly #survey: Survey
  readonly #isStopped: () => boolean
  #obstacles: readonly string[] = []
  #lastFailure: string | undefined

  constructor(parts: BalancerParts, isStopped: () => boolean) {
    this.#parts = parts
    this.#survey = new Survey(parts)
    this.#isStopped = isStopped
  }

  /** Logs each obstacle once for as long as it lasts. */
  reportObstacles(obstacles: readonly Obstacle[]): void {
    const reasons = obstacles.map(({ reason }) => reason)
    for (const message of reasons.filter((reason) => !this.#obstacles.includes(reason)))
      this.#parts.environment.report({ level: 'warn', code: 'BALANCER_WAITING', message })
    this.#obstacles = reasons
  }

  async runLoadStep(step: LoadStep, view: HostingView): Promise<void> {
    if (step.action === 'add-group') return this.#addGroup(step.reason, view)
    const { group, reason } = step
    if (step.action === 'retire-group') {
      if (await this.#call(rootGroup, 'retireGroup', { id: group }))
        await this.#decided('retire-group', group, `Retiring group ${group}. ${reason}`)
      return
    }
    const { placement, settings } = this.#parts
    const restMs = cooldownIntervals * settings.balanceIntervalMs
    const results = await Promise.all(
      step.moves.map(({ unit, from, to }) =>
        this.#call(rootGroup, 'beginMove', {
          unit,
          to,
          reason: `The balancer is relieving group ${from}.`,
          restMs,
          ifChangedAt: placement.units.get(unit)?.changedAt ?? 0,
        }),
      ),
    )
    if (results.includes(true)) await this.#decided('move-unit', group, reason)
  }

  /** @returns whether the step was accepted */
  async runHostingStep(step: HostingStep, view: HostingView): Promise<boolean> {
    const { record: previous, members } = view.groups.find(
      ({ record }) => record.id === step.group,
    )!
    if (step.action === 'move-leader') return this.#moveLeader(step, members!)
    if (step.action === 'change-member') {
      const { group, serverId, role } = step
      return this.#call(group, 'changeMember', { serverId, role }, members!.leaderId)
    }
    const isDone = await this.#call(rootGroup, 'updateGroup', { record: step.record, previous })
    if (isDone && step.reason !== undefined)
      await this.#decided('move-replica', step.group, step.reason)
    return isDone
  }

  async #addGroup(reason: string, { servers }: HostingView): Promise<void> {
    const { placement, settings } = this.#parts
    const ready = servers
      .filter(({ health, isExcluded }) => health === 'ready' && !isExcluded)
      .map(({ id }) => id)
    const id = placement.layout?.nextGroupId
    // A group that starts with too few replicas is completed later, but must not start with a minority of them.
    const wanted = Math.min(settings.replicas, servers.filter((each) => !each.isExcluded).length)
    if (id === undefined || 2 * ready.length <= wanted) return
    const founders = chooseHosts(ready, placement.groups, settings.replicas)
    if (!(await this.#call(rootGroup, 'addGroup', { id, founders }))) return
    const where = `${founders.length === 1 ? 'server' : 'servers'} ${founders.join(', ')}`
    await this.#decided('add-group', id, `Adding group ${id} on ${where}. ${reason}`)
  }

  async #moveLeader({ group, to, reason }: LeaderMove, members: Members): Promise<boolean> {
    const { leaderId, voters } = members
    const others = voters.filter((id) => id !== leaderId && id !== to)
    // A voter that is down cannot stand either, so a failure does not matter.
    await Promise.all(others.map((id) => this.#survey.call(group, 'giveWay', {}, id)))
    if (!(await this.#call(group, 'transferLeadership', { to }, leaderId))) return false
    await this.#decided('move-leader', group, reason)
    return true
  }

  async #decided(action: Decision['action'], group: GroupId, reason: string): Promise<void> {
    const { environment } = this.#parts
    const fields = { action, group }
    environment.report({ level: 'info', code: 'BALANCER_DECIDED', message: reason, fields })
    const decision = { atMs: environment.wallMs(), action, group, reason }
    await this.#call(rootGroup, 'recordDecision', { decision })
  }

  async #call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    serverId?: number,
  ): Promise<boolean> {
    if (this.#isStopped()) return false
    const outcome = await this.#survey.call(group, name, args, serverId)
    if (outcome.ok || outcome.refusal !== 'invalid') return outcome.ok
    const message = `Group ${group} refused ${name}: ${outcome.message}`
    if (message !== this.#lastFailure)
      this.#parts.environment.report({ level: 'warn', code: 'BALANCER_REFUSED', message })
    this.#lastFailure = message
    return false
  }
}
