/**
 * The operator of an ensemble with autopilot. At random times it starts a machine, asks a member to leave, switches one off for a
 * long time or for ever, or restarts one with an empty volume.
 *
 * Autopilot cannot recover from a lost majority, so a disk is destroyed only while the other voters have a quorum, and only when
 * autopilot cannot be about to rely on that machine. Otherwise the machine comes back with its disk.
 */
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import { usPerMs, type World } from '../world.ts'
import type { AutopilotEnsemble } from './autopilot-ensemble.ts'
import { autopilotTiming, voterChangeBounds } from './autopilot-settings.ts'
import type { JoiningServer } from './joining-server.ts'

const name = 'operator'
const maintenanceChance = 0.3
const actions = [
  'join',
  'join',
  'join',
  'leave',
  'leave',
  'outage',
  'death',
  'death',
  'volume',
] as const

export class Churn {
  readonly #world: World
  readonly #ensemble: AutopilotEnsemble
  readonly #random: Prng
  /** Machines that are off and still have their disks, and the event that decides what becomes of each. */
  readonly #away = new Map<JoiningServer, Appointment>()
  #next: Appointment | undefined
  #volumeLostAtUs = -Infinity

  constructor(world: World, ensemble: AutopilotEnsemble) {
    this.#world = world
    this.#ensemble = ensemble
    this.#random = world.random.fork(name)
  }

  start(): void {
    const action = this.#random.pick(actions)
    const delayMs = this.#random.below(this.#ensemble.autopilot.churnPauseMsMax)
    this.#next = this.#after(delayMs, `plans a ${action}`, () => {
      this.#act(action)
      this.start()
    })
  }

  /** Ends the outages, and from now on keeps enough machines running for the target. */
  stop(): void {
    this.#next?.cancel()
    for (const [server, appointment] of this.#away) {
      appointment.cancel()
      server.switchOn()
    }
    this.#away.clear()
    // A late restart after a crash is an outage too, and would use up the time that the liveness checker allows.
    for (const server of this.#ensemble.running) server.start()
    this.#replenish()
  }

  get #voters(): readonly JoiningServer[] {
    return this.#ensemble.running.filter(({ role }) => role === 'leading' || role === 'following')
  }

  #replenish(): void {
    const { available, policy } = this.#ensemble
    const stayingCount = available.filter(({ isLeaving }) => !isLeaving).length
    if (stayingCount < policy.voters) {
      for (const server of this.#ensemble.running)
        if (!available.includes(server)) server.loseVolume()
      this.#join()
    }
    this.#after(500, 'counts the machines', () => this.#replenish())
  }

  #act(action: (typeof actions)[number]): void {
    if (action === 'join') return this.#join()
    const { running, leader } = this.#ensemble
    if (running.length < 2) return this.#join()
    const voters = this.#voters
    const isVoterWanted = voters.length > 0 && this.#random.chance(0.6)
    const server = this.#random.pick(isVoterWanted ? voters : running)
    if (action === 'leave') return this.#leave(server)
    if (action === 'volume' && leader !== undefined) return this.#loseVolume(server)
    this.#switchOff(server, action === 'death')
  }

  #join(): void {
    const idle = this.#ensemble.machines.filter((it) => it.isOff && !this.#away.has(it))
    if (idle.length === 0) return
    const server = this.#random.pick(idle)
    this.#done('start', server)
    server.switchOn()
  }

  #leave(server: JoiningServer): void {
    const sinceLossUs = this.#world.scheduler.nowUs - this.#volumeLostAtUs
    if (server.isLeaving || sinceLossUs < voterChangeBounds.detectionMs * usPerMs) return
    this.#done('leave', server)
    this.#ensemble.requestLeave(server)
  }

  #switchOff(server: JoiningServer, isForEver: boolean): void {
    this.#done('outage', server)
    server.switchOff(this.#random.chance(0.7))
    const { deadAfterMs, removeAfterMs } = autopilotTiming
    const downMs = isForEver
      ? 2 * voterChangeBounds.detectionMs
      : this.#random.between(deadAfterMs / 2, 2 * (deadAfterMs + removeAfterMs))
    const end = this.#after(downMs, `ends the outage of ${server.host.name}`, () => {
      this.#away.delete(server)
      if (!isForEver || !this.#ensemble.canSpare(server)) return server.switchOn()
      this.#done('death', server)
      server.loseVolume()
    })
    this.#away.set(server, end)
    if (this.#random.chance(maintenanceChance)) this.#leaveDuringOutage()
  }

  /** Asks a voter to leave while another machine is down, once autopilot has had time to detect the outage. */
  #leaveDuringOutage(): void {
    const delayMs = voterChangeBounds.detectionMs + this.#random.below(500)
    this.#after(delayMs, 'plans maintenance', () => {
      const voters = this.#voters
      if (this.#away.size > 0 && voters.length > 0) this.#leave(this.#random.pick(voters))
    })
  }

  /** Restarts the machine at once with an empty disk and the same address, while its previous identity is still a member. */
  #loseVolume(server: JoiningServer): void {
    if (!this.#ensemble.isAtTarget || !this.#ensemble.canSpare(server)) return
    this.#done('lost volume', server)
    this.#volumeLostAtUs = this.#world.scheduler.nowUs
    server.loseVolume()
  }

  #done(action: string, server: JoiningServer): void {
    this.#world.scheduler.note(name, '%: %', action, server.host.name)
    this.#world.reported(`OPERATOR ${action}`)
  }

  #after(delayMs: number, what: string, run: () => void): Appointment {
    return this.#world.scheduler.after(delayMs * usPerMs, name, what, run)
  }
}
