/** The fault injector. It starts faults at random times, ends each after a random duration, and ends all of them when stopped. */
import type { Prng } from '../prng.ts'
import { Steering, steeringFaults } from '../probes/steering.ts'
import type { Appointment } from '../scheduler.ts'
import { usPerMs } from '../world.ts'
import { blockQuorumPort } from './block-quorum-port.ts'
import { crashAtOperation } from './crash-at-operation.ts'
import { crashInSync } from './crash-in-sync.ts'
import { cutInSync } from './cut-in-sync.ts'
import { diskFaults } from './disk-faults.ts'
import type { Fault, FaultTargets } from './fault.ts'
import { hideAcks } from './hide-acks.ts'
import { electionStorm, leaderChangeFaults } from './leader-changes.ts'
import { LeaderChoices } from './leader-choices.ts'
import { linkFaults } from './link-faults.ts'
import { lull } from './lull.ts'
import { networkFaults } from './network-faults.ts'
import { withhold } from './withhold.ts'
import { processFaults } from './process-faults.ts'
import { sessionFaults } from './session-faults.ts'
import { stallCommits } from './stall-commits.ts'

export const allFaults: readonly Fault[] = [
  ...networkFaults,
  ...linkFaults,
  ...diskFaults,
  ...processFaults,
  crashAtOperation,
  crashInSync,
  cutInSync,
  lull,
  withhold,
  hideAcks,
  stallCommits,
  blockQuorumPort,
  ...leaderChangeFaults,
  ...sessionFaults,
  ...steeringFaults,
]

const name = 'nemesis'

/** Weight multipliers, so that each kind of fault is more frequent in some runs than in others. */
const shares = [1, 2, 2, 4, 8]
/** Some runs repeat only a few kinds of fault, so that one fault's effect is not undone by a fault of another kind. */
const fewKindsChance = 0.3
const fewKinds = 5
/** The probability that a fault starts even though a multi-step fault (`isDelicate`) is active. */
const disturbanceChance = 0.25
/** Runs with bursts plan faults so often that those which preempt would leave little time for the others. */
const preemptionChance = 0.5
/** A burst of requests starts this long before a fault, so that the fault meets writes at every stage. */
const leadMs = 10
/** The bursts with which a lasting fault begins. */
const burstsMs = { lasting: 150, multiStep: 700 }

export class Nemesis {
  readonly steering: Steering
  readonly #targets: FaultTargets
  readonly #random: Prng
  readonly #accompanyingRandom: Prng
  readonly #faults: readonly Fault[]
  readonly #choices: readonly Fault[]
  readonly #pauseMsMax: number
  /** An administrator's transfers are not faults, but a run that excludes forced elections has none. */
  readonly #leaderChoices: LeaderChoices | undefined
  /** The function that ends each active fault. Only one fault of each kind is active at a time. */
  readonly #running = new Map<Fault, () => void>()
  #next: Appointment | undefined

  constructor(targets: FaultTargets, faults: readonly Fault[], pauseMsMax: number) {
    this.#targets = targets
    this.#random = targets.world.random.fork(name)
    this.#accompanyingRandom = targets.world.random.fork('accompanying faults')
    this.#faults = faults
    const random = targets.world.random.fork('shares of faults')
    const isFew = faults.length > fewKinds && random.chance(fewKindsChance)
    const kinds = isFew ? Array.from({ length: fewKinds }, () => random.pick(faults)) : faults
    this.#choices = kinds.flatMap((fault) =>
      Array.from({ length: fault.weight * random.pick(shares) }, () => fault),
    )
    this.#pauseMsMax = pauseMsMax
    this.steering = new Steering(targets, faults, () => this.#mayDisturb())
    const { world, ensemble } = targets
    if (ensemble !== undefined && world.variesServers === true && faults.includes(electionStorm))
      this.#leaderChoices = new LeaderChoices(world, ensemble)
  }

  start(): void {
    this.steering.start()
    this.#leaderChoices?.start()
    this.#plan()
  }

  #plan(): void {
    if (this.#choices.length === 0) return
    const delayUs = this.#random.below(this.#pauseMsMax * usPerMs)
    const fault = this.#random.pick(this.#choices)
    if (fault.isHarsh === true) this.#targets.load?.burst(delayUs / usPerMs - leadMs, 1.5 * leadMs)
    this.#next = this.#targets.world.scheduler.after(delayUs, name, `plans ${fault.name}`, () => {
      for (const other of this.#faults) other.accompany?.(this.#targets, this.#accompanyingRandom)
      const mayPreempt = this.#targets.load === undefined || this.#random.chance(preemptionChance)
      const urgent = this.#faults.find(
        (it) =>
          mayPreempt &&
          !this.#running.has(it) &&
          it.preempts?.(this.#targets, this.#accompanyingRandom),
      )
      if (urgent !== undefined)
        this.#targets.world.scheduler.note(name, 'plans % instead', urgent.name)
      this.#begin(urgent ?? fault)
      this.#plan()
    })
  }

  /** Ends the active faults, and starts no more. */
  stop(): void {
    this.#next?.cancel()
    this.steering.stop()
    this.#leaderChoices?.stop()
    for (const end of this.#running.values()) end()
    const { ensemble, servers } = this.#targets
    for (const server of ensemble?.servers ?? servers) {
      server.disarm()
      server.isCalm = true
      server.directory.trouble = undefined
    }
  }

  #begin(fault: Fault): void {
    if (this.#running.has(fault) || (fault.isHarsh === true && !this.#mayBeHarsh())) return
    for (const active of this.#running.keys()) if (active.preempts !== undefined) return
    if (!this.#mayDisturb()) return
    const endFault = fault.begin(this.#targets, this.#random)
    if (endFault === undefined) return
    const end = (): void => {
      if (this.#running.delete(fault)) endFault()
    }
    this.#running.set(fault, end)
    this.#targets.load?.burst(0, burstsMs.lasting)
    if (fault.isDelicate === true || fault.preempts !== undefined)
      this.#targets.load?.burst(0, burstsMs.multiStep)
    const { durationLeastMs = 1, durationMostMs } = fault
    const durationUs = this.#random.between(durationLeastMs, durationMostMs) * usPerMs
    this.#targets.world.scheduler.after(durationUs, name, `ends ${fault.name}`, end)
  }

  #mayDisturb(): boolean {
    for (const fault of this.#running.keys())
      if (fault.isDelicate === true || fault.preempts !== undefined)
        return this.#random.chance(disturbanceChance)
    return true
  }

  /** Faults that take out servers usually wait for a leader, so that the ensemble gets to serve. Some do not, to hit elections too. */
  #mayBeHarsh(): boolean {
    const { ensemble } = this.#targets
    return ensemble === undefined || ensemble.leader !== undefined || this.#random.chance(0.2)
  }
}
