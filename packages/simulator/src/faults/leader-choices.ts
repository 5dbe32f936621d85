/**
 * An administrator who names the next leader, with the steps that a server takes for `quorate transfer-leader --to`.
 *
 * 1. The leader hands over only to a voter that is in sync. If the leader itself is named, it suspends `quorate.leaderZone` for its term.
 * 2. With a leader zone, the previous leader repeats the request to the named server once it follows that server. The request may be lost.
 */
import { isLearnerInSync } from '@quorate/consensus/quorum/health'
import type { Prng } from '../prng.ts'
import type { Appointment } from '../scheduler.ts'
import type { Ensemble } from '../server/ensemble.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { usPerMs, type World } from '../world.ts'

/** The shares of the runs that have such an administrator. Without a leader zone, a choice is an ordinary transfer. */
const runChances = { withZone: 0.6, withoutZone: 0.2 }
/** Most pauses are longer than a leader outside the zone would keep its role. */
const pauseMsMax = 2_500
const pollMs = 10
const transferMsMax = 10_000
const requestMsMax = 50
const lossChance = 0.1

export class LeaderChoices {
  readonly #world: World
  readonly #ensemble: Ensemble
  readonly #random: Prng
  readonly #hasZone: boolean
  #next: Appointment | undefined

  constructor(world: World, ensemble: Ensemble) {
    this.#world = world
    this.#ensemble = ensemble
    this.#random = world.random.fork('leader choices')
    this.#hasZone = ensemble.settings.preferredIds !== undefined
  }

  /** Does nothing unless the seed draws an administrator. */
  start(): void {
    if (!this.#random.chance(this.#hasZone ? runChances.withZone : runChances.withoutZone)) return
    this.#count('runs')
    this.#plan()
  }

  stop(): void {
    this.#next?.cancel()
  }

  #plan(): void {
    const delayUs = this.#random.below(pauseMsMax * usPerMs)
    this.#next = this.#world.scheduler.after(delayUs, 'administrator', 'chooses a leader', () => {
      const { leader, members } = this.#ensemble
      if (leader !== undefined && members !== undefined && members.length > 0)
        this.#request(leader, this.#random.pick(members))
      this.#plan()
    })
  }

  #request(asked: EnsembleServer, chosen: EnsembleServer): void {
    const delayUs = this.#random.below(requestMsMax * usPerMs)
    const answer = (): void => this.#answer(asked, chosen)
    asked.host.after(delayUs, 'input', 'is asked to let % lead', answer, chosen.host.name)
  }

  #answer(asked: EnsembleServer, chosen: EnsembleServer): void {
    if (asked.role !== 'leading') return this.#count('refused')
    if (asked === chosen) return this.#keep(chosen)
    const { epoch } = asked
    if (!this.#maySucceed(asked, chosen) || !asked.transferLeadership(chosen))
      return this.#count('refused')
    const deadlineMs = asked.host.monotonicMs + transferMsMax
    const poll = (): void => {
      const hasNewTerm = asked.role !== undefined && asked.epoch !== epoch
      if (hasNewTerm || asked.host.monotonicMs >= deadlineMs) this.#transferEnded(asked, chosen)
      else asked.host.after(pollMs * usPerMs, 'timer', 'waits for the chosen leader', poll)
    }
    poll()
  }

  #maySucceed({ replica, host }: EnsembleServer, { serverId }: EnsembleServer): boolean {
    const learner = replica?.engineStatus()?.learners.find((it) => it.serverId === serverId)
    const clock = { nowMs: host.monotonicMs, tickTimeMs: this.#ensemble.tickTimeMs }
    return learner?.isVoter === true && isLearnerInSync(learner, clock)
  }

  #transferEnded(previous: EnsembleServer, chosen: EnsembleServer): void {
    if (previous.replica?.engineStatus()?.leaderId !== chosen.serverId) return this.#count('failed')
    this.#count('transferred')
    if (this.#hasZone && !chosen.isDown && !this.#random.chance(lossChance))
      this.#request(chosen, chosen)
  }

  #keep(leader: EnsembleServer): void {
    leader.keepLeadership()
    const isOutside = this.#ensemble.settings.preferredIds?.includes(leader.serverId) === false
    this.#count(isOutside ? 'kept outside the zone' : 'kept')
  }

  #count(what: string): void {
    this.#world.reported(`CHOICE ${what}`)
  }
}
