/**
 * Runs the balancer for one term of the root leader: samples the groups, and carries out what the decision functions return.
 *
 * 1. One round runs at a time. Load and leaders are decided once per interval. Changes of replicas are followed more often.
 * 2. Everything that outlives a round is in the root group's records, so the next leader finishes it.
 */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import { moveObstacle } from '../health/ensemble-health.ts'
import type { GroupStatus } from '../model/commands.ts'
import { type GroupRecord, rootGroup } from '../model/records.ts'
import { decideLeaders } from './decisions/decide-leaders.ts'
import { decideLoad } from './decisions/decide-load.ts'
import { decideReplicas } from './decisions/decide-replicas.ts'
import { HostingTimers } from './hosting-timers.ts'
import { LoadWindow } from './load-window.ts'
import { type BalancerParts, StepRunner } from './step-runner.ts'
import type { HostingStep, LeaderMove, LoadStep, Obstacle } from './decisions/step.ts'
import { Survey } from './survey.ts'
import type { HostingView } from './decisions/view.ts'

const changeIntervalMs = 250

interface SampledGroup {
  readonly record: GroupRecord
  readonly status: GroupStatus | undefined
}

export class Balancer {
  readonly #parts: BalancerParts
  readonly #survey: Survey
  readonly #hosting: HostingTimers
  readonly #load: LoadWindow
  readonly #runner: StepRunner
  #timer: Appointment | undefined
  #dueAtMs = 0
  #isStopped = false

  constructor(parts: BalancerParts) {
    this.#parts = parts
    this.#survey = new Survey(parts)
    this.#hosting = new HostingTimers(parts.settings.balanceIntervalMs)
    this.#load = new LoadWindow(parts.settings)
    this.#runner = new StepRunner(parts, () => this.#isStopped)
  }

  start(): void {
    this.#schedule(0)
  }

  /** Ends it for good. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return
    this.#timer = this.#parts.environment.clock.after(delayMs, () => void this.#round())
  }

  async #round(): Promise<void> {
    const { environment, placement, settings } = this.#parts
    const { clock } = environment
    const isDue = clock.nowMs >= this.#dueAtMs
    if (isDue) this.#dueAtMs = clock.nowMs + settings.balanceIntervalMs
    const hasActed = await this.#evaluate(isDue)
    const isChanging = hasActed || placement.groups.some(({ change }) => change !== undefined)
    const dueInMs = Math.max(1, this.#dueAtMs - clock.nowMs)
    this.#schedule(isChanging ? Math.min(changeIntervalMs, dueInMs) : dueInMs)
  }

  /** @returns whether a change of replicas has advanced */
  async #evaluate(isDue: boolean): Promise<boolean> {
    const { environment, placement, settings, excludedServers } = this.#parts
    const [root, groups] = await Promise.all([
      this.#survey.leaderStatus(rootGroup),
      Promise.all(
        placement.groups.map(async (record) => ({
          record,
          status: await this.#survey.leaderStatus(record.id),
        })),
      ),
    ])
    if (root?.serverId !== environment.serverId) return false
    const excluded = excludedServers()
    const view = this.#hosting.observe({ nowMs: environment.clock.nowMs, root, excluded, groups })
    const loadStep = isDue && settings.groups === 'auto' ? await this.#loadStep(groups) : undefined
    const spreadsLeaders = isDue && loadStep?.action !== 'move-units'
    const hostingSteps = this.#hostingSteps(view, spreadsLeaders && (await this.#leaderMove(view)))
    if (isDue) {
      const obstacles = [loadStep, ...hostingSteps].filter((step) => step?.action === 'wait')
      this.#runner.reportObstacles(obstacles)
    }
    if (loadStep !== undefined && loadStep.action !== 'wait')
      await this.#runner.runLoadStep(loadStep, view)
    const results = await Promise.all(
      hostingSteps
        .filter((step) => step.action !== 'wait')
        .map((step) => this.#runner.runHostingStep(step, view)),
    )
    return results.includes(true)
  }

  async #loadStep(groups: readonly SampledGroup[]): Promise<LoadStep | Obstacle | undefined> {
    const { environment, placement, settings } = this.#parts
    const wasMoving = this.#isMoving()
    const samples = await Promise.all(
      groups.map(async ({ record, status }) => status && this.#survey.load(record.id, status)),
    )
    const view = this.#load.observe(samples, placement.units, environment.wallMs())
    // A unit in flight may be missing from the samples, or be in two of them.
    const isUnsettled =
      wasMoving || groups.some(({ record }) => record.isRetiring === true) || this.#isMoving()
    const step = view === undefined || isUnsettled ? undefined : decideLoad(view, settings)
    if (step?.action !== 'move-units') return step
    const obstacle = step.moves.map((move) => moveObstacle(this.#parts, move)).find(Boolean)
    return obstacle === undefined
      ? step
      : { action: 'wait', reason: `Not moving units. ${obstacle}` }
  }

  /** Only the target is asked whether it drains, so a balanced ensemble asks nobody. */
  async #leaderMove(view: HostingView): Promise<LeaderMove | false> {
    const move = decideLeaders(view)
    if (move === undefined) return false
    const { members } = view.groups.find(({ record }) => record.id === move.group)!
    if ((await this.#parts.isDraining?.(move.to, members!.voters)) !== true) return move
    return this.#leaderMove({ ...view, servers: view.servers.filter(({ id }) => id !== move.to) })
  }

  #hostingSteps(view: HostingView, leaderMove: LeaderMove | false): (HostingStep | Obstacle)[] {
    const { environment, settings } = this.#parts
    const steps = decideReplicas(view, settings.replicas)
    const isIdle = steps.every(({ action }) => action === 'wait')
    return [...steps, ...(leaderMove && isIdle && !this.#isMoving() ? [leaderMove] : [])].filter(
      (step) =>
        step.action !== 'move-leader' ||
        this.#hosting.beginTransfer(step.group, environment.clock.nowMs),
    )
  }

  /** Units that are being created or deleted pass through the root group at any time, and do not count. */
  #isMoving(): boolean {
    for (const { move } of this.#parts.placement.units.values())
      if (move !== undefined && move.from !== rootGroup && move.to !== rootGroup) return true
    return false
  }
}
